import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type EtcdError, errors } from '@quorate/base';
import { FakeClock } from '@quorate/base/testing';
import { PermissionType, PutRequest, TxnRequest } from '@quorate/proto';
import type { Sickness } from '../../contracts/fitness.ts';
import type { ApplyResult, RaftOp, ReadSink, ResultSink } from '../../contracts/member-api.ts';
import { TestAuth } from '../../state/auth/testing/test-auth.ts';
import { MAX_LEASES } from '../../state/lease/limits.ts';
import { Backlog, type BacklogOptions } from './backlog.ts';
import { type Conditions, WriteChecks, type WriteDecision } from './checks.ts';
import type { QueuedCaller } from './held-back.ts';
import {
  bytesPerUnit,
  initialWindowUnits,
  maxNextWrites,
  maxReauthorizations,
  maxWaivedKeys,
  minWindowUnits,
  pollIntervalMs,
  revocationUnits,
  spareUnits,
} from './limits.ts';
import type { Ticket } from './ticket.ts';

const TIMEOUT_MS = 1000;
const PUT = { kind: 'put', request: PutRequest.from({ key: 'k' }) };
const V2_PUT = { kind: 'v2', request: { method: 'PUT', path: '/k', val: '' } };
const REVOKE = { kind: 'leaseRevoke', request: { ID: 1n } };
const costing = (units: number, op: object = PUT): object => ({
  ...op,
  raw: { length: (units - 1) * bytesPerUnit },
});
const connect = (more = {}): QueuedCaller => ({ peer: { remoteAddress: 'host' }, ...more }) as QueuedCaller;

/** A write is named by one letter. As in a member, the backlog is drained only after it has asked for that. */
function setUp() {
  const clock = new FakeClock();
  const auth = new TestAuth();
  const reads: ReadSink[] = [];
  const outcomes: Record<string, EtcdError | 'done' | 'alarm'> = {};
  const tickets = new Map<string, Ticket>();
  const nameOf = (sink: ResultSink | undefined): string => (sink as ResultSink & { name: string }).name;
  const [yes, no, go] = [(): boolean => true, (): boolean => false, (): WriteDecision => undefined];
  let isScheduled = false;
  const member = {
    clock,
    auth: auth.access,
    alarms: { noSpace: false },
    goRelease: { rules: { enforcesEveryAlarm: true } },
    requestTimeoutMs: TIMEOUT_MS,
    lifecycle: { isRunning: true },
    counters: { proposalsFailed: 0 },
    node: { isLeader: true },
    lessor: { size: 0, isExpired: yes, isCheckpointDue: yes },
    quota: { fits: (_cost: number) => true },
    v2Bytes: 0,
    v2Memory: {
      reserve: (): number | EtcdError => (member.v2Bytes > 0 ? errors.noSpace : ++member.v2Bytes),
      release(bytes: number): void {
        member.v2Bytes -= bytes;
      },
    },
    files: { isLost: false },
    isPassive: no,
    hasLeader: yes,
    mayChangeMembership: yes,
    claimDisk: yes,
    isUnresponsive: no,
    hasEarlierTerm: no,
    isPosting: no,
    isApplyBehind: no,
    isStoreBusy: no,
    isCurrent: no,
    requestSpace: no,
    checkPrefixQuota: go,
    checkV2Support: go,
    appliedIndex: () => 0,
    timeoutError: () => errors.timeoutDueToConnectionLost,
    readBarrier: (sink: ReadSink) => sink.cancelled || reads.push(sink),
    outOfSpace: (sink: ResultSink) => (outcomes[nameOf(sink)] = 'alarm'),
    scheduleFlush() {
      isScheduled = true;
      return clock.nowMs();
    },
  };
  // One object stands in for every collaborator, so that a test can change any condition on it.
  const checks = new WriteChecks(member as unknown as Conditions);
  Object.assign(member, { checks, log: member, flusher: member, leadership: member });
  const backlog = new Backlog(member as unknown as BacklogOptions);
  const write = (name: string, from?: QueuedCaller | 'member', op: object = PUT) => {
    const sink = {
      name,
      cancelled: false,
      done: () => (outcomes[name] = 'done'),
      failed: (error: EtcdError) => (outcomes[name] = error),
    };
    if (from === 'member') backlog.proposeInternal(op as RaftOp, sink);
    else backlog.propose(from, op as RaftOp, sink);
    return sink;
  };
  /** @returns the proposed batches, separated by spaces */
  const flush = (batchLength = Number.POSITIVE_INFINITY): string => {
    let batches = '';
    while (isScheduled) {
      isScheduled = false;
      backlog.deliverRejections();
      let room = batchLength;
      const hasMore = backlog.drain((ticket) => {
        tickets.set(nameOf(ticket.sink), ticket);
        batches += nameOf(ticket.sink);
        return --room > 0;
      });
      isScheduled ||= hasMore;
      batches += ' ';
    }
    return batches.trim();
  };
  const apply = (name: string, error?: EtcdError): void => {
    const { sink } = backlog.applying(tickets.get(name)!);
    assert.equal(sink?.cancelled, false);
    if (error === undefined) sink?.done({} as ApplyResult);
    else sink?.failed(error);
    backlog.applied();
  };
  const tick = (ms = 0): string => {
    clock.advance(ms);
    backlog.tick(clock.nowMs());
    return flush();
  };
  return { clock, auth, member, backlog, reads, outcomes, tickets, write, flush, apply, tick };
}

