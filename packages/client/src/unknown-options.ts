/** Warns of client options that have no effect, such as those of the etcd3 package. */
import type { ClientOptions } from './client-options.ts';

const KNOWN: Readonly<Record<keyof ClientOptions, true>> = {
  endpoints: true,
  tls: true,
  username: true,
  password: true,
  token: true,
  timeoutMs: true,
  dialTimeoutMs: true,
  keepaliveTimeMs: true,
  keepaliveTimeoutMs: true,
  healthCheckIntervalMs: true,
  syncIntervalMs: true,
  onConnectionEvent: true,
  userAgent: true,
  noSpaceAdvice: true,
  dial: true,
};

const REPLACEMENTS = new Map([
  ['auth', '"username" and "password"'],
  ['credentials', '"tls"'],
  ['hosts', '"endpoints"'],
  ['dialTimeout', '"dialTimeoutMs"'],
  ['timeout', '"timeoutMs"'],
  ['defaultCallOptions', '"timeoutMs"'],
]);

export function warnOfUnknownOptions(options: object): void {
  for (const [name, value] of Object.entries(options)) {
    if (Object.hasOwn(KNOWN, name) || value === undefined) continue;
    const replacement = REPLACEMENTS.get(name) ?? `one of ${Object.keys(KNOWN).join(', ')}`;
    process.emitWarning(`EtcdClient ignores the option ${JSON.stringify(name)}; use ${replacement}`, {
      code: 'QUORATE_UNKNOWN_OPTION',
    });
  }
}
