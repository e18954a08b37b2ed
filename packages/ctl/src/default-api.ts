/** Without ETCDCTL_API, commands that exist only in the v2 API run as v2, and all others as v3. */
import { firstWord } from './cli/command.ts';
import { stderr } from './cli/output.ts';
import { globalFlags as v3Flags } from './v3/global-flags.ts';

export const V2_ONLY_COMMANDS: readonly string[] = [
  'set',
  'update',
  'mk',
  'rm',
  'ls',
  'mkdir',
  'rmdir',
  'setdir',
  'updatedir',
  'exec-watch',
  'cluster-health',
  'backup',
  'import',
];
const VERSION_FLAG = /^--?v(?:ersion)?$/;

/** Chooses the API. On a terminal, a v2 command also prints a note about the separate key spaces. */
export async function defaultApi(args: readonly string[]): Promise<'2' | '3'> {
  // Most v3 commands return here, without loading any v2 code.
  if (!args.some((word) => V2_ONLY_COMMANDS.includes(word) || VERSION_FLAG.test(word))) return '3';
  const [name = '', topic = ''] = await commandWords(args);
  if (name === '--version' || (name === 'help' && V2_ONLY_COMMANDS.includes(topic))) return '2';
  if (!V2_ONLY_COMMANDS.includes(name)) return '3';
  if ((await import('node:tty')).isatty(2)) {
    stderr.write(
      `Note: "${name}" uses the v2 API, whose keys are separate from v3's. Set ETCDCTL_API=2 to run get, watch and the rest as v2 too.\n`,
    );
  }
  return '2';
}

/** The arguments from the command's name on. */
async function commandWords(args: readonly string[]): Promise<readonly string[]> {
  const [{ globalFlags }, { GoFlags }] = await Promise.all([
    import('./v2/command-tree.ts'),
    import('./v2/go-flags.ts'),
  ]);
  try {
    const flags = new GoFlags(globalFlags);
    const words = flags.parse(args, false);
    return flags.bool('version') && words.length === 0 ? ['--version'] : words;
  } catch {
    // Not v2's global flags. If the command is still a v2 one, v2 reports the flag that it does not know.
    const at = firstWord(args, v3Flags);
    return at === -1 ? [] : args.slice(at);
  }
}
