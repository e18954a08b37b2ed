// The Activity service. Both methods walk over state that can be large, so they run in time slices.
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import { type SpaceRequest, SpaceResponse, TopResponse } from '@quorate/proto';
import type { UnaryCall } from '@quorate/wire';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import { methods } from '../../dispatch/methods.ts';
import { failWith } from '../../dispatch/status.ts';
import { v2SnapshotAccess } from '../../dispatch/v2-snapshot-access.ts';
import { replyWith, type V3Context } from '../context.ts';
import { maxActivityReports, maxSpaceScans } from '../limits.ts';
import { failureOf } from '../mvcc-errors.ts';
import { reportHeldBack } from './held-back.ts';
import { reportLeases } from './leases.ts';
import { reportQuotas } from './quotas.ts';
import { reportRequests } from './requests.ts';
import { reportSpace } from './space.ts';
import { reportWatchers } from './watchers.ts';

type ActivityContext = V3Context<'kv' | 'lease' | 'revision' | 'v2' | 'prefixQuotas' | 'witnessStatus'>;

const scanRunning = new EtcdError(
  GrpcCode.ResourceExhausted,
  'etcdserver: another space scan is running; retry later',
);

export function registerActivity(dispatcher: Dispatcher, context: ActivityContext): void {
  const { member, auth, options, activity } = context;

  function* top(showsV2: boolean): Generator<void, Uint8Array> {
    const report = TopResponse.create({
      v2Hidden: !showsV2,
      ...(yield* reportRequests(activity, { showsV2 })),
      ...(yield* reportWatchers(activity.watcherSources, { showsV2 })),
      ...reportHeldBack(context.queues.heldBack, { showsV2 }),
      ...(yield* reportLeases(member.lease.owned())),
      quotas: reportQuotas(member),
      witness: member.witnessStatus()?.text ?? '',
    });
    return TopResponse.encode(report);
  }
  const reports = new SlicedCalls(context, maxActivityReports, errors.tooManyRequests);
  dispatcher.unary(methods.Activity.Top, (call, _request, caller) => {
    // v2 keys and user names need the same credentials as the v2 part of a snapshot.
    v2SnapshotAccess(member.v2, auth.passwords, call.header('v2-authorization'), caller).then(
      (isAllowed) => reports.run(call, top(isAllowed())),
      (thrown: unknown) => failWith(call, failureOf(thrown, call.path, options.logger)),
    );
  });

  function* space(request: SpaceRequest): Generator<void, Uint8Array> {
    const prefixes = yield* reportSpace(member.kv, request);
    return SpaceResponse.encode(SpaceResponse.create({ prefixes, quotas: reportQuotas(member) }));
  }
  const scans = new SlicedCalls(context, maxSpaceScans, scanRunning);
  dispatcher.unary(methods.Activity.Space, (call, request) => scans.run(call, space(request)));
}

/** Computes responses step by step, a limited number at a time, until they are done or their client has left. */
class SlicedCalls {
  readonly #context: ActivityContext;
  readonly #refusal: EtcdError;
  #room: number;

  constructor(context: ActivityContext, limit: number, refusal: EtcdError) {
    this.#context = context;
    this.#room = limit;
    this.#refusal = refusal;
  }

  run(call: UnaryCall, work: Iterator<void, Uint8Array>): void {
    if (this.#room === 0) {
      failWith(call, this.#refusal);
      return;
    }
    const context = this.#context;
    const revision = context.member.revision();
    const advance = (): boolean => {
      try {
        const next = work.next();
        if (next.done === true) replyWith(context, call, revision, next.value);
        return next.done !== true;
      } catch (thrown) {
        failWith(call, failureOf(thrown, call.path, context.options.logger));
        return false;
      }
    };
    this.#room--;
    context.slices.run({
      step: () => {
        const continues = !call.cancelled && advance();
        if (!continues) this.#room++;
        return continues;
      },
    });
  }
}
