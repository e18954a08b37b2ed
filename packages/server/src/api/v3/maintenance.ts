// The Maintenance service but for Snapshot and Downgrade, which have files of their own.
import { API_LEVEL, EtcdError, errors, GrpcCode } from '@quorate/base';
import {
  AlarmAction,
  AlarmRequest,
  AlarmResponse,
  AlarmType,
  DefragmentRequest,
  HashKVRequest,
  HashKVResponse,
  HashRequest,
  HashResponse,
  MoveLeaderRequest,
  StatusRequest,
  StatusResponse,
  services,
} from '@quorate/proto';
import type { GrpcRouter, UnaryCall } from '@quorate/wire';
import type { AlarmResult } from '../../contracts/member-api.ts';
import { decodeUnary, enterUnary, replyWith, type V3Context } from './context.ts';
import { failureOf } from './mvcc-errors.ts';
import { CallSink } from './result-sinks.ts';
import { failWith } from './status.ts';

const noBody = new Uint8Array(0);

/** Registers Alarm, Status, Defragment, Hash, HashKV and MoveLeader. */
export function registerMaintenance(router: GrpcRouter, context: V3Context): void {
  const { member, admission } = context;

  const answerAlarm = (call: UnaryCall, result: AlarmResult): void => {
    const body = AlarmResponse.create({ alarms: [...result.alarms] });
    replyWith(context, call, result.revision, AlarmResponse.encode(body));
  };
  router.unary(services.Maintenance.Alarm.path, (call, bytes) => {
    const request = enterUnary(context, AlarmRequest, call, bytes, checkAlarm);
    if (request === undefined) return;
    member.propose(
      { kind: 'alarm', request, raw: bytes, requester: undefined },
      new CallSink(call, answerAlarm),
    );
  });

  router.unary(services.Maintenance.Status.path, (call, bytes) => {
    const refusal = admission.refuseUnary(call, true);
    if (refusal !== undefined) return failWith(call, refusal);
    if (decodeUnary(StatusRequest, call, bytes) === undefined) return;
    replyWith(context, call, member.revision(), statusBody(context));
  });

  router.unary(services.Maintenance.Defragment.path, (call, bytes) => {
    if (enterUnary(context, DefragmentRequest, call, bytes) === undefined) return;
    answerLater(context, call, member.defragment(), () =>
      replyWith(context, call, member.revision(), noBody),
    );
  });

  router.unary(services.Maintenance.Hash.path, (call, bytes) => {
    if (enterUnary(context, HashRequest, call, bytes) === undefined) return;
    answerLater(context, call, member.hash(), (hash) => {
      replyWith(context, call, member.revision(), HashResponse.encode(HashResponse.create({ hash })));
    });
  });

  router.unary(services.Maintenance.HashKV.path, (call, bytes) => {
    const request = enterUnary(context, HashKVRequest, call, bytes);
    if (request === undefined) return;
    answerLater(context, call, member.kv.hashByRevision(request.revision), (found) => {
      const { hash, compactRevision, hashRevision, currentRevision } = found;
      const body = HashKVResponse.create({ hash, compactRevision, hashRevision });
      replyWith(context, call, currentRevision, HashKVResponse.encode(body));
    });
  });

  router.unary(services.Maintenance.MoveLeader.path, (call, bytes) => {
    const request = enterUnary(context, MoveLeaderRequest, call, bytes);
    if (request === undefined) return;
    if (!member.isLeader()) return failWith(call, errors.notLeader);
    answerLater(context, call, member.moveLeader(request.targetID), () => {
      replyWith(context, call, member.revision(), noBody);
    });
  });
}

/** Go members crash on an action outside the enum, and on an alarm whose record would be empty. */
function checkAlarm({ action, memberID, alarm }: AlarmRequest): EtcdError | undefined {
  if (action < AlarmAction.GET || action > AlarmAction.DEACTIVATE) {
    return new EtcdError(GrpcCode.InvalidArgument, `etcdserver: unknown alarm action ${action}`);
  }
  if (action === AlarmAction.ACTIVATE && memberID === 0n && alarm === AlarmType.NONE) {
    return new EtcdError(GrpcCode.InvalidArgument, 'etcdserver: an alarm needs a type or a member');
  }
  return undefined;
}

/** Answers when the promise is settled. */
function answerLater<T>(
  context: V3Context,
  call: UnaryCall,
  work: Promise<T>,
  answer: (value: T) => void,
): void {
  void work.then(answer, (thrown: unknown) => {
    failWith(call, failureOf(thrown, call.path, context.options.logger));
  });
}

function statusBody(context: V3Context): Uint8Array {
  const { member } = context;
  const status = member.status();
  const body = StatusResponse.create({
    version: API_LEVEL,
    dbSize: status.dbSize,
    leader: member.leaderId(),
    raftIndex: member.committedIndex(),
    raftTerm: member.term(),
    raftAppliedIndex: member.appliedIndex(),
    errors: [...status.errors],
    dbSizeInUse: status.dbSizeInUse,
    isLearner: member.isLearner(),
    storageVersion: status.storageVersion,
    dbSizeQuota: status.dbSizeQuota,
    downgradeInfo: { ...status.downgradeInfo },
  });
  return StatusResponse.encode(body);
}
