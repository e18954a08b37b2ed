import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { type DiskCallback, DiskError, errors, systemClock } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { ConfChange, WalMetadata } from '@quorate/proto';
import { ConfChangeType, type Entry, EntryType } from '@quorate/raft';
import { type BackendOptions, foundCluster, type MemoryBackend, Wal } from '@quorate/storage';
import type { PutResult } from '../contracts/member-api.ts';
import { dataPaths } from '../datadir/data-dir.ts';
import { encodeMember } from '../state/membership/cluster-member.ts';
import { parseInitialCluster } from '../state/membership/urls.ts';
import type { Member } from './member.ts';
import { noPeers } from './testing/bare-member.ts';
import { putOp, rangeOf, readBarrier, request, TestPlace, whenReady } from './testing/fixtures.ts';
import { type Interference, interferingDisk } from './testing/interfering-disk.ts';
import { TestClock } from './testing/test-clock.ts';
import { ELECTION_MS, Trio } from './testing/trio.ts';

const keepAlive = setInterval(() => {}, 1000);
after(() => clearInterval(keepAlive));

const full = (): never => {
  throw new DiskError('ENOSPC', 'write', 'wal', { detail: 'no space left on device' });
};
const ioError = (): DiskError => new DiskError('EIO', 'fdatasync', 'wal', { detail: 'input/output error' });
const broken = (): never => {
  throw ioError();
};

async function restarted(place: TestPlace, member: Member): Promise<Member> {
  await place.crash(member);
  const again = new TestPlace({ directory: place.directory });
  again.backend = place.backend;
  const next = await again.start();
  await whenReady(next);
  return next;
}

for (const [name, fault] of [
  ['write', { write: full }],
  ['sync', { sync: broken, syncAsync: (done: DiskCallback) => setImmediate(() => done(ioError())) }],
] as const) {
  test(`a failed WAL ${name} acknowledges nothing and stops the member with a reason`, async () => {
    const interference: Interference = {};
    const place = new TestPlace({ disk: interferingDisk(interference) });
    const member = await place.start();
    await whenReady(member);
    await request(member, putOp('before', '1'));
    let stopped = 0;
    member.onStopping(() => stopped++);
    Object.assign(interference, fault);
    const outcomes = await Promise.allSettled([
      request(member, putOp('lost', '1')),
      request(member, putOp('lost', '2')),
    ]);
    for (const outcome of outcomes) {
      assert.equal(outcome.status, 'rejected');
      assert.equal((outcome as PromiseRejectedResult).reason, errors.stopped);
    }
    assert.equal(place.fatals.length, 1);
    assert.match(place.fatals[0]?.message ?? '', /write-ahead log: write failed/);
    assert.equal(stopped, 1);
    assert.equal(member.isStopping(), true);
    await assert.rejects(request(member, putOp('later', '1')), (error) => error === errors.stopped);
    await assert.rejects(readBarrier(member), (error) => error === errors.stopped);
    const next = await restarted(place, member);
    assert.equal(next.range(rangeOf('before')).count, 1);
    assert.equal(next.range(rangeOf('later')).count, 0);
    await next.stop();
    place.remove();
  });
}

test('a failed backend commit stops the member, and the WAL restores everything', async () => {
  const place = new TestPlace();
  const member = await place.start();
  await whenReady(member);
  await request(member, putOp('a', '1'));
  await place.backend?.forceCommit();
  place.backend?.failNextCommit(new Error('MDB_MAP_FULL'));
  await request(member, putOp('a', '2'));
  await place.backend?.forceCommit().catch(() => {});
  while (place.fatals.length === 0) await sleep(5);
  assert.match(place.fatals[0]?.message ?? '', /MDB_MAP_FULL/);
  await assert.rejects(request(member, putOp('a', '3')), (error) => error === errors.stopped);
  const next = await restarted(place, member);
  assert.equal(next.revision(), 3);
  await next.stop();
  place.remove();
});

