import type { UnaryCall } from '@quorate/wire';
import type { InternalErrors } from '../../contracts/internal-errors.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import type { FairQueues } from '../../member/admission/queues.ts';
import type { AccessControl } from '../../state/auth/access-control.ts';
import type { ActivityRecorder } from '../dispatch/activity/recorder.ts';
import type { Admission } from '../dispatch/admission.ts';
import type { Departures } from './concurrency/departures.ts';
import type { PredecessorFinder } from './concurrency/predecessors.ts';
import type { ResponseHeaders } from './encoding/response-header.ts';
import type { LongRunningCalls } from './long-running-calls.ts';
import type { ResolvedOptions } from './options.ts';
import type { ChunkPool } from './response-memory/chunk-pool.ts';
import type { RangeQueue } from './response-memory/range-queue.ts';
import type { ResponseMemory } from './response-memory/response-memory.ts';
import type { Slices } from './sliced-work.ts';

/** One per server. `Needs` names the member's methods and properties that a service uses. */
export interface V3Context<Needs extends keyof MemberApi = never> {
  readonly member: Pick<MemberApi, Needs>;
  readonly auth: AccessControl;
  readonly internalErrors: InternalErrors;
  readonly headers: ResponseHeaders;
  readonly options: ResolvedOptions;
  readonly admission: Admission;
  readonly activity: ActivityRecorder;
  readonly queues: FairQueues;
  /** Runs long reads in time slices. */
  readonly slices: Slices;
  readonly rangeQueue: RangeQueue;
  readonly answers: ResponseMemory;
  /** The buffer pool for large ranges. */
  readonly chunks: ChunkPool;
  /** Predecessor lookups for locks and elections. */
  readonly predecessors: PredecessorFinder;
  readonly departures: Departures;
  readonly waits: LongRunningCalls;
}

/** Responds with the header for `revision`, followed by the encoded remaining fields. */
export function replyWith(context: V3Context, call: UnaryCall, revision: number, body: Uint8Array): void {
  const header = context.headers.field(revision);
  if (body.length === 0) call.reply(header);
  else call.reply([header, body]);
}
