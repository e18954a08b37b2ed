import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type EtcdError, errors, seededRandom } from '@quorate/base';
import type { Entry } from '@quorate/raft';
import { InternalErrors, internalError } from '../../contracts/internal-errors.ts';
import { silentLogger } from '../../contracts/logger.ts';
import type { RaftOp } from '../../contracts/member-api.ts';
import { MAX_UNAPPLIED_BYTES } from '../limits.ts';
import { putOp } from '../testing/fixtures.ts';
import { TestClock } from '../testing/test-clock.ts';
import { Proposals, type ProposalsOptions } from './proposals.ts';

const NO_SINK = { cancelled: false, done() {}, failed() {} };

function setUp(node: object, unappliedBytes: () => number): Proposals {
  return new Proposals({
    clock: new TestClock(),
    random: seededRandom(1),
    node: { log: { committed: 7 }, obstacle() {}, ...node },
    memberId: 1n,
    quota: { fits: () => true },
    alarms: { noSpace: false },
    settings: { maxRequestBytes: 1000, requestTimeoutMs: 7000 },
    internalErrors: new InternalErrors(silentLogger),
    hooks: {
      isMidEntry: () => false,
      appliedIndex: () => 7,
      unappliedBytes,
      isHeld: () => false,
      claimDisk: () => true,
      failed() {},
    },
  } as unknown as ProposalsOptions);
}

test('nothing is proposed while unapplied entries exceed the memory limit', () => {
  let unappliedBytes = MAX_UNAPPLIED_BYTES + 1;
  let proposed = 0;
  const node = {
    leader: 2n,
    term: 1,
    propose: () => {
      proposed++;
      return { kind: 'forwarded' };
    },
  };
  const proposals = setUp(node, () => unappliedBytes);
  proposals.add(putOp('a', '1'), NO_SINK, 0);
  assert.equal(proposals.flush(), false);
  assert.deepEqual([proposed, proposals.queued], [0, 1]);
  unappliedBytes = 0;
  proposals.flush();
  assert.deepEqual([proposed, proposals.queued], [1, 0]);
});

test('a replaced proposal is proposed again only once another entry is committed at its index', () => {
  // The log of a leader of term 1 that lost its end to another leader, and leads again in term 3.
  const log = { term: 1, last: 9 };
  const node = {
    isLeader: true,
    leader: 1n,

    propose(entries: Entry[]) {
      const firstIndex = log.last + 1;
      log.last += entries.length;
      return { kind: 'appended', term: log.term, firstIndex };
    },
  };
  const proposals = setUp(node, () => 0);
  const told: [string, EtcdError][] = [];
  const propose = (key: string): void => {
    const sink = { ...NO_SINK, failed: (error: EtcdError) => told.push([key, error]) };
    proposals.add(putOp(key, '1'), sink, 0);
    proposals.flush();
  };
  propose('a');
  propose('b');
  Object.assign(log, { term: 3, last: 10 });
  propose('c');
  assert.deepEqual(told, [['b', errors.timeoutDueToLeaderFail]]);
  assert.equal(proposals.take(10, 2), undefined);
  assert.equal(proposals.queued, 1);
  assert.ok(proposals.take(11, 3));
  assert.equal(told.length, 1);
});

test('a request that cannot be encoded fails alone, but one of the member crashes it', () => {
  const batches: number[] = [];
  const propose = (entries: Entry[]) => {
    batches.push(entries.length);
    return { kind: 'forwarded' };
  };
  const proposals = setUp({ leader: 2n, term: 1, propose }, () => 0);
  const request = { revision: Number.NaN, physical: false };
  const broken: RaftOp = { kind: 'compaction', request, raw: undefined, requester: undefined };
  const told: EtcdError[] = [];
  for (const op of [putOp('a', '1'), broken, putOp('b', '1')])
    proposals.add(op, { ...NO_SINK, failed: (error) => told.push(error) }, 0);
  proposals.flush();
  assert.deepEqual([batches, told], [[2], [internalError]]);
  proposals.addInternal(broken, NO_SINK.done, NO_SINK.failed);
  assert.throws(() => proposals.flush(), RangeError);
});
