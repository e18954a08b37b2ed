import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { EtcdError, GrpcCode } from '@quorate/base';
import { LeaseGrantRequest, LeaseRevokeRequest } from '@quorate/proto';
import type { RaftOp } from '../../contracts/member-api.ts';
import type { PeerTransport } from '../../contracts/transport.ts';
import type { RenewSink } from '../../state/lease/lease.ts';
import type { Lessor } from '../../state/lease/lessor.ts';
import { LEADER_RETRY_MS, SHORT_ROUND_MEMORY_MS } from '../limits.ts';
import type { Member } from '../member.ts';
import { noPeers } from '../testing/bare-member.ts';
import { putOp, request, TestPlace } from '../testing/fixtures.ts';
import { TestClock } from '../testing/test-clock.ts';
import { ELECTION_MS, Trio } from '../testing/trio.ts';
import { LeaseService, type LeaseServiceOptions } from './lease-service.ts';
import { ReadBarriers } from './read-barriers.ts';

// The clock of the tests does not keep the process alive.
const awake = setInterval(() => {}, 1000);
after(() => clearInterval(awake));

const follower: LeaseServiceOptions = {
  lessor: {} as Lessor,
  transport: noPeers,
  timeoutMs: 7000,
  electionTimeoutMs: 1000,
  clock: { nowMs: () => 0, defer: setImmediate },
  isLeader: () => false,
  leaderId: () => 1n,
  isStopping: () => false,
  isMidEntry: () => false,
  reads: { roundsStarted: 0 } as ReadBarriers,
  term: () => 1,
  readIndexWith: () => undefined,
  appliedIndex: () => 0,
  readBarrier: () => assert.fail('a follower asks the leader'),
};

test('an unreachable leader is retried after a pause, however often entries are applied', async () => {
  let nowMs = 0;
  let asked = 0;
  const refusing = (): Promise<never> => {
    asked++;
    return Promise.reject(new Error('ECONNREFUSED'));
  };
  const service = new LeaseService({
    ...follower,
    transport: { renewLease: refusing, leaseTimeToLive: refusing } as unknown as PeerTransport,
    clock: { nowMs: () => nowMs, defer: setImmediate },
  });
  const unexpected = (): never => assert.fail('no answer can have come');
  service.keepAlive(5n, { cancelled: false, renewed: unexpected, failed: unexpected });
  service.timeToLive(5n, false, { cancelled: false, answered: unexpected, failed: unexpected });
  for (let round = 1; round <= 3; round++) {
    for (let applied = 0; applied < 20; applied++) {
      await new Promise((resolve) => setImmediate(resolve));
      service.retry();
    }
    assert.equal(asked, 2 * round);
    nowMs += LEADER_RETRY_MS;
  }
});

test('a TTL request whose response is too large fails at once', async () => {
  const tooLarge = new EtcdError(GrpcCode.ResourceExhausted, 'too large');
  let asked = 0;
  const leaseTimeToLive = (): Promise<never> => {
    asked++;
    return Promise.reject(tooLarge);
  };
  const service = new LeaseService({
    ...follower,
    transport: { leaseTimeToLive } as unknown as PeerTransport,
  });
  const failure = await new Promise((failed) =>
    service.timeToLive(5n, true, { cancelled: false, answered: () => assert.fail('an answer'), failed }),
  );
  service.retry();
  assert.equal(failure, tooLarge);
  assert.equal(asked, 1);
});

test('renewals share the next confirmation of leadership, which is invalid if it arrives late', () => {
  const clock = new TestClock();
  const contexts: Uint8Array[] = [];
  const reads = new ReadBarriers(1n, clock, 7000, {
    ownReadIndex: () => undefined,
    requestReadIndex: (context) => contexts.push(context),
    appliedIndex: () => 0,
    settled: () => service.leadershipSettled(),
    scheduleFlush: () => {},
  });
  const service: LeaseService = new LeaseService({
    ...follower,
    lessor: { isPrimary: true, renew: (_id: bigint, sink: RenewSink) => sink.renewed(60) } as Lessor,
    clock,
    isLeader: () => true,
    reads,
  });
  let renewed = 0;
  // Each is requested after the previous response, as in a stream.
  const renewAll = (count: number, cameMs: number): void => {
    if (count === 0) return;
    const answered = (): void => {
      renewed++;
      renewAll(count - 1, cameMs);
    };
    service.keepAlive(1n, { cancelled: false, renewed: answered, failed: assert.fail }, cameMs);
  };
  const confirm = (): void => reads.confirm([{ index: 0, context: contexts.shift()! }]);
  renewAll(5, clock.nowMs());
  renewAll(5, clock.nowMs());
  clock.skip(1);
  reads.flush();
  assert.deepEqual([renewed, contexts.length], [0, 1]);
  renewAll(1, clock.nowMs());
  confirm();
  assert.deepEqual([renewed, contexts.length], [10, 1], 'what came later asks again, even at an equal time');
  // The event loop stalled before it processed the response.
  clock.skip(1500);
  confirm();
  assert.deepEqual([renewed, contexts.length], [10, 1]);
  confirm();
  assert.deepEqual([renewed, contexts.length], [11, 0]);
});

test('a follower whose term has changed discards the response, and asks again', async () => {
  let term = 1;
  const renewLease: PeerTransport['renewLease'] = async (_leader, _id, sent) => (sent === 1 ? 60 : 0);
  const service = new LeaseService({
    ...follower,
    transport: { renewLease } as PeerTransport,
    term: () => term,
  });
  const ttl = new Promise((renewed, failed) => service.keepAlive(5n, { cancelled: false, renewed, failed }));
  term++;
  assert.equal(await ttl, 0);
});