test('an entry that fails a start does not count as applied at the next start', async () => {
  const place = new TestPlace();
  const member = await place.start({ backendBatchIntervalMs: 1_000_000 });
  await whenReady(member);
  await request(member, putOp('a', '1'));
  // This write saves the commit index of the first, so the start applies that one.
  await request(member, putOp('b', '1'));
  await place.crash(member);
  const again = new TestPlace({ directory: place.directory });
  again.backend = place.backend;
  const failing = (options: BackendOptions): MemoryBackend => {
    const backend = again.backend?.crash(options) ?? assert.fail('there is a backend');
    again.backend = backend;
    backend.appendRevision = () => {
      throw new RangeError('out of memory');
    };
    return backend;
  };
  let isConnected = true;
  const stop = async (): Promise<void> => {
    isConnected = false;
  };
  await assert.rejects(
    again.start({
      clock: new TestClock(), // no pause before the entry
      openBackend: (_path, options) => failing(options),
      createTransport: () => ({ ...noPeers, stop }),
    }),
    RangeError,
  );
  assert.equal(isConnected, false);
  const next = await again.start();
  await whenReady(next);
  assert.equal(next.range(rangeOf('a')).count, 1);
  await next.stop();
  place.remove();
});

test('a founder whose first write was torn founds its cluster again', async () => {
  const place = new TestPlace();
  const { walDir } = dataPaths(place.directory, '');
  const initial = parseInitialCluster('default=http://localhost:2380');
  const founded = foundCluster(initial, 'etcd-cluster', 'default');
  const metadata = WalMetadata.create({ nodeID: founded.local.id, clusterID: founded.clusterId });
  const wal = Wal.create(nodeDisk, walDir, WalMetadata.encode(metadata), { clock: systemClock });
  // The first entry got to the disk; the term and the vote behind it did not.
  wal.save(undefined, [{ type: 0, term: 1, index: 1, data: Buffer.alloc(0) }]);
  wal.close();
  const member = await place.start();
  await whenReady(member);
  await request(member, putOp('a', '1'));
  const next = await restarted(place, member);
  assert.equal(next.range(rangeOf('a')).count, 1);
  await next.stop();
  place.remove();
});

test('of two membership changes in a log whose last write was torn the first one is in force', async () => {
  const place = new TestPlace();
  const initialCluster = 'default=http://localhost:2380,b=http://b:2380,c=http://c:2380,d=http://d:2380';
  const { clusterId, local, members } = foundCluster(
    parseInitialCluster(initialCluster),
    'etcd-cluster',
    'default',
  );
  const metadata = WalMetadata.create({ nodeID: local.id, clusterID: clusterId });
  const { walDir } = dataPaths(place.directory, '');
  const wal = Wal.create(nodeDisk, walDir, WalMetadata.encode(metadata), { clock: systemClock });
  const log = (type: number, nodeID: bigint, index: number, context = ''): Entry => {
    const data = ConfChange.encode(ConfChange.create({ type, nodeID, context: Buffer.from(context) }));
    return { type: EntryType.EntryConfChange, term: 1, index, data };
  };
  const { ConfChangeAddNode, ConfChangeRemoveNode } = ConfChangeType;
  const founders = members.map((one, at) => log(ConfChangeAddNode, one.id, 1 + at, encodeMember(one)));
  wal.save({ term: 1, vote: 0n, commit: 4 }, founders);
  const [first, second] = members.filter(({ id }) => id !== local.id).map(({ id }) => id) as [bigint, bigint];
  // With the second one the leader said that the first one was committed.
  wal.save(undefined, [log(ConfChangeRemoveNode, first, 5), log(ConfChangeRemoveNode, second, 6)]);
  wal.close();
  const member = await place.start({ initialCluster, createTransport: () => noPeers });
  assert.equal(member.committedIndex(), 5);
  const left = member.membership.members().map(({ id }) => id);
  assert.deepEqual([left.includes(first), left.includes(second)], [false, true]);
  await place.crash(member);
  place.remove();
});

