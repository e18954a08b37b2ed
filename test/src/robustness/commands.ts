// Runs the system's tools.
import { isInstalled, runCommand } from '../conformance/run-command.ts';

/** @returns its standard output. @throws Error with its standard error if it fails */
export async function run(command: string, args: readonly string[], input = ''): Promise<string> {
  const { code, stdout, stderr } = await runCommand(command, args, { input });
  if (code !== 0) throw new Error(`${command} ${args.join(' ')}: ${stderr.trim() || `exit code ${code}`}`);
  return stdout;
}

/** Whether all of these commands can be found. */
export function hasCommands(...names: readonly string[]): boolean {
  return names.every(isInstalled);
}

export const isRoot = process.getuid?.() === 0;
