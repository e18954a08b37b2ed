// Sick members and their clients, through the v3 API of three members whose network and disks the test controls.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { type DiskCallback, errors, GrpcCode, seededRandom } from '@quorate/base';
import { eventually } from '@quorate/base/testing';
import { type MethodInfo, ServingStatus, services, WatchCreateRequest } from '@quorate/proto';
import { GrpcRouter } from '@quorate/wire';
import { maxRefusalPauseMs, refusalsBeforeServing } from '../../api/dispatch/limits.ts';
import { tryElsewhere } from '../../api/dispatch/shedding.ts';
import { checkHealth } from '../../api/ops/health.ts';
import { registerV3 } from '../../api/v3/register.ts';
import { FakeStream, start } from '../../api/v3/testing/fake-calls.ts';
import { sickText } from '../../contracts/fitness.ts';
import type { Member } from '../member.ts';
import type { MemberOverrides } from '../testing/bare-member.ts';
import { TestPlace } from '../testing/fixtures.ts';
import { type Interference, interferingDisk } from '../testing/interfering-disk.ts';
import { TestClock } from '../testing/test-clock.ts';
import { ELECTION_MS, Trio } from '../testing/trio.ts';

const { Auth, KV, Watch, Lease, Health, Maintenance } = services;
const key = Buffer.from('k');
const GO = { 'client-api-version': '3.7.5', 'user-agent': 'grpc-go/1.83.2' };
const GRPC_JS = { 'user-agent': 'grpc-node-js/1.14.0' };
const HAS_LEADER = { hasleader: 'true' };
const MIB = 1024 * 1024;
/** The reserve of this disk is 1 MiB. */
const space = (freeMib: number) => ({ totalBytes: 16 * MIB, freeBytes: freeMib * MIB });

/** The v3 API of a member. A call's `state` is `pending`, `ok` or its error's text. */
function apiOf(member: Member, clock: TestClock) {
  const router = new GrpcRouter();
  registerV3(router, member, { clock, random: seededRandom(1), electionTimeoutMs: ELECTION_MS });
  const send = <Request, Response>(
    method: MethodInfo<Request, Response>,
    init: Partial<Request>,
    headers = {},
  ) => {
    const call: { state: string; response?: Response } = { state: 'pending' };
    void start(router, method, init, headers).outcome.then((outcome) =>
      Object.assign(call, outcome.error ? { state: outcome.error.message } : { state: 'ok', ...outcome }),
    );
    return call;
  };
  const watch = (headers = {}, options = {}) => {
    const stream = new FakeStream(router, Watch.Watch, headers);
    stream.write({ createRequest: WatchCreateRequest.create({ key, ...options }) });
    return stream;
  };
  const states = async (ms: number, ...calls: { state: string }[]): Promise<string[]> => {
    await clock.advance(ms);
    await clock.turns(10);
    return calls.map(({ state }) => state);
  };
  return { router, send, watch, states, put: (headers = {}) => send(KV.Put, { key }, headers) };
}

async function startTrio(t: TestContext, options: MemberOverrides = {}) {
  const trio = new Trio();
  await trio.start(options);
  t.after(() => trio.stop());
  const [leader] = trio.leaders() as [Member];
  const [follower, other] = trio.members.filter((member) => member !== leader) as [Member, Member];
  /** Returns the function that lets the disk go on. */
  const hang = (member: Member): (() => void) => {
    let held: DiskCallback | undefined;
    trio.at(member).syncAsync = (done) => (held = done);
    return () => {
      // Later syncs are asynchronous too, and real ones would not keep pace with the test clock.
      trio.at(member).syncAsync = (done) => setImmediate(done, undefined);
      held?.(undefined);
    };
  };
  return { trio, leader, follower, other, hang };
}