test('a member that joins may be stopped before it has applied that it was added', async () => {
  const place = new TestPlace();
  const { clusterId, members } = foundCluster(
    parseInitialCluster('other=http://other:2380'),
    'etcd-cluster',
    'other',
  );
  const [founder] = members;
  assert.ok(founder !== undefined);
  const metadata = WalMetadata.encode(WalMetadata.create({ nodeID: 77n, clusterID: clusterId }));
  const { walDir } = dataPaths(place.directory, '');
  const wal = Wal.create(nodeDisk, walDir, metadata, { clock: systemClock });
  const context = Buffer.from(encodeMember(founder));
  const type = ConfChangeType.ConfChangeAddNode;
  const data = ConfChange.encode(ConfChange.create({ type, nodeID: founder.id, context }));
  wal.save({ term: 1, vote: 0n, commit: 1 }, [{ type: EntryType.EntryConfChange, term: 1, index: 1, data }]);
  wal.close();
  const member = await place.start({ createTransport: () => noPeers });
  assert.equal(member.appliedIndex(), 1);
  await member.stop();
  const again = new TestPlace({ directory: place.directory });
  again.backend = place.backend;
  const next = await again.start({ createTransport: () => noPeers });
  assert.deepEqual(
    next.membership.members().map(({ id }) => id),
    [founder.id],
  );
  await next.stop();
  place.remove();
});

test('syncs are asynchronous, requests accumulate meanwhile, and reads do not wait', async () => {
  const clock = new TestClock();
  const interference: Interference = {
    sync: () => clock.skip(50),
    syncAsync: (done) => setImmediate(() => done(undefined)),
  };
  const place = new TestPlace({ clock, disk: interferingDisk(interference) });
  const member = await place.start();
  await clock.advance(200);
  await request(member, putOp('a', '0'));
  // What the member writes for itself when it starts is on the disk.
  await clock.turns(20);
  let end: DiskCallback | undefined;
  let syncs = 0;
  interference.syncAsync = (done) => {
    syncs++;
    end = done;
  };
  const revisions: number[] = [];
  const put = (value: string): Promise<void> =>
    request<PutResult>(member, putOp('a', value)).then((result) => {
      revisions.push(result.revision);
    });
  const first = put('1');
  await clock.turns(3);
  const rest = Promise.all([put('2'), put('3'), put('4')]);
  await clock.turns(3);
  assert.equal(syncs, 1, 'requests gather while a sync is under way');
  assert.deepEqual(revisions, [], 'nothing is acknowledged before its sync');
  await readBarrier(member);
  assert.equal(member.revision(), 2);
  end?.(undefined);
  await first;
  await clock.turns(3);
  assert.deepEqual(revisions, [3]);
  assert.equal(syncs, 2, 'what gathered goes with one sync');
  end?.(undefined);
  await rest;
  assert.deepEqual(revisions, [3, 4, 5, 6]);
  // The disk never responds again, so requests time out.
  const hung = request(member, putOp('a', '5'));
  const queued = request(member, putOp('a', '6'));
  const settled = Promise.allSettled([hung, queued]);
  await clock.advance(8000);
  for (const outcome of await settled) {
    assert.equal((outcome as PromiseRejectedResult).reason, errors.timeout);
  }
  end?.(ioError());
  await clock.turns(3);
  assert.equal(place.fatals.length, 1);
  await place.crash(member);
  place.remove();
});

/** A disk whose syncs all take so long. */
function slowSyncs(clock: TestClock, durationMs: number): Interference {
  return {
    sync: () => clock.skip(durationMs),
    syncAsync: (done) => clock.setTimer(durationMs, () => done(undefined)),
  };
}

for (const [what, syncMs] of [
  ['a heartbeat', 150],
  ['two elections', 2.2 * ELECTION_MS],
] as const) {
  test(`a lone member leads on a disk whose syncs outlast ${what}`, async () => {
    const clock = new TestClock();
    const place = new TestPlace({ clock, disk: interferingDisk(slowSyncs(clock, syncMs)) });
    for (const start of ['first', 'second']) {
      const member = await place.start();
      await clock.advance(10 * syncMs);
      assert.ok(member.isLeader(), `after the ${start} start`);
      await place.crash(member);
    }
    place.remove();
  });
}

