// The Maintenance service, except Snapshot and Downgrade, which have their own files.
import { API_LEVEL, errors } from '@quorate/base';
import { AlarmResponse, HashKVResponse, HashResponse, StatusResponse } from '@quorate/proto';
import type { UnaryCall } from '@quorate/wire';
import type { AlarmResult } from '../../../contracts/member-api.ts';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import { methods } from '../../dispatch/methods.ts';
import { failWith } from '../../dispatch/status.ts';
import { replyWith, type V3Context } from '../context.ts';
import { failureOf } from '../mvcc-errors.ts';
import { CallSink } from '../result-sinks.ts';

type MaintenanceContext = V3Context<
  | 'propose'
  | 'revision'
  | 'kv'
  | 'defragment'
  | 'hash'
  | 'moveLeader'
  | 'status'
  | 'agreement'
  | 'leaderId'
  | 'isLeader'
  | 'isLearner'
  | 'term'
  | 'committedIndex'
  | 'appliedIndex'
>;

const noBody = new Uint8Array(0);

/** Registers Alarm, Status, Defragment, Hash, HashKV and MoveLeader. */
export function registerMaintenance(dispatcher: Dispatcher, context: MaintenanceContext): void {
  const { member } = context;

  const respondToAlarm = (call: UnaryCall, result: AlarmResult): void => {
    const body = AlarmResponse.create({ alarms: [...result.alarms] });
    replyWith(context, call, result.revision, AlarmResponse.encode(body));
  };
  dispatcher.unary(methods.Maintenance.Alarm, (call, request, caller, bytes) => {
    member.propose(
      { kind: 'alarm', request, raw: bytes, requester: caller.identity },
      new CallSink(context, call, respondToAlarm),
    );
  });

  dispatcher.unary(methods.Maintenance.Status, (call) => {
    replyWith(context, call, member.revision(), statusBody(context));
  });

  dispatcher.unary(methods.Maintenance.Defragment, (call) => {
    // etcd sends no header here.
    return respondLater(context, call, member.defragment(), () => call.reply(noBody));
  });

  dispatcher.unary(methods.Maintenance.Hash, (call) => {
    return respondLater(context, call, member.hash(), (hash) => {
      replyWith(context, call, member.revision(), HashResponse.encode(HashResponse.create({ hash })));
    });
  });

  dispatcher.unary(methods.Maintenance.HashKV, (call, request) => {
    return respondLater(context, call, member.kv.hashByRevision(request.revision), (found) => {
      const { hash, compactRevision, hashRevision, currentRevision } = found;
      const body = HashKVResponse.create({ hash, compactRevision, hashRevision });
      replyWith(context, call, currentRevision, HashKVResponse.encode(body));
    });
  });

  dispatcher.unary(methods.Maintenance.MoveLeader, (call, request) => {
    if (!member.isLeader()) return failWith(call, errors.notLeader);
    return respondLater(context, call, member.moveLeader(request.targetID), () => call.reply(noBody));
  });
}

/** Responds when the promise settles. */
function respondLater<T>(
  context: MaintenanceContext,
  call: UnaryCall,
  work: Promise<T>,
  respond: (value: T) => void,
): Promise<void> {
  return work.then(respond, (thrown: unknown) => {
    failWith(call, failureOf(thrown, call.path, context.options.logger));
  });
}

function statusBody(context: MaintenanceContext): Uint8Array {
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
