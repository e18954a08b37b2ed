// The Election service. The leader is the oldest key under the election's name, and its value is the proclamation.
import {
  CampaignResponse,
  DeleteRangeRequest,
  type LeaderKey,
  LeaderResponse,
  RequestOp,
  TxnRequest,
} from '@quorate/proto';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import { methods } from '../../dispatch/methods.ts';
import { registerObserve } from './election-observe.ts';
import type { SessionContext } from './session.ts';
import { createRevisionIs, oldestUnder, plainError, putOp, type Session, waitersPrefix } from './session.ts';
import { runSession } from './session-call.ts';
import { takeTurn } from './wait-queue.ts';

const missingLeader = '"leader" field must be provided';
const notLeader = 'election: not leader';
const noLeader = 'election: no leader';

/** Registers the Election service. */
export function registerElection(dispatcher: Dispatcher, context: SessionContext): void {
  const { headers } = context;

  dispatcher.unary(methods.Election.Campaign, (call, request, caller) => {
    return runSession(context, call, caller, async (session) => {
      const { key, lease, createRevision, enqueueRevision } = await takeTurn(
        session,
        call,
        request,
        request.value,
      );
      const leader = { name: request.name, key, rev: createRevision, lease };
      // As in etcd, the header has the revision at which the candidate enqueued, not the one at which it won.
      return [headers.field(enqueueRevision), CampaignResponse.encode(CampaignResponse.create({ leader }))];
    });
  });

  dispatcher.unary(methods.Election.Proclaim, (call, request, caller) => {
    return runSession(context, call, caller, async (session) => {
      if (request.leader === undefined) throw plainError(missingLeader);
      return [headers.field(await proclaim(session, request.leader, request.value))];
    });
  });

  dispatcher.unary(methods.Election.Leader, (call, request, caller) => {
    return runSession(context, call, caller, async (session) => {
      const { kvs, revision } = await session.read(oldestUnder(waitersPrefix(request.name)));
      const [kv] = kvs;
      if (kv === undefined) throw plainError(noLeader);
      return [headers.field(revision), LeaderResponse.encode(LeaderResponse.create({ kv }))];
    });
  });

  dispatcher.unary(methods.Election.Resign, (call, request, caller) => {
    return runSession(context, call, caller, async (session) => {
      if (request.leader === undefined) throw plainError(missingLeader);
      return [headers.field(await resign(session, request.leader))];
    });
  });

  registerObserve(dispatcher, context);
}

/** Changes the leader's value. @returns the revision */
async function proclaim(session: Session, leader: LeaderKey, value: Uint8Array): Promise<number> {
  const outcome = await session.txn(
    TxnRequest.create({
      compare: [createRevisionIs(leader.key, leader.rev)],
      success: [putOp(leader.key, value, leader.lease)],
    }),
  );
  if (!outcome.succeeded) throw plainError(notLeader);
  return outcome.revision;
}

/** Deletes the key if it is still the elected one. @returns the revision */
async function resign(session: Session, leader: LeaderKey): Promise<number> {
  const outcome = await session.txn(
    TxnRequest.create({
      compare: [createRevisionIs(leader.key, leader.rev)],
      success: [RequestOp.create({ requestDeleteRange: DeleteRangeRequest.create({ key: leader.key }) })],
    }),
  );
  return outcome.revision;
}
