/** Commands for the user to run next, built from this invocation. Every printed command comes from here. */
import { realpathSync } from 'node:fs';
import { basename, delimiter, dirname, join } from 'node:path';
import {
  type CommandOptions,
  type Connection,
  etcdctlCommand,
  shellCommand,
  variableOf,
} from '@quorate/admin/printed-command';
import type { Invocation } from './command.ts';

/** A v3 command's `Invocation` or `CommandContext`. */
export type Advised = Pick<Invocation, 'flags' | 'apiIsDefault'>;

type Tool = 'etcd' | 'etcdctl' | 'etcdutl';

/** The global flags that decide which cluster a command reaches, and how. Secrets are handled separately. */
const CONNECTION_FLAGS = [
  'discovery-srv',
  'discovery-srv-name',
  'insecure-discovery',
  'cacert',
  'cert',
  'key',
  'insecure-transport',
  'insecure-skip-tls-verify',
  'dial-timeout',
  'command-timeout',
];

function realPath(path: string): string | undefined {
  try {
    return realpathSync(path);
  } catch {
    return undefined;
  }
}

/** The tool's bare name if PATH resolves it to this installation. Otherwise its path, because the name may run Go etcd's tool. */
export function programOf(tool: Tool, env: NodeJS.ProcessEnv = process.env): string {
  const script = realPath(process.argv[1] ?? '');
  if (script === undefined || !/^etcd(ctl|utl)?$/.test(basename(script))) return tool;
  // In a release archive, the scripts in lib/bin need the bundled lib/node, so name the executable next to lib/ instead.
  const isArchive = process.execPath === join(script, '../../node');
  const own = join(isArchive ? join(script, '../../..') : dirname(script), tool);
  // Fall back to the bare name if this command was copied elsewhere without the other tools.
  if (realPath(own) === undefined) return tool;
  // Ignore node_modules/.bin, which npx and npm scripts add to the PATH of this process but not of the user's shell.
  const directories = (env['PATH'] ?? '')
    .split(delimiter)
    .filter((directory) => !(env['npm_command'] && directory.endsWith(join('node_modules', '.bin'))));
  const found = directories.map((directory) => realPath(join(directory, tool))).find(Boolean);
  return found === own ? tool : own;
}

/** The endpoints as a flag's value, without the user and password that a URL may hold. */
export function printableEndpoints(endpoints: readonly string[]): string {
  return endpoints
    .map((endpoint) => endpoint.trim())
    .join()
    .replace(/(?<=(?:^|,)https?:\/\/)[^/]*@/gi, '')
    .replace(/,+$/, '');
}

/** How a v3 command of etcdctl reached its cluster. The flags must already hold the values from the environment. */
export function connectionOf(
  { flags, apiIsDefault }: Advised,
  env: NodeJS.ProcessEnv = process.env,
): Connection {
  const given = CONNECTION_FLAGS.filter((name) => flags.changed(name) || env[variableOf(name)]);
  const [user = '', password] = flags.string('user').split(':');
  return {
    program: programOf('etcdctl', env),
    flags: {
      // Included even if it is the default, so that the command reaches the same cluster from another shell.
      endpoints: printableEndpoints(flags.list('endpoints')),
      ...Object.fromEntries(given.map((name) => [name, flags.text(name)])),
      ...(user !== '' && { user }),
    },
    // runEtcdctl has removed ETCDCTL_API from the environment, so list it separately if it was set.
    variables: [
      ...Object.keys(env).filter((name) => name.startsWith('ETCDCTL_')),
      ...(apiIsDefault === false ? ['ETCDCTL_API'] : []),
    ],
    secrets: [
      ...(password !== undefined && !flags.changed('user') ? (['user'] as const) : []),
      ...(flags.string('auth-jwt-token') === '' ? [] : (['auth-jwt-token'] as const)),
    ],
  };
}

/** An etcdctl command for the cluster of this invocation. The words are unquoted. */
export function etcdctlAdvice(
  invocation: Advised,
  words: readonly string[],
  options?: CommandOptions,
): string {
  return etcdctlCommand(connectionOf(invocation), words, options);
}

/** A command that needs no connection, such as one of etcdutl. The words are unquoted. */
export function localAdvice(tool: Tool, words: readonly string[]): string {
  return shellCommand([programOf(tool), ...words]);
}
