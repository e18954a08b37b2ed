// Puts the whole v3 API on a router.

import type { GrpcRouter } from '@quorate/wire';
import type { AccessControl } from '../../auth/access-control.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import { Dispatcher } from '../../dispatch/dispatcher.ts';
import { AnswerMemory } from './answer-memory.ts';
import { registerAuth } from './auth.ts';
import { ChunkPool } from './chunk-pool.ts';
import { registerCluster } from './cluster.ts';
import type { V3Context } from './context.ts';
import { registerDowngrade } from './downgrade.ts';
import { registerElection } from './election.ts';
import { EndlessWaits } from './endless-waits.ts';
import { registerHealth } from './health.ts';
import { registerKvRange } from './kv-read.ts';
import { registerKvWrites } from './kv-write.ts';
import { registerLease } from './lease.ts';
import { Lines } from './lines.ts';
import { registerLock } from './lock.ts';
import { registerMaintenance } from './maintenance.ts';
import { resolveOptions, type V3Options } from './options.ts';
import { RangeLine } from './range-line.ts';
import { registerRangeStream } from './range-stream.ts';
import { ResponseHeaders } from './response-header.ts';
import { Slices } from './sliced.ts';
import { registerSnapshot } from './snapshot.ts';
import { registerWatch } from './watch.ts';

export type V3Member = MemberApi & { readonly auth: AccessControl };

/** The running v3 API. */
export interface V3Server {
  /** What all large answers hold, also those that the JSON gateway passes on. */
  readonly answers: AnswerMemory;
  /** Ends whatever waits for events, locks or renewals; also happens by itself when the member stops. */
  close(): void;
}

/**
 * Registers KV, Watch, Lease, Cluster, Maintenance, Auth, Lock, Election and grpc.health.v1.Health on `router`.
 * @throws Error when one of the paths is taken
 */
export function registerV3(router: GrpcRouter, member: V3Member, options: V3Options): V3Server {
  const resolved = resolveOptions(options);
  const answers = new AnswerMemory(resolved.maxAnswersBytes);
  const slices = new Slices(resolved.clock);
  const dispatcher = new Dispatcher(router, member, {
    ...options,
    ...resolved,
    auth: options.auth ?? member.auth,
  });
  const context: V3Context<keyof MemberApi> = {
    member,
    auth: member.auth,
    headers: new ResponseHeaders(member),
    options: resolved,
    admission: dispatcher.admission,
    slices,
    rangeLine: new RangeLine(resolved.clock, slices),
    answers,
    chunks: new ChunkPool(resolved.clock, answers),
    lines: new Lines(member, resolved.clock),
    waits: new EndlessWaits(),
  };
  registerKvRange(dispatcher, context);
  registerRangeStream(dispatcher, context);
  registerKvWrites(dispatcher, context);
  registerWatch(dispatcher, context);
  registerLease(dispatcher, context);
  registerCluster(dispatcher, context);
  registerMaintenance(dispatcher, context);
  registerSnapshot(dispatcher, context);
  registerDowngrade(dispatcher, context);
  registerAuth(dispatcher, context);
  registerLock(dispatcher, context);
  registerElection(dispatcher, context);
  const endHealth = registerHealth(dispatcher, context);

  let closed = false;
  let forget: (() => void) | undefined;
  const close = (): void => {
    if (closed) return;
    closed = true;
    forget?.();
    context.waits.endAll();
    endHealth();
    context.admission.close();
    context.chunks.close();
  };
  forget = member.onStopping(close);
  return { answers, close };
}