const op = (kind: 'leaseGrant' | 'leaseRevoke', id: bigint): RaftOp => {
  const unsigned = { raw: undefined, requester: undefined };
  return kind === 'leaseGrant'
    ? { kind, request: LeaseGrantRequest.create({ ID: id, TTL: 60 }), ...unsigned }
    : { kind, request: LeaseRevokeRequest.create({ ID: id }), ...unsigned };
};

test('a partitioned leader does not respond about leases, which its successor may have granted or revoked', async () => {
  const trio = new Trio();
  await trio.start();
  const { clock } = trio;
  const [old] = trio.leaders() as [Member];
  const done = async (member: Member, kind: 'leaseGrant' | 'leaseRevoke', id: bigint): Promise<void> => {
    const answer = request(member, op(kind, id));
    await clock.advance(50);
    await answer;
  };
  await done(old, 'leaseGrant', 1n);
  await clock.advance(600);
  trio.cutOff.add(old.memberId);
  let next: Member | undefined;
  while (next === undefined) {
    await clock.advance(50);
    next = trio.leaders().find((member) => member !== old);
  }
  assert.equal(old.isLeader(), true, 'it does not know yet');
  await done(next, 'leaseRevoke', 1n);
  await done(next, 'leaseGrant', 2n);
  assert.equal(old.isLeader(), true);
  const answers: Record<string, number> = {};
  for (const id of [1n, 2n]) {
    const failed = assert.fail;
    old.lease.keepAlive(id, { cancelled: false, renewed: (ttl) => (answers[`renewed ${id}`] = ttl), failed });
    old.lease.timeToLive(id, false, {
      cancelled: false,
      answered: (ttl) => (answers[`left ${id}`] = ttl),
      failed,
    });
  }
  await clock.advance(ELECTION_MS);
  assert.deepEqual(answers, {});
  trio.cutOff.clear();
  await clock.advance(ELECTION_MS);
  assert.deepEqual(answers, { 'renewed 1': 0, 'left 1': -1, 'renewed 2': 60, 'left 2': 60 });
  await trio.stop();
});

/** Asks a leader for leases, directly or through a follower, while much that is committed is not applied yet. */
async function askWhileApplyLags(member: Member, clock: TestClock, { lease } = member): Promise<void> {
  await request(member, op('leaseGrant', 1n));
  const startedMs = clock.nowMs();
  const slow = { cancelled: false, done: () => clock.skip(4), failed: assert.fail };
  for (let count = 0; count < 1000; count++) member.propose(putOp('key', 'value'), slow);
  const granted = request(member, op('leaseGrant', 2n));
  const lag = (): number => member.committedIndex() - member.appliedIndex();
  while (lag() === 0) await clock.turns(1);
  const answers: Record<string, readonly [ttl: number, isApplied: boolean]> = {};
  const answer = (name: string) => (ttl: number) => {
    answers[name] = [ttl, lag() === 0];
  };
  for (const id of [1n, 2n]) {
    lease.keepAlive(id, { cancelled: false, renewed: answer(`renewed ${id}`), failed: assert.fail });
    lease.timeToLive(id, false, { cancelled: false, answered: answer(`left ${id}`), failed: assert.fail });
  }
  await granted;
  await clock.turns(10);
  assert.ok(clock.nowMs() - startedMs > 3 * ELECTION_MS);
  assert.deepEqual(answers, {
    'renewed 1': [60, false],
    'left 1': [56, true],
    'renewed 2': [60, true],
    'left 2': [60, true],
  });
}

test('known leases are renewed while apply lags, and unknown ones wait for it', async () => {
  const trio = new Trio();
  await trio.start();
  await askWhileApplyLags(trio.leaders()[0] as Member, trio.clock);
  await trio.stop();
  const clock = new TestClock();
  const place = new TestPlace({ clock });
  const member = await place.start();
  await clock.advance(500);
  await askWhileApplyLags(member, clock);
  await place.crash(member);
  place.remove();
});

test('forwarded requests wait for apply as local ones do', async (t) => {
  const trio = new Trio();
  await trio.start();
  t.after(() => trio.stop());
  await askWhileApplyLags(
    trio.leaders()[0]!,
    trio.clock,
    trio.members.find((member) => !member.isLeader()),
  );
});

test('over long links, a read, a renewal and a TTL request take one round trip at any of three members', async (t) => {
  const trio = new Trio();
  await trio.start();
  t.after(() => trio.stop());
  const { clock } = trio;
  await request(trio.leaders()[0]!, op('leaseGrant', 1n));
  trio.delayMs = 30;
  await clock.advance(SHORT_ROUND_MEMORY_MS);
  const sink = { cancelled: false, failed: assert.fail };
  const requests: Record<string, (member: Member, done: () => void) => void> = {
    read: (member, ready) => member.readBarrier({ ...sink, ready }),
    renewal: ({ lease }, renewed) => lease.keepAlive(1n, { ...sink, renewed }),
    ttl: ({ lease }, answered) => lease.timeToLive(1n, false, { ...sink, answered }),
  };
  for (const member of trio.members) {
    // The first round measures the link.
    member.readBarrier({ ...sink, ready() {} });
    await clock.advance(200);
    for (const [name, send] of Object.entries(requests)) {
      const tookMs: number[] = [];
      for (let count = 0; count < 30; count++) {
        const sentMs = clock.nowMs();
        send(member, () => tookMs.push(clock.nowMs() - sentMs));
        await clock.turns(2);
        await clock.advance(3);
      }
      await clock.advance(200);
      assert.equal(tookMs.filter((ms) => ms >= 60 && ms <= 65).length, 30, `${name}: ${tookMs}`);
    }
  }
});