for (const role of ['leader', 'follower'] as const) {
  test(`a partitioned ${role} sends retrying clients elsewhere, but never a write that it has proposed`, async (t) => {
    const { trio, other, [role]: member } = await startTrio(t);
    const { router, send, put, watch, states } = apiOf(member, trio.clock);
    const revision = member.revision();
    const watches = [watch(GO), watch({ ...GO, ...HAS_LEADER }), watch()];
    const keepAlive = new FakeStream(router, Lease.LeaseKeepAlive, GO);
    trio.cutOff.add(member.memberId);
    const inFlight = [put(GO), send(KV.Range, { key }, GO)];
    await trio.clock.advance(600);
    const held = [put(GO), put()];
    await trio.clock.advance(600);
    assert.equal(keepAlive.status?.code, GrpcCode.Unavailable);
    assert.equal(member.fitness.sickness, undefined);

    const refused = tryElsewhere.message;
    assert.deepEqual(await states(1200, ...inFlight, ...held), ['pending', refused, refused, 'pending']);
    const ended = sickText('no-leader');
    assert.deepEqual(
      watches.map(({ status }) => status?.message),
      [undefined, ended, undefined],
    );
    const local = [send(KV.Range, { key, serializable: true }, GO), send(Maintenance.Status, {}, GO)];
    const probe = send(Health.Check, {});
    assert.deepEqual(await states(300, put(GO), ...local), [refused, 'ok', 'ok']);
    assert.equal(probe.response?.status, ServingStatus.NOT_SERVING);

    trio.cutOff.clear();
    // Only a new term proves that the first write was lost, and the follower's leader is still in office.
    const first = role === 'leader' ? 'ok' : 'pending';
    assert.deepEqual(await states(2 * ELECTION_MS, ...inFlight, ...held), [first, refused, refused, 'ok']);
    assert.equal(other.revision(), revision + (first === 'ok' ? 2 : 1));
    assert.equal(member.fitness.sickness, undefined);
  });
}

for (const [compaction, expected] of [
  ['never', [true, true, true, false]],
  ['of old revisions', [false, true, true, false]],
  ['of recent revisions', [false, false, false, false]],
] as const) {
  test(`a lasting sickness ends only the watches that can be resumed (compaction: ${compaction})`, async (t) => {
    const { trio, follower } = await startTrio(t);
    const { send, put, watch, states } = apiOf(follower, trio.clock);
    const quiet = { key: Buffer.from('quiet') };
    const watches = [watch(GO, quiet), watch(GO, { ...quiet, progressNotify: true }), watch(GO), watch()];
    await states(100, put(), put(), put());
    if (compaction === 'of old revisions') await trio.clock.advance(70_000);
    if (compaction !== 'never') await states(100, send(KV.Compact, { revision: 3 }));
    const drained = new Set<unknown>();
    for (const stream of watches) Object.assign(stream, { drainConnection: () => drained.add(stream) });
    trio.cutOff.add(follower.memberId);
    await trio.clock.advance(5 * ELECTION_MS);
    assert.ok(watches.every(({ status }) => status === undefined));
    await trio.clock.advance(2 * ELECTION_MS);
    assert.deepEqual(
      watches.map(({ status }) => status !== undefined),
      expected,
    );
    assert.deepEqual(
      watches.map((stream) => drained.has(stream)),
      expected,
    );
    assert.equal(watches[0]?.received.length, 1, 'it has not asked for progress notifications');
  });
}

test('followers that reach each other keep their keep-alive streams while they replace a silent leader', async (t) => {
  const { trio, leader, follower, other } = await startTrio(t);
  const streams = [leader, follower, other].map(
    (member) => new FakeStream(apiOf(member, trio.clock).router, Lease.LeaseKeepAlive, GO),
  );
  trio.cutOff.add(leader.memberId);
  await trio.clock.advance(2.1 * ELECTION_MS);
  assert.deepEqual(
    streams.map(({ status }) => status?.code),
    [GrpcCode.Unavailable, undefined, undefined],
  );
});

test('a new keep-alive stream is not ended before the Go client has sent its renewal', async (t) => {
  const { trio, follower } = await startTrio(t);
  const { router } = apiOf(follower, trio.clock);
  const open = () => new FakeStream(router, Lease.LeaseKeepAlive, GO);
  trio.cutOff.add(follower.memberId);
  let admitted = open();
  for (await trio.clock.advance(50); !follower.fitness.isOutOfTouch; await trio.clock.advance(50))
    admitted = open();
  const [refused, silent] = [open(), open()];
  const codes = () => [admitted, refused, silent].map(({ status }) => status?.code);
  assert.deepEqual(codes(), [undefined, undefined, undefined]);
  for (const stream of [admitted, refused]) stream.write({ ID: 1n });
  assert.deepEqual(codes(), [GrpcCode.Unavailable, GrpcCode.Unavailable, undefined]);
  await trio.clock.advance(maxRefusalPauseMs);
  assert.equal(silent.status?.code, GrpcCode.Unavailable);
});

test('a stopping leader passes on the writes that a Go member forwarded during the handover', async (t) => {
  const { trio, leader, follower, other } = await startTrio(t);
  trio.posesAsGo = true;
  const revision = other.revision();
  apiOf(follower, trio.clock).put();
  const stopped = leader.stop();
  await trio.clock.advance(ELECTION_MS);
  await stopped;
  assert.equal(other.revision(), revision + 1);
});

