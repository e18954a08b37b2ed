// etcd's feature gates, and whether this member has each feature enabled.
import { FEATURE_GATES, type FeatureGate, type ServerConfig } from '../../config/index.ts';
import type { Feature } from './metrics/member-metrics.ts';

export function enabledFeatures(config: ServerConfig): readonly Feature[] {
  const enabled: Partial<Record<FeatureGate, boolean>> = {
    CompactHashCheck: config.compactHashCheck,
    InitialCorruptCheck: config.initialCorruptCheck,
    SetMemberLocalAddr: config.memberLocalAddress !== undefined,
    FastLeaseKeepAlive: true,
    NonBlockingDefrag: true,
    TxnModeWriteWithSharedBuffer: true,
    LeaseCheckpoint: config.leaseCheckpoints,
    LeaseCheckpointPersist: true,
  };
  const names = Object.keys(FEATURE_GATES) as FeatureGate[];
  return names.map((name) => ({ name, stage: FEATURE_GATES[name], enabled: enabled[name] === true }));
}
