import assert from 'node:assert/strict';
import { test } from 'node:test';
import { silentLogger } from '../../contracts/logger.ts';
import { stoppedReport } from '../../contracts/peer-report.ts';
import type { MemberContext } from '../member-parts.ts';
import { noPeers } from '../testing/bare-member.ts';
import { TORN_TAIL_WAIT_MS, VoteGuard } from './vote-guard.ts';

/** Member 1 of three, whose log ends at index 10 of term 2. */
function setUp(doubt: number | undefined, transport: unknown = noPeers) {
  const clock = { elapsedMs: 0, nowMs: () => clock.elapsedMs };
  const guard = new VoteGuard({
    clock,
    logger: silentLogger,
    node: { log: { end: { index: 10, term: 2 } } },
    history: { doubt: { index: doubt }, paths: { memberDir: '/data/member' }, current: { id: 'history' } },
    transport,
    cluster: { localId: 1n, votingMembers: () => [1n, 2n, 3n].map((id) => ({ id })) },
  } as unknown as MemberContext);
  return {
    guard,
    clock,
    votesFor: (index: number) => guard.mayElect({ index, term: 2 }),
    mayWin: () => guard.mayElect({ index: 10, term: 2 }),
    hears: (id: bigint, last: number, committed = 1) =>
      guard.responded(id, {
        ...stoppedReport(id, 9n, undefined),
        last: { index: last, term: 2 },
        committed: { index: committed, term: 2 },
      }),
  };
}

test('nobody is elected without what a peer has committed, even after that peer goes down', () => {
  const { guard, votesFor, mayWin, hears } = setUp(undefined);
  hears(3n, 20, 15);
  guard.silent(3n);
  assert.deepEqual([votesFor(14), votesFor(15), mayWin()], [false, true, false]);
  guard.forget(3n);
  assert.deepEqual([votesFor(14), mayWin()], [true, true]);
});

test('a reverted member votes only for a candidate that has what it had acknowledged', () => {
  const { clock, votesFor, mayWin } = setUp(15);
  clock.elapsedMs = TORN_TAIL_WAIT_MS;
  assert.deepEqual([votesFor(14), votesFor(15), mayWin()], [false, true, false]);
});

test('after truncating its WAL, a member waits for all voters and votes for the best log', () => {
  const { votesFor, mayWin, hears } = setUp(0);
  hears(2n, 10);
  assert.deepEqual([votesFor(10), mayWin()], [false, false]);
  hears(3n, 11);
  assert.deepEqual([votesFor(10), votesFor(11), mayWin()], [false, true, false]);
});

test('a connected voter counts only once it has reported its log, unless it never will', () => {
  const connected = (isOurs: boolean) => setUp(0, { activeSinceMs: () => 0, softwareOf: () => ({ isOurs }) });
  assert.deepEqual([connected(true).mayWin(), connected(false).mayWin()], [false, true]);
});

test('a power cut that tears every WAL, or takes one machine for good, leaves no cluster waiting', () => {
  const { guard, clock, mayWin, hears } = setUp(0);
  for (const id of [2n, 3n]) hears(id, 10);
  assert.equal(mayWin(), true);
  guard.silent(3n);
  assert.equal(mayWin(), false);
  clock.elapsedMs = TORN_TAIL_WAIT_MS;
  assert.equal(mayWin(), true);
});