test('a txn takes no room for a branch that it would not take, until too many might', () => {
  const { member, write, flush, apply } = setUp();
  const kv = { estimateCount: () => maxWaivedKeys / 2, range: () => ({ kvs: [] }), counters: {} };
  Object.assign(member, { kv });
  const request = TxnRequest.from({
    compare: [{ key: 'missing' }],
    failure: [{ requestRange: { key: 'a', rangeEnd: 'z' } }],
  });
  for (const name of 'abcdefg') write(name, connect(), { kind: 'txn', request });
  assert.equal(flush(), 'abc');
  for (const name of 'abc') apply(name);
  assert.equal(flush(), 'def');
});

test('beyond a full window go only small writes of idle connections, revocations and admin calls', () => {
  const { backlog, write, flush, apply } = setUp();
  const busy = connect();
  write('a', busy, costing(initialWindowUnits));
  write('b', busy, costing(spareUnits + 1));
  write('c', busy);
  write('d', connect(), costing(spareUnits));
  write('e', connect(), costing(revocationUnits, REVOKE));
  write('f');
  write('g', busy, costing(initialWindowUnits));
  write('h', busy);
  assert.deepEqual([backlog.length, backlog.admitted, flush(3)], [8, 4, 'ade f']);
  backlog.window.applied = () => {};
  apply('a');
  assert.equal(flush(2), 'bc g');
  apply('g');
  assert.deepEqual([flush(), backlog.length], ['h', 0]);
});

test('a cancelled write is not proposed, and frees its room', () => {
  const { member, backlog, outcomes, write, flush, tick } = setUp();
  const caller = connect();
  for (const name of 'ab') write(name, caller, costing(initialWindowUnits)).cancelled = true;
  write('c', caller);
  assert.equal(flush(), 'c');
  member.hasLeader = () => false;
  for (const name of 'de') write(name, caller, costing(initialWindowUnits)).cancelled = true;
  assert.deepEqual([tick(), backlog.length, backlog.window.hasRoom(), outcomes], ['', 0, true, {}]);
});

test('many refusals are spread over several turns', () => {
  const { member, backlog, write } = setUp();
  const caller = connect();
  member.isStoreBusy = () => true;
  for (let at = 0; at <= minWindowUnits; at++) write('a', caller, costing(spareUnits + 1)).cancelled = true;
  member.isStoreBusy = () => false;
  assert.deepEqual([backlog.drain(() => assert.fail()), backlog.length], [true, 1]);
});

test('each condition of the member holds writes back until it ends', () => {
  for (const condition of [
    'hasLeader',
    'isUnresponsive',
    'hasEarlierTerm',
    'isPosting',
    'isApplyBehind',
    'mayChangeMembership',
  ] as const) {
    const { member, write, flush, tick } = setUp();
    const usual = member[condition];
    member[condition] = () => !usual();
    write('a', undefined, { kind: 'memberAdd' });
    assert.equal(flush(), '', condition);
    member[condition] = usual;
    assert.equal(tick(), 'a');
  }
});

test('a busy store is polled', () => {
  const { clock, member, write, flush } = setUp();
  for (const name of 'ab') {
    member.isStoreBusy = () => true;
    write(name, connect(), costing(spareUnits + 1));
    assert.equal(flush(), '');
    member.isStoreBusy = () => false;
    clock.advance(pollIntervalMs);
    assert.equal(flush(), name);
  }
});