test('a call that requires a leader gets its error once it keeps coming back', async (t) => {
  const { trio, follower } = await startTrio(t);
  const { put, states } = apiOf(follower, trio.clock);
  trio.cutOff.add(follower.memberId);
  await trio.clock.advance(4.5 * ELECTION_MS);
  const attempts = Array.from({ length: refusalsBeforeServing + 1 }, () => put({ ...GO, ...HAS_LEADER }));
  assert.deepEqual((await states(0, ...attempts)).slice(-2), [tryElsewhere.message, errors.noLeader.message]);
});

test('grpc-js is refused only after a long isolation, and not if nobody can have a leader', async (t) => {
  const { trio, leader, follower, other } = await startTrio(t);
  const { put, states } = apiOf(follower, trio.clock);
  trio.cutOff.add(follower.memberId);
  await trio.clock.advance(8 * ELECTION_MS);
  follower.receiver.peerReachable(leader.memberId);
  await trio.clock.advance(100);
  assert.deepEqual(
    await states(1500, put(GRPC_JS)),
    ['pending'],
    'a peer has just connected, so an election may follow',
  );
  await trio.clock.advance(2 * ELECTION_MS);
  assert.deepEqual(await states(1500, put(GRPC_JS), put()), [errors.noLeader.message, 'pending']);
  follower.receiver.peerGone(other.memberId);
  await trio.clock.advance(200);
  assert.deepEqual(await states(1500, put(GRPC_JS)), ['pending']);
});

for (const role of ['leader', 'follower'] as const) {
  test(`a ${role} whose disk hangs sends its clients elsewhere, and recovers`, async (t) => {
    const { trio, other, hang, [role]: member } = await startTrio(t);
    const { router, put, watch, states } = apiOf(member, trio.clock);
    const watches = [watch({ ...GO, ...HAS_LEADER }), watch(GO), watch()];
    const release = hang(member);
    const inFlight = put(GO);
    await trio.clock.advance(100);
    const queued = [put(GO), put()];
    assert.deepEqual(await states(2 * ELECTION_MS, inFlight, ...queued), [
      'pending',
      tryElsewhere.message,
      'pending',
    ]);
    const reason = sickText('disk-stalled');
    assert.deepEqual(
      watches.map(({ status }) => status?.message),
      [reason, undefined, undefined],
    );
    assert.deepEqual(member.status().errors, [reason]);
    const keepAlive = new FakeStream(router, Lease.LeaseKeepAlive, GO);
    await trio.clock.advance(100);
    assert.equal(keepAlive.status, undefined, 'renewals need no disk');
    assert.equal((await checkHealth(member, { serializable: false, exclude: new Set() })).healthy, false);
    assert.deepEqual(await states(500, apiOf(other, trio.clock).put()), ['ok']);

    release();
    assert.deepEqual(await states(2 * ELECTION_MS, inFlight, ...queued), ['ok', tryElsewhere.message, 'ok']);
    assert.equal(member.fitness.sickness, undefined);
  });
}

for (const fault of ['partition', 'hung disk'] as const) {
  test(`after a ${fault}, logins and calls with a token that the member has not seen are sent elsewhere`, async (t) => {
    const { trio, leader, follower, hang } = await startTrio(t, { auth: { bcryptCost: 4 } });
    const [healthy, sick] = [apiOf(leader, trio.clock), apiOf(follower, trio.clock)];
    const root = { name: 'root', password: 'secret' };
    const finished = async <Call extends { state: string }>(call: Call): Promise<Call> => {
      while (call.state === 'pending') await sleep(1).then(() => healthy.states(1));
      assert.equal(call.state, 'ok');
      return call;
    };
    await finished(healthy.send(Auth.UserAdd, root));
    await finished(healthy.send(Auth.UserGrantRole, { user: 'root', role: 'root' }));
    await finished(healthy.send(Auth.AuthEnable, {}));
    await finished(healthy.send(Auth.Authenticate, root));
    await trio.clock.advance(200);

    const release = fault === 'hung disk' ? hang(follower) : undefined;
    if (fault === 'partition') trio.cutOff.add(follower.memberId);
    const { response } = await finished(healthy.send(Auth.Authenticate, root));
    const headers = { ...GO, token: response?.token ?? '' };
    const foreign = healthy.watch({ ...GO, token: `${'a'.repeat(16)}.0` });
    const calls = [sick.send(Auth.Authenticate, root, GO), sick.put(headers)];
    const streams = [sick.watch(headers), new FakeStream(sick.router, Lease.LeaseKeepAlive, headers)];
    const patient = sick.send(KV.Range, { key }, { token: headers.token });
    const refused = tryElsewhere.message;
    if (fault === 'partition') {
      assert.deepEqual(await sick.states(1.3 * ELECTION_MS, ...calls), [refused, 'pending']);
      assert.equal(streams[1]?.status?.message, refused, 'a short lease cannot wait any longer');
    }
    await trio.clock.advance(2.5 * ELECTION_MS);
    const late = new FakeStream(sick.router, Lease.LeaseKeepAlive, headers);
    late.write({ ID: 1n });
    const outcomes = await sick.states(200, ...calls, patient);
    release?.();
    assert.deepEqual(outcomes, [refused, refused, 'pending']);
    assert.deepEqual(
      [foreign.received, foreign.status?.message],
      [[], refused],
      'a token from a member without a quorum',
    );
    assert.deepEqual(
      [...streams, late].map(({ status }) => status?.code),
      [GrpcCode.Unavailable, GrpcCode.Unavailable, GrpcCode.Unavailable],
    );
  });
}

