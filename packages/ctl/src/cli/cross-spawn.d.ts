declare module 'cross-spawn' {
  /** What the library would spawn. `file` is the path at which it found the command. */
  export function _parse(
    command: string,
    args: readonly string[],
  ): { command: string; args: string[]; options: { windowsVerbatimArguments?: boolean }; file?: string };
}
