// The settings of the v2 proxy, which the `etcd` command runs in place of a member.
import type { Settings } from './settings.ts';

export interface ProxySettings {
  readonly mode: 'off' | 'readonly' | 'on';
  readonly failureWaitMs: number;
  readonly refreshIntervalMs: number;
  readonly dialTimeoutMs: number;
  readonly writeTimeoutMs: number;
  readonly readTimeoutMs: number;
}

export function proxySettings(settings: Settings): ProxySettings {
  return {
    mode: settings.text('proxy') as ProxySettings['mode'],
    failureWaitMs: settings.int('proxy-failure-wait'),
    refreshIntervalMs: settings.int('proxy-refresh-interval'),
    dialTimeoutMs: settings.int('proxy-dial-timeout'),
    writeTimeoutMs: settings.int('proxy-write-timeout'),
    readTimeoutMs: settings.int('proxy-read-timeout'),
  };
}
