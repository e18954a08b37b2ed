// Registers the v3 API on a router.

import type { GrpcRouter } from '@quorate/wire';
import type { MemberApi } from '../../contracts/member-api.ts';
import type { FairQueues, WritingMember } from '../../member/admission/queues.ts';
import type { AccessControl } from '../../state/auth/access-control.ts';
import type { ActivityRecorder } from '../dispatch/activity/recorder.ts';
import { Dispatcher } from '../dispatch/dispatcher.ts';
import { registerActivity } from './activity/activity.ts';
import { registerAuth } from './auth/auth.ts';
import { V2Root } from './auth/v2-root.ts';
import { registerCluster } from './cluster/cluster.ts';
import { Departures } from './concurrency/departures.ts';
import { registerElection } from './concurrency/election.ts';
import { registerLock } from './concurrency/lock.ts';
import { PredecessorFinder } from './concurrency/predecessors.ts';
import type { V3Context } from './context.ts';
import { ResponseHeaders } from './encoding/response-header.ts';
import { registerHealth } from './health.ts';
import { registerKvRange } from './kv/range.ts';
import { registerRangeStream } from './kv/range-stream.ts';
import { registerKvWrites } from './kv/write.ts';
import { registerLease } from './lease/lease.ts';
import { LongRunningCalls } from './long-running-calls.ts';
import { registerDowngrade } from './maintenance/downgrade.ts';
import { registerMaintenance } from './maintenance/maintenance.ts';
import { registerSnapshot } from './maintenance/snapshot.ts';
import { resolveOptions, type V3Options } from './options.ts';
import { ChunkPool } from './response-memory/chunk-pool.ts';
import { RangeQueue } from './response-memory/range-queue.ts';
import { ResponseMemory } from './response-memory/response-memory.ts';
import { Slices } from './sliced-work.ts';
import { registerWatch } from './watch/watch.ts';

export type V3Member = MemberApi & WritingMember & { readonly auth: AccessControl };

/** The running v3 API. */
export interface V3Server {
  /** The memory budget of large responses, shared with the JSON gateway. */
  readonly answers: ResponseMemory;
  /** The v2 API reports to it too. */
  readonly activity: ActivityRecorder;
  /** The v2 API shares them. */
  readonly queues: FairQueues;
  /** The JSON gateway asks it before it parses a request. */
  readonly screen: Dispatcher['screen'];
  /** The pending deletions of lock and election keys. The next member instance inherits them after a snapshot is installed. */
  readonly departures: Departures;
  /** Ends all watches, lock waits and keep-alive streams. Also runs when the member stops. */
  close(): void;
}

/**
 * Registers KV, Watch, Lease, Cluster, Maintenance, Auth, Lock, Election, Activity and grpc.health.v1.Health on `router`.
 * @throws Error when one of the paths is taken
 */
export function registerV3(router: GrpcRouter, member: V3Member, options: V3Options): V3Server {
  const resolved = resolveOptions(options);
  const answers = new ResponseMemory(resolved.maxAnswersBytes);
  const slices = new Slices(resolved.clock);
  const dispatcher = new Dispatcher(router, member, {
    ...options,
    ...resolved,
    auth: options.auth ?? member.auth,
  });
  const context: V3Context<keyof MemberApi> = {
    member,
    auth: member.auth,
    internalErrors: member.internalErrors,
    headers: new ResponseHeaders(member),
    options: resolved,
    admission: dispatcher.admission,
    activity: dispatcher.activity,
    queues: dispatcher.queues,
    slices,
    rangeQueue: new RangeQueue(resolved.clock, slices),
    answers,
    chunks: new ChunkPool(answers),
    predecessors: new PredecessorFinder(member, resolved.clock),
    departures: new Departures(member, resolved.clock),
    waits: new LongRunningCalls(),
  };
  registerKvRange(dispatcher, context);
  registerRangeStream(dispatcher, context);
  registerKvWrites(dispatcher, context);
  registerWatch(dispatcher, context);
  registerLease(dispatcher, context);
  const v2Root = new V2Root(context);
  registerCluster(dispatcher, context, v2Root);
  registerMaintenance(dispatcher, context);
  registerSnapshot(dispatcher, context);
  registerDowngrade(dispatcher, context);
  registerAuth(dispatcher, context, v2Root);
  registerLock(dispatcher, context);
  registerElection(dispatcher, context);
  registerActivity(dispatcher, context);
  const endHealth = registerHealth(dispatcher, context);

  let closed = false;
  let unsubscribe: (() => void) | undefined;
  const close = (): void => {
    if (closed) return;
    closed = true;
    unsubscribe?.();
    const carry = options.carrier?.();
    context.waits.endAll(carry);
    endHealth(carry);
    context.admission.close();
  };
  unsubscribe = member.onStopping(close);
  return {
    answers,
    activity: dispatcher.activity,
    queues: dispatcher.queues,
    screen: dispatcher.screen.bind(dispatcher),
    departures: context.departures,
    close,
  };
}