test('when the leader is gone, one of the others leads soon, on slow disks as well', async () => {
  const trio = new Trio();
  await trio.start();
  const [gone] = trio.leaders() as [Member];
  const others = trio.members.filter((member) => member !== gone);
  const puts: Promise<unknown>[] = [];
  for (const member of others) {
    Object.assign(trio.at(member), slowSyncs(trio.clock, 150));
    puts.push(request(gone, putOp('a', '1')));
    await trio.clock.turns(20);
  }
  await trio.clock.advance(500);
  await Promise.all(puts);
  trio.cutOff.add(gone.memberId);
  for (const { memberId } of others) trio.receivers.get(memberId)?.peerGone(gone.memberId);
  await trio.clock.advance(0.9 * ELECTION_MS);
  assert.ok(others.some((member) => member.isLeader()));
  await trio.stop();
});

test('after all members restart, they elect a leader without waiting for the election timeout', async () => {
  const trio = new Trio();
  await trio.start();
  for (const member of [...trio.members]) await trio.restart(member);
  const ids = trio.members.map(({ memberId }) => memberId);
  for (const id of ids)
    for (const other of ids) if (other !== id) trio.receivers.get(id)?.peerReachable(other);
  await trio.clock.advance(0.9 * ELECTION_MS);
  const [leader] = trio.leaders();
  assert.ok(leader !== undefined);
  await trio.stop();
});

test('writes wait for a leader and time out without one', async () => {
  const clock = new TestClock();
  const place = new TestPlace({ clock });
  // Two members, the other one never comes up: no quorum, no leader.
  const member = await place.start({
    initialCluster: 'default=http://localhost:2380,other=http://localhost:12380',
    createTransport: () => noPeers,
  });
  assert.equal(member.membership.members().length, 2);
  const outcomes = Promise.allSettled([
    request(member, putOp('a', '1')),
    readBarrier(member),
    new Promise<void>((resolve, reject) => {
      member.lease.keepAlive(5n, { cancelled: false, renewed: () => resolve(), failed: reject });
    }),
  ]);
  await clock.advance(8000);
  for (const outcome of await outcomes) {
    assert.equal((outcome as PromiseRejectedResult).reason, errors.timeout);
  }
  assert.equal(member.leaderId(), 0n);
  assert.deepEqual(member.status().errors, ['etcdserver: no leader']);
  const stopping = member.stop();
  await clock.advance(1000);
  await stopping;
  place.remove();
});

test("after a restart the WAL's commit index covers what the store had applied, so that a snapshot there is valid", async () => {
  const trio = new Trio();
  await trio.start();
  const [leader] = trio.leaders() as [Member];
  const follower = trio.members.find((member) => member !== leader) as Member;
  const put = request(leader, putOp('a', '1'));
  await trio.clock.turns(30);
  await put;
  const applied = follower.appliedIndex();
  assert.equal(applied, leader.appliedIndex());
  // The store is ahead of the log's commit index, which waits for the next batch.
  await follower.backend.forceCommit();
  const { directory } = await trio.restart(follower);
  const { walDir } = dataPaths(directory, undefined);
  assert.ok(Wal.read(nodeDisk, walDir, { index: 0, term: 0 }).hardState.commit >= applied);
  await trio.stop();
});

test('--force-new-cluster takes effect at the next start', async () => {
  const trio = new Trio();
  await trio.start();
  const [member] = trio.members as [Member];
  for (const other of trio.members) if (other !== member) trio.cutOff.add(other.memberId);
  const { member: alone } = await trio.restart(member, { forceNewCluster: true });
  for (let round = 0; round < 100 && !alone.isLeader(); round++) await trio.clock.advance(100);
  assert.equal(alone.isLeader(), true);
  await request(alone, putOp('a', '1'));
  await trio.stop();
});