test('a write times out from its first turn, and in the queue only while nothing is applied', () => {
  const { member, backlog, outcomes, write, tick } = setUp();
  const expired = member.timeoutError();
  member.checkPrefixQuota = () => 'wait';
  const caller = connect();
  write('a', caller, costing(initialWindowUnits));
  write('b');
  for (const name of 'cd') write(name, caller, costing(spareUnits + 1));
  tick(TIMEOUT_MS - 1);
  assert.deepEqual({ ...outcomes }, {});
  backlog.applied();
  tick(1);
  assert.deepEqual([outcomes, member.counters.proposalsFailed], [{ a: expired, b: expired }, 2]);
  tick(TIMEOUT_MS / 2 - 1);
  assert.equal(backlog.length, 2);
  tick(TIMEOUT_MS / 2 + 1);
  assert.deepEqual(outcomes, { a: expired, b: expired, c: expired, d: errors.timeout });
});

test('a write that is still in the dispatcher keeps its place, until it leaves or is cancelled', () => {
  const { backlog, write, flush, tick } = setUp();
  const later = connect();
  const [first, second, third, call] = [{ ...later }, { ...later }, { ...later }, { cancelled: false }];
  for (const caller of [first, second]) backlog.keepPlace(caller, call);
  write('b', later);
  backlog.keepPlace(third, call);
  write('c', later);
  write('x', connect());
  assert.equal(flush(), 'x');
  write('a', first);
  backlog.leavePlace(first);
  assert.deepEqual([flush(), first.place], ['a', undefined]);
  backlog.leavePlace(second);
  assert.equal(flush(), 'b');
  call.cancelled = true;
  assert.equal(tick(), 'c');
});

test('returned writes go again in order, unless a later one that they could affect was applied', () => {
  const { backlog, outcomes, tickets, write, flush, apply } = setUp();
  const caller = connect();
  write('a', caller, { kind: 'authenticate' });
  for (const name of 'bcde') write(name, caller);
  write('f', caller, { kind: 'leaseGrant', request: { ID: 0n } });
  assert.equal(flush(), 'abcdef');
  for (const name of 'cf') apply(name);
  for (const name of 'edba') backlog.giveBack(tickets.get(name)!);
  assert.deepEqual([flush(), outcomes], ['ade', { b: errors.timeoutDueToLeaderFail, c: 'done', f: 'done' }]);
});

test('one read index serves the writes that arrived before it, and its failure ends only those', () => {
  const { member, reads, outcomes, write, flush } = setUp();
  const update = (names: string): string => {
    for (const name of names) write(name, undefined, { kind: 'memberUpdate' });
    return flush();
  };
  assert.deepEqual([update('ab'), update('c'), update('d'), reads.length], ['', '', '', 3]);
  reads[0]!.ready();
  assert.equal(flush(), 'ab');
  reads[1]!.failed(errors.timeout);
  assert.deepEqual([flush(), outcomes, reads.length], ['', { c: errors.timeout }, 3]);
  member.isCurrent = () => true;
  assert.equal(update('e'), 'de');
});

test('a write that an auth change has outdated is authorized again, a limited number of times', () => {
  const { auth, outcomes, tickets, write, flush, apply } = setUp();
  const change = (): void => auth.permitAnn(PermissionType.WRITE, 'k');
  const caller = connect({ identity: auth.enable().identity('ann') });
  const propose = (name: string): string => {
    write(name, caller, { ...PUT, requester: auth.identity('ann') });
    return flush();
  };
  assert.deepEqual([propose('a'), propose('b')], ['a', 'b']);
  change();
  assert.equal(propose('c'), '', 'it must not overtake those that will return');
  for (const name of 'ab') apply(name, errors.authOldRevision);
  assert.equal(flush(), 'abc');
  assert.equal(tickets.get('a')?.op.requester?.authRevision, auth.access.revision);
  change();
  apply('a');
  apply('b', errors.keyNotFound);
  for (let round = 0; round <= maxReauthorizations; round++) {
    change();
    apply('c', errors.authOldRevision);
    assert.equal(flush(), round < maxReauthorizations ? 'c' : '');
  }
  propose('d');
  auth.permitAnn(PermissionType.READ, 'k');
  apply('d', errors.authOldRevision);
  assert.deepEqual(
    [flush(), outcomes],
    ['', { a: 'done', b: errors.keyNotFound, c: errors.authOldRevision, d: errors.permissionDenied }],
  );
});

