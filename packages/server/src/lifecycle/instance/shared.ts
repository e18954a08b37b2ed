// The parts that outlive an instance. The process creates them once, and passes them to each member in turn.

import type { HttpRequest, HttpResponse } from '@quorate/wire';
import type { RequestObserver } from '../../api/dispatch/completion.ts';
import type { Metrics } from '../../api/ops/metrics.ts';
import type { ServerConfig } from '../../config/index.ts';
import type { Logger } from '../../logging/logger.ts';
import type { FairQueues } from '../../member/admission/queues.ts';
import type { Member } from '../../member/member.ts';
import { SnapshotReceiveCounters } from '../../peer/snapshot-transfer/receive-counters.ts';
import type { ResyncAttempts } from '../resync/resync.ts';
import type { LifecycleState } from '../state.ts';
import type { Platform } from './platform.ts';

type Pages = (request: HttpRequest, response: HttpResponse) => boolean;

export interface Shared {
  readonly logger: Logger;
  readonly platform: Platform;
  readonly metrics: Metrics;
  readonly state: LifecycleState;
  readonly requestObserver: RequestObserver | undefined;
  /** With --enable-pprof. */
  readonly profilePages?: ((parts: InstanceParts, member: Member, queues: FairQueues) => Pages) | undefined;
  /** With --archive-recipient. */
  readonly encrypt?: ((plain: Uint8Array) => Promise<Uint8Array>) | undefined;
  readonly snapshots: SnapshotReceiveCounters;
  readonly resyncs: ResyncAttempts;
  /** The hex IDs of the members that have opened a stream to this process. */
  readonly callers: Set<string>;
}

export function createShared(given: Omit<Shared, 'snapshots' | 'resyncs' | 'callers'>): Shared {
  return { ...given, snapshots: new SnapshotReceiveCounters(), resyncs: { count: 0 }, callers: new Set() };
}

export interface InstanceParts extends Shared {
  readonly config: ServerConfig;
}