test('a member whose disk hangs during an election learns from its peers that they serve', async (t) => {
  const { trio, leader, follower, other, hang } = await startTrio(t);
  const { put, states } = apiOf(follower, trio.clock);
  // It cannot acknowledge the new leader's first append, so it is never told a later commit index.
  const release = hang(follower);
  const moved = leader.moveLeader(other.memberId);
  await trio.clock.advance(500);
  await moved;
  assert.deepEqual(await states(4 * ELECTION_MS, apiOf(other, trio.clock).put()), ['ok']);
  const outcome = await states(300, put(GO));
  release();
  assert.deepEqual(outcome, [tryElsewhere.message]);
});

test('when all disks are equally slow, no member blames its own', async (t) => {
  const { trio, leader, hang } = await startTrio(t);
  const releases = trio.members.map(hang);
  const { put, states } = apiOf(leader, trio.clock);
  const written = put(GO);
  await trio.clock.advance(2 * ELECTION_MS);
  assert.deepEqual(
    trio.members.flatMap(({ fitness }) => fitness.causes),
    [],
  );
  for (const release of releases) release();
  assert.deepEqual(await states(4 * ELECTION_MS, written), ['ok']);
});

test('a leader with a full disk hands over, and the others go on writing while it is out of space', async (t) => {
  const { trio, leader, follower } = await startTrio(t);
  const full = apiOf(leader, trio.clock);
  const { put, states } = apiOf(follower, trio.clock);
  await trio.clock.advance(20);
  trio.at(leader).space = space(0.5);
  assert.deepEqual(await states(500, full.put(GO)), [tryElsewhere.message], 'this write finds the disk full');
  assert.ok(!leader.isLeader());
  assert.deepEqual(await states(300, full.put(), full.put(GO), put()), [
    errors.noSpace.message,
    tryElsewhere.message,
    'ok',
  ]);
  const reads = Array.from({ length: refusalsBeforeServing + 1 }, () => full.send(KV.Range, { key }, GO));
  assert.equal((await states(100, ...reads)).at(-1), 'ok', 'a client with no other endpoint is served');
  trio.at(leader).space = space(0);
  await trio.clock.advance(100);
  trio.at(leader).write = () => assert.fail('nothing is written to a disk without space');
  assert.deepEqual(await states(300, put()), ['ok']);
  assert.equal(leader.revision(), follower.revision() - 1);

  trio.at(leader).write = () => {};
  trio.at(leader).space = space(8);
  await trio.clock.advance(500);
  assert.deepEqual(await states(300, full.put()), ['ok']);
});

async function startWithFullFollower(t: TestContext) {
  const { trio, leader, follower, other } = await startTrio(t);
  trio.at(other).space = space(0.9);
  await trio.clock.advance(2500);
  return { trio, leader, follower, ...apiOf(leader, trio.clock) };
}

test("puts are refused at once, and deletes still work, when the second follower's disk fills", async (t) => {
  const { trio, follower, put, send, states } = await startWithFullFollower(t);
  // Twice, at different moments between two polls.
  for (let round = 0; round < 2; round++) {
    trio.at(follower).space = space(0.9);
    await states(10);
    await states(20, put());
    assert.deepEqual(await states(50, put(), send(KV.DeleteRange, { key })), [errors.noSpace.message, 'ok']);
    trio.at(follower).space = space(8);
    await states(2500);
    assert.deepEqual(await states(50, put()), ['ok']);
  }
});

test("puts use a full follower's reserve while the other follower is down", async (t) => {
  const { trio, leader, follower, put, states } = await startWithFullFollower(t);
  trio.cutOff.add(follower.memberId);
  await states(100);
  trio.receivers.get(leader.memberId)?.peerGone(follower.memberId);
  assert.deepEqual(await states(50, put()), ['ok']);
});

