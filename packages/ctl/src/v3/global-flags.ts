/** The flags every v3 command has, and their ETCDCTL_* environment variables. */

import { variableOf } from '@quorate/admin/printed-command';
import { ExitCode, ExitError } from '../cli/exit.ts';
import type { FlagDefinition, Flags } from '../cli/flag-set.ts';
import { FlagError, secretFlag } from '../cli/flag-set.ts';
import { stderr } from '../cli/output.ts';
import { formatDuration } from '../go/duration.ts';
import {
  DEFAULT_COMMAND_TIMEOUT_NS,
  DEFAULT_DIAL_TIMEOUT_NS,
  DEFAULT_ENDPOINT,
  DEFAULT_KEEPALIVE_TIME_NS,
  DEFAULT_KEEPALIVE_TIMEOUT_NS,
} from '../limits.ts';

const ENV_PREFIX = 'ETCDCTL_';

const duration = (name: string, ns: bigint, usage: string): FlagDefinition => ({
  name,
  kind: 'duration',
  defaultText: formatDuration(ns),
  usage,
});

/** Flags shared by all commands. */
export const globalFlags: readonly FlagDefinition[] = [
  {
    name: 'endpoints',
    kind: 'list',
    defaultText: DEFAULT_ENDPOINT,
    usage: 'Comma-separated gRPC endpoints.',
  },
  { name: 'debug', kind: 'bool', usage: 'Print the settings in effect to standard error.' },
  {
    name: 'write-out',
    short: 'w',
    kind: 'string',
    defaultText: 'simple',
    usage: 'Output format: fields, json, protobuf, simple or table.',
  },
  {
    name: 'output-version',
    kind: 'string',
    defaultText: '3.4',
    usage: "Format 'txn -w json' and 'member add --learner' like this etcdctl release: 3.4 or 3.7.",
  },
  {
    name: 'max-request-bytes',
    kind: 'int',
    usage: 'Maximum size of a request; 0 leaves the limit to the server.',
  },
  { name: 'max-recv-bytes', kind: 'int', usage: 'Maximum size of a response message; 0 means 2 GiB.' },
  { name: 'hex', kind: 'bool', usage: 'Print keys and values as \\x61\\x62 (simple format).' },
  duration('dial-timeout', DEFAULT_DIAL_TIMEOUT_NS, 'Connection timeout for each endpoint.'),
  duration(
    'command-timeout',
    DEFAULT_COMMAND_TIMEOUT_NS,
    'Request timeout; does not apply to watches and locks.',
  ),
  duration(
    'keepalive-time',
    DEFAULT_KEEPALIVE_TIME_NS,
    'Idle time before a keepalive ping; values below 10s are raised to 10s.',
  ),
  duration('keepalive-timeout', DEFAULT_KEEPALIVE_TIMEOUT_NS, 'Timeout for a keepalive ping.'),
  {
    name: 'insecure-transport',
    kind: 'bool',
    defaultText: 'true',
    usage: 'Connect without TLS unless certificates are given.',
  },
  {
    name: 'insecure-discovery',
    kind: 'bool',
    defaultText: 'true',
    usage: 'Accept SRV records of endpoints without TLS.',
  },
  {
    name: 'insecure-skip-tls-verify',
    kind: 'bool',
    usage: 'Do not verify the server certificate (for tests only).',
  },
  { name: 'cert', kind: 'string', usage: 'Client certificate file.' },
  { name: 'key', kind: 'string', usage: 'Private key file of the client certificate.' },
  { name: 'cacert', kind: 'string', usage: 'CA bundle that verifies server certificates.' },
  secretFlag('user', 'User, as name[:password]; prompts for a missing password.'),
  secretFlag('password', 'Password; --user must then contain only the name.'),
  secretFlag('auth-jwt-token', 'JWT to use instead of --user.'),
  {
    name: 'discovery-srv',
    short: 'd',
    kind: 'string',
    usage: 'Domain whose SRV records list the endpoints.',
  },
  { name: 'discovery-srv-name', kind: 'string', usage: 'Suffix of the SRV service name.' },
];

const IGNORED_VARIABLES = new Set(['ETCDCTL_API', 'ETCDCTL_WATCH_KEY', 'ETCDCTL_WATCH_RANGE_END']);

/**
 * Fills flags that were not given from the environment. A flag that is both given and in the environment ends the
 * command; unknown variables are reported. Throws ExitError.
 */
export function applyEnvironment(
  flags: Flags,
  shared: readonly FlagDefinition[],
  env: NodeJS.ProcessEnv,
): void {
  const known = new Set<string>();
  for (const { name } of shared) {
    const variable = variableOf(name);
    known.add(variable);
    const value = env[variable];
    if (value === undefined) continue;
    if (flags.changed(name)) {
      throw new ExitError(
        ExitCode.Error,
        `conflicting environment variable "${variable}" is shadowed by corresponding command-line flag (either unset environment variable or disable flag)`,
      );
    }
    if (value === '') continue;
    try {
      flags.setDefault(name, value);
    } catch (error) {
      if (!(error instanceof FlagError)) throw error;
      throw new ExitError(
        ExitCode.BadArgs,
        `invalid value ${JSON.stringify(value)} for ${variable}: ${error.message}`,
      );
    }
  }
  for (const variable of Object.keys(env)) {
    if (variable.startsWith(ENV_PREFIX) && !known.has(variable) && !IGNORED_VARIABLES.has(variable)) {
      // Never print the value, which may be a password under a mistyped name.
      stderr.write(`warning: unrecognized environment variable ${variable}\n`);
    }
  }
  if (flags.bool('debug')) {
    for (const name of shared.map((flag) => flag.name).sort()) {
      stderr.write(`${variableOf(name)}=${flags.shown(name)}\n`);
    }
  }
}
