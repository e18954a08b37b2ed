// What outlives an instance: the process creates it once, and gives it to one member after the other.
import type { ServerConfig, withFlagDefaults } from '../../config/index.ts';
import type { RequestObserver } from '../../dispatch/completion.ts';
import type { Logger } from '../../log/logger.ts';
import type { Metrics } from '../../ops/metrics.ts';
import { SnapshotReceiveCounters } from '../../peer/snapshot/receive-counters.ts';
import type { ResyncAttempts } from '../resync/resync.ts';
import type { LifecycleState } from '../state.ts';
import type { Platform } from './platform.ts';

export interface Shared {
  readonly logger: Logger;
  readonly platform: Platform;
  readonly metrics: Metrics;
  readonly state: LifecycleState;
  readonly requestObserver: RequestObserver | undefined;
  readonly snapshots: SnapshotReceiveCounters;
  readonly resyncs: ResyncAttempts;
  /** The hex IDs of the members that have opened a stream to this process. */
  readonly callers: Set<string>;
}

export function createShared(given: Omit<Shared, 'snapshots' | 'resyncs' | 'callers'>): Shared {
  return { ...given, snapshots: new SnapshotReceiveCounters(), resyncs: { count: 0 }, callers: new Set() };
}

export interface InstanceParts extends Shared {
  readonly config: ServerConfig & ReturnType<typeof withFlagDefaults>;
}
