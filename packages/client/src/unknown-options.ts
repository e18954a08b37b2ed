/** Warns of client options that have no effect, such as those of the etcd3 package. */
import type { ClientOptions } from './client-options.ts';
import { warnOfIgnoredOptions } from './common/ignored-options.ts';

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

export function warnOfUnknownOptions(options: object): void {
  warnOfIgnoredOptions('EtcdClient', options, KNOWN);
}
