// When leases may be checkpointed. By default a Go etcd leader writes no checkpoints, and does not clear another leader's on
// renewal, so a lease that its client keeps renewing would expire.
import type { CheckpointRule } from '../../state/lease/lessor.ts';
import { CHECKPOINT_VERSION } from '../../state/membership/version.ts';
import type { Feature, FeatureGate } from './feature-gate.ts';

const LEASE_CHECKPOINTS: Feature = {
  isSupportedBy: ({ isOurs }) => isOurs,
  minClusterVersion: CHECKPOINT_VERSION,
};

const RULES = { supported: 'made', unsupported: 'taken back', unknown: 'left' } as const;

export function checkpointRule(features: FeatureGate): CheckpointRule {
  return RULES[features.check(LEASE_CHECKPOINTS).state];
}
