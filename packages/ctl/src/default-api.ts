/** Without ETCDCTL_API, commands and syntax that exist only in the v2 API run as v2, and everything else as v3. */
import { findCommand, firstWord, flagsOf, UnknownCommandError } from './cli/command.ts';
import { FlagError, Flags } from './cli/flag-set.ts';
import { stderr } from './cli/output.ts';
import type { V2Command } from './v2/command-tree.ts';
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

export async function defaultApi(args: readonly string[]): Promise<'2' | '3'> {
  if (await namesV2OnlyCommand(args)) return '2';
  // Valid v3 commands never load the v2 code.
  return (await v3Refuses(args)) && (await v2Accepts(args)) ? '2' : '3';
}

/**
 * Runs a command that defaulted to v2, and prints a note on a terminal. If the command exists in both APIs and fails, the note is
 * printed even without a terminal, because the usual cause is a key, user or role that was created in v3.
 */
export async function explainV2Default(
  args: readonly string[],
  run: (args: readonly string[]) => Promise<number>,
): Promise<number> {
  const [name = ''] = await commandWords(args);
  if (name === '--version' || name === 'help') return run(args);
  const isV2Only = V2_ONLY_COMMANDS.includes(name);
  const note = isV2Only
    ? `Note: "${name}" uses the v2 API, whose keys are separate from v3's. Set ETCDCTL_API=2 to run get, watch and the rest as v2 too.\n`
    : `Note: this form of "${name}" uses the v2 API, whose keys, users and roles are separate from v3's. Set ETCDCTL_API=2 to run every command as v2.\n`;
  const onTerminal = (await import('node:tty')).isatty(2);
  if (onTerminal) stderr.write(note);
  const code = await run(args);
  if (code !== 0 && !onTerminal && !isV2Only) stderr.write(note);
  return code;
}

async function namesV2OnlyCommand(args: readonly string[]): Promise<boolean> {
  if (!args.some((word) => V2_ONLY_COMMANDS.includes(word) || VERSION_FLAG.test(word))) return false;
  const [name = '', topic = ''] = await commandWords(args);
  return name === '--version' || V2_ONLY_COMMANDS.includes(name === 'help' ? topic : name);
}

async function v3Refuses(args: readonly string[]): Promise<boolean> {
  const { etcdctl } = await import('./v3/command-tree.ts');
  try {
    const found = findCommand(etcdctl, args);
    const { positional } = new Flags(flagsOf(found.path)).parse(found.args);
    // In v2, `member add` and `member update` take the peer URLs as a second argument.
    return found.path[1]?.name === 'member' && positional.length === 2;
  } catch (error) {
    return error instanceof FlagError || error instanceof UnknownCommandError;
  }
}

/** Whether v2 knows the command and all of its flags, and would use every argument. */
async function v2Accepts(args: readonly string[]): Promise<boolean> {
  const [{ etcdctlV2, globalFlags }, { GoFlags, GoHelpRequested }] = await Promise.all([
    import('./v2/command-tree.ts'),
    import('./v2/go-flags.ts'),
  ]);
  let command: V2Command | undefined = etcdctlV2;
  try {
    const words = [...new GoFlags(globalFlags).parse(args, false)];
    while (command?.commands !== undefined) {
      const word = words.shift();
      command = command.commands.find(({ name }) => name === word);
    }
    if (command === undefined) return false;
    const positional = new GoFlags(command.flags ?? []).parse(words, true);
    return positional.length <= (command.synopsis?.split(' ').length ?? 0);
  } catch (error) {
    return error instanceof GoHelpRequested && command !== etcdctlV2;
  }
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
    // The global flags are not valid for v2. If the command is a v2 command anyway, the v2 parser will report the unknown flag.
    const at = firstWord(args, v3Flags);
    return at === -1 ? [] : args.slice(at);
  }
}
