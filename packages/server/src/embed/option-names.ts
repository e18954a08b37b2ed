// Rewrites the flags in a member's messages as the options of `startMember`, which is all that the application has set.
import { FatalError } from '@quorate/base';
import { flagByName } from '../config/flag-table.ts';
import { SettingsError } from '../config/index.ts';
import type { MemberFlags } from './member-settings.ts';

const OPTION_BY_FLAG: Readonly<Record<string, string>> = {
  name: '"name"',
  'data-dir': '"dataDir"',
  'listen-client-urls': '"host" and "clientPort"',
  'advertise-client-urls': '"host" and "clientPort"',
  'listen-peer-urls': '"host" and "peerPort"',
  'initial-advertise-peer-urls': '"host" and "peerPort"',
  'initial-cluster': '"initialCluster"',
  'initial-cluster-state': '"initialClusterState"',
  'self-heal': '"selfHeal"',
  'witness-url': '"witnessUrl"',
  'heartbeat-interval': '"heartbeatIntervalMs"',
  'leader-priority': '"leaderPriority"',
  'election-timeout': '"electionTimeoutMs"',
  'quota-backend-bytes': '"quotaBackendBytes"',
  'prefix-quota': '"prefixQuota"',
  'prefix-quota-mode': '"prefixQuotaMode"',
  'auto-compaction-mode': '"compaction"',
  'auto-compaction-retention': '"compaction"',
  'enable-v2': '"enableV2"',
  'cert-file': '"clientTls.certFile"',
  'key-file': '"clientTls.keyFile"',
  'trusted-ca-file': '"clientTls.trustedCaFile"',
  'peer-cert-file': '"peerTls.certFile"',
  'peer-key-file': '"peerTls.keyFile"',
  'peer-trusted-ca-file': '"peerTls.trustedCaFile"',
};

/** Matches either a command for the operator, whose flags are left unchanged, or a single flag. */
const COMMAND_OR_FLAG = /\betcd(?:ctl|utl) .*?(?=\. |["`;\n]|$)|(?<![\w/.-])(?:--|flag -)([a-z][a-z\d-]*)/g;

export function withOptionNames(message: string, flags: MemberFlags = {}): string {
  return message.replace(COMMAND_OR_FLAG, (text, flag: string | undefined) => {
    if (flag === undefined || !flagByName.has(flag)) return text;
    return (flags[flag] === undefined ? OPTION_BY_FLAG[flag] : undefined) ?? `flags["${flag}"]`;
  });
}

/** Changes the error in place, which keeps its class. Other errors, such as the reason of the caller's signal, stay as they are. */
export function nameOptionsIn<Thrown>(error: Thrown, flags: MemberFlags | undefined): Thrown {
  if (!(error instanceof SettingsError || error instanceof FatalError)) return error;
  const message = withOptionNames(error.message, flags);
  if (error.stack !== undefined) error.stack = error.stack.replace(error.message, () => message);
  error.message = message;
  return error;
}