test('an outdated write holds back its connection until apply has an outcome, as after a fetch', () => {
  for (const isRejected of [true, false]) {
    const { auth, backlog, tickets, write, flush } = setUp();
    const caller = connect({ identity: auth.enable().identity('ann') });
    write('a', caller, { ...PUT, requester: auth.identity('ann') });
    assert.equal(flush(), 'a');
    auth.permitAnn(PermissionType.WRITE, 'k');
    const { sink } = backlog.applying(tickets.get('a')!);
    write('b', caller, { ...PUT, requester: auth.identity('ann') });
    assert.equal(flush(), '');
    if (isRejected) sink?.failed(errors.authOldRevision);
    else sink?.done({} as ApplyResult);
    backlog.applied();
    assert.equal(flush(), isRejected ? 'ab' : 'b');
  }
});

test('a v2 write holds its quota only while it is proposed', () => {
  const { member, outcomes, write, flush, apply, tick } = setUp();
  member.checkV2Support = () => 'wait';
  for (const name of 'ab') write(name, undefined, V2_PUT);
  write('c', 'member', V2_PUT);
  assert.deepEqual([flush(), member.v2Bytes], ['', 0]);
  member.checkV2Support = () => undefined;
  assert.deepEqual([tick(), outcomes, member.counters.proposalsFailed], ['ac', { b: errors.noSpace }, 0]);
  apply('a');
  assert.equal(member.v2Bytes, 0);
});

test('a write over the quota waits for a compaction, or raises the alarm', () => {
  const { member, outcomes, write, flush, tick } = setUp();
  const flat = TxnRequest.from({ success: [{ requestPut: PUT.request }] });
  member.alarms.noSpace = true;
  write('a', undefined, { kind: 'txn', request: TxnRequest.from({ success: [{ requestTxn: flat }] }) });
  for (const request of [flat, TxnRequest.create()]) write('b', undefined, { kind: 'txn', request });
  assert.equal(flush(), 'bb');
  member.quota.fits = (cost) => cost === 0;
  member.requestSpace = () => true;
  write('c');
  write('d', 'member');
  assert.deepEqual([flush(), outcomes], ['d', { a: 'alarm' }]);
  member.requestSpace = () => false;
  assert.deepEqual([tick(), outcomes, member.counters.proposalsFailed], ['', { a: 'alarm', c: 'alarm' }, 2]);
});

test("the member's lease entries need disk space, leadership and a reason that still holds", () => {
  for (const [op, reason] of [
    [REVOKE, 'isExpired'],
    [{ kind: 'leaseCheckpoint', request: { checkpoints: [] } }, 'isCheckpointDue'],
  ] as const) {
    const { member, outcomes, write, flush } = setUp();
    const refusal = () => {
      write('a', 'member', op);
      write('b', 'member', { kind: 'alarm' });
      assert.equal(flush(), 'b');
      return outcomes['a'];
    };
    member.claimDisk = () => false;
    assert.equal(refusal(), errors.noSpace);
    member.lessor[reason] = () => false;
    assert.equal(refusal(), errors.leaderChanged);
    member.node.isLeader = false;
    assert.equal(refusal(), errors.notLeader);
  }
});

test('at the limit of leases, only grants are refused', () => {
  const { member, outcomes, write, flush } = setUp();
  const grant = { kind: 'leaseGrant', request: {} };
  member.lessor.size = MAX_LEASES - 1;
  write('a', connect(), grant);
  assert.equal(flush(), 'a');
  member.lessor.size++;
  write('b', connect(), grant);
  write('c', connect(), REVOKE);
  assert.equal(flush(), 'c');
  assert.match(String(outcomes['b']), /too many leases/);
});

test('waiting writes are bounded, can be shed, and fail when the member stops', () => {
  const { clock, member, backlog, outcomes, write, flush } = setUp();
  member.isStoreBusy = () => true;
  Object.assign(write('a', connect()), { shed: () => true });
  for (let at = 1; at < maxNextWrites; at++) write('b');
  write('c');
  backlog.shed({} as Sickness);
  backlog.abandon();
  assert.deepEqual([outcomes, clock.pendingTimers], [{ b: errors.stopped, c: errors.tooManyRequests }, 0]);
  member.lifecycle.isRunning = false;
  write('d');
  assert.deepEqual([flush(), outcomes['d']], ['', errors.stopped]);
});