async function startAlone(t: TestContext, disk: Interference = {}) {
  const clock = new TestClock();
  const place = new TestPlace({ clock, disk: interferingDisk(disk) });
  const member = await place.start();
  t.after(() => place.crash(member).then(() => place.remove()));
  await clock.advance(500);
  return { clock, place, member, ...apiOf(member, clock) };
}

test('a sole member with a full disk gives up its reserve, takes deletes, and recovers by itself', async (t) => {
  const disk: Interference = { space: space(8) };
  const { place, member, send, put, states } = await startAlone(t, disk);
  const hasReserve = (): boolean => existsSync(join(place.directory, 'member', 'reserve'));
  assert.deepEqual([await states(100, put()), hasReserve()], [['ok'], true]);
  disk.space = space(0.9);
  await states(100);
  const calls = [
    put(GO),
    send(KV.Range, { key }),
    send(KV.DeleteRange, { key }),
    send(KV.Compact, { revision: 2 }),
  ];
  assert.deepEqual(await states(100, ...calls), [errors.noSpace.message, 'ok', 'ok', 'ok']);
  assert.deepEqual(member.fitness.causes, ['disk-full']);
  await eventually('the reserve to be deleted', 60_000, async () => !hasReserve() || undefined);
  assert.equal(member.alarms().length, 0);
  disk.space = space(2);
  await states(100);
  assert.deepEqual(await states(100, put()), [errors.noSpace.message], 'the reserve would not fit yet');
  disk.space = space(8);
  await states(300);
  assert.deepEqual(await states(100, put()), ['ok']);
  await eventually('a new reserve', 60_000, () => states(100).then(() => hasReserve() || undefined));
  disk.space = { ...space(8), freeInodes: 1 };
  await states(100);
  assert.deepEqual(await states(100, put()), [errors.noSpace.message], 'no new segment could be created');
});

for (const first of ['a request', 'a tick']) {
  test(`after a long pause, a follower forwards no write over its dead connection (${first} comes first)`, async (t) => {
    const { trio, leader, follower } = await startTrio(t);
    const { put, states } = apiOf(follower, trio.clock);
    const revision = leader.revision();
    trio.cutOff.add(follower.memberId);
    trio.clock.skip(6000);
    if (first === 'a tick') await trio.clock.advance(0);
    const write = put();
    await trio.clock.turns(10);
    await trio.clock.advance(100);
    trio.cutOff.clear();
    assert.deepEqual(await states(ELECTION_MS, write), ['ok']);
    assert.equal(leader.revision(), revision + 1);
  });
}

test('a read index that was lost with a stream is requested again as soon as the leader has reconnected', async (t) => {
  const { trio, leader, follower } = await startTrio(t);
  const { send, states } = apiOf(follower, trio.clock);
  trio.cutOff.add(follower.memberId);
  const read = send(KV.Range, { key });
  await states(0);
  trio.cutOff.clear();
  trio.receivers.get(follower.memberId)?.peerReachable?.(leader.memberId);
  assert.deepEqual(await states(0, read), ['ok']);
});

test('a follower that only runs briefly between long pauses still forwards writes', async (t) => {
  const { trio, follower } = await startTrio(t);
  const { put } = apiOf(follower, trio.clock);
  for (let round = 0; round < 3; round++) {
    trio.clock.skip(4500);
    const write = put();
    await trio.clock.advance(0);
    await eventually('the write', 5000, async () => write.state === 'ok' || undefined);
  }
});

test('a long heartbeat interval is no pause', async (t) => {
  const { trio } = await startTrio(t, { heartbeatIntervalMs: 5000, electionTimeoutMs: 25_000 });
  await trio.clock.advance(100_000);
  const follower = trio.members.find((member) => !member.isLeader()) as Member;
  for (let ms = 0; ms < 10_000; ms += 500) {
    await trio.clock.advance(500);
    assert.equal(follower.fitness.holdsProposals, false);
  }
});

test('a lease that came due during a pause of the process can be renewed, and otherwise expires', async (t) => {
  const { clock, router, send, states, member } = await startAlone(t);
  await states(2000, ...[7n, 8n].map((ID) => send(Lease.LeaseGrant, { ID, TTL: 5 })));
  clock.skip(8000);
  await clock.advance(100);
  const stream = new FakeStream(router, Lease.LeaseKeepAlive);
  stream.write({ ID: 7n });
  assert.equal((await stream.take(1))[0]?.TTL, 5);
  await states(3000);
  assert.deepEqual(member.lease.leases(), [7n]);
});
