import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type EtcdError, seededRandom } from '@quorate/base';
import type { Entry } from '@quorate/raft';
import { InternalErrors, internalError } from '../../contracts/internal-errors.ts';
import { silentLogger } from '../../contracts/logger.ts';
import type { RaftOp } from '../../contracts/member-api.ts';
import { MAX_UNAPPLIED_BYTES } from '../limits.ts';
import { noPeers } from '../testing/bare-member.ts';
import { putOp } from '../testing/fixtures.ts';
import { TestClock } from '../testing/test-clock.ts';
import { assembleRequests } from './assemble.ts';

const NO_SINK = { cancelled: false, done() {}, failed() {} };

function setUp(node: object, unappliedBytes: () => number, transport?: object) {
  const context = {
    clock: Object.assign(new TestClock(), { defer() {} }),
    random: seededRandom(1),
    node: Object.assign(node, { log: { committed: 7 }, obstacle() {} }),
    cluster: { localId: 1n },
    lifecycle: { isRunning: true },
    isPassive: () => false,
    files: { isLost: false },
    counters: {},
    transport: transport ?? noPeers,
    room: { claim: () => true, filled: new Set(), resumed: new Set(), holdsProposals: () => false },
    quota: { fits: () => true },
    alarms: { noSpace: false },
    settings: { maxRequestBytes: 1000, electionTimeoutMs: 1000, prefixQuota: [] },
    internalErrors: new InternalErrors(silentLogger),
  };
  const loop = Object.defineProperty({ appliedIndex: 7 }, 'waitingBytes', { get: unappliedBytes });
  return assembleRequests(
    ...([context, { loop }, { ownReadIndex() {} }, {}, {}] as unknown as Parameters<typeof assembleRequests>),
  );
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
  const { proposals, backlog } = setUp(node, () => unappliedBytes);
  backlog.propose(undefined, putOp('a', '1'), NO_SINK);
  assert.equal(proposals.flush(), false);
  assert.deepEqual([proposed, backlog.length], [0, 1]);
  unappliedBytes = 0;
  proposals.flush();
  assert.deepEqual([proposed, backlog.length], [1, 0]);
});

test('the next batch waits while a proposal travels outside the stream', () => {
  let isPosting = true;
  const node = { leader: 2n, term: 1, propose: () => ({ kind: 'forwarded' }) };
  const { proposals, backlog } = setUp(node, () => 0, { isPostingProposal: () => isPosting });
  for (const key of ['a', 'b']) {
    backlog.propose(undefined, putOp(key, '1'), NO_SINK);
    proposals.flush();
  }
  assert.equal(proposals.pending, 1);
  isPosting = false;
  proposals.flush();
  assert.equal(proposals.pending, 2);
});

test('a replaced proposal is proposed again only once another entry is committed at its index', () => {
  // The log of a leader of term 1 that lost its end to another leader, and leads again in term 3.
  const log = { term: 1, last: 9 };
  const node = {
    isLeader: true,
    leader: 1n,
    get term() {
      return log.term;
    },
    propose(entries: Entry[]) {
      const firstIndex = log.last + 1;
      log.last += entries.length;
      return { kind: 'appended', term: log.term, firstIndex };
    },
  };
  const { proposals, backlog } = setUp(node, () => 0);
  const told: [string, EtcdError][] = [];
  const propose = (key: string): void => {
    const sink = { ...NO_SINK, failed: (error: EtcdError) => told.push([key, error]) };
    backlog.propose(undefined, putOp(key, '1'), sink);
    proposals.flush();
  };
  propose('a');
  propose('b');
  Object.assign(log, { term: 3, last: 10 });
  propose('c');
  assert.deepEqual([log.last, backlog.length], [10, 1]);
  assert.equal(proposals.take(10, 3), undefined);
  proposals.flush();
  assert.deepEqual([log.last, backlog.length], [10, 2]);
  proposals.termBegan(3);
  proposals.flush();
  assert.deepEqual(
    [11, 12, 13].map((index) => proposals.take(index, 3)?.op),
    ['a', 'b', 'c'].map((key) => putOp(key, '1')),
  );
  backlog.deliverRejections();
  assert.deepEqual(told, []);
});

test('a request that cannot be encoded fails alone, but one of the member crashes it', () => {
  const batches: number[] = [];
  const propose = (entries: Entry[]) => {
    batches.push(entries.length);
    return { kind: 'forwarded' };
  };
  const { proposals, backlog } = setUp({ leader: 2n, term: 1, propose }, () => 0);
  const request = { revision: Number.NaN, physical: false };
  const broken: RaftOp = { kind: 'compaction', request, raw: undefined, requester: undefined };
  const told: EtcdError[] = [];
  for (const op of [putOp('a', '1'), broken, putOp('b', '1')])
    backlog.propose(undefined, op, { ...NO_SINK, failed: (error) => told.push(error) });
  proposals.flush();
  backlog.deliverRejections();
  assert.deepEqual([batches, told], [[2], [internalError]]);
  backlog.proposeInternal(broken, NO_SINK);
  assert.throws(() => proposals.flush(), RangeError);
});
