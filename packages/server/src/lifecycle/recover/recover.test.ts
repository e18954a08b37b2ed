import assert from 'node:assert/strict';
import { readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type Disk, emptyBytes, seededRandom, systemClock } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { AlarmAction, AlarmMember, AlarmType, Entry, InternalRaftRequest } from '@quorate/proto';
import {
  type Backend,
  foundingEntries,
  type History,
  historyHash,
  MemoryBackend,
  readMemberLog,
  writeConsistentIndex,
} from '@quorate/storage';
import { silentLogger } from '../../contracts/logger.ts';
import { dataPaths } from '../../datadir/data-dir.ts';
import { readRecord, updateRecord } from '../../datadir/record.ts';
import { noPeers } from '../../member/testing/bare-member.ts';
import { putOp, rangeOf, request, TestPlace, whenReady } from '../../member/testing/fixtures.ts';
import { memberOf, peerUrlsOf, testProcess } from '../testing/fixtures.ts';
import { recoverMember } from './recover.ts';
import { chooseSurvivor, type Survivor, surveyMember } from './survey.ts';
import { survivorPosition } from './survivor-position.ts';

const SETTINGS = { createTransport: () => noPeers, walSegmentBytes: 2 ** 16 };

/** A member that added a voter which never came, so its last write is not committed. */
async function withoutQuorum(t: TestContext): Promise<TestPlace> {
  const place = new TestPlace();
  t.after(() => place.remove());
  const member = await place.start(SETTINGS);
  await whenReady(member);
  await request(member, putOp('committed', '1'));
  const added = { peerURLs: ['http://lost:2380'], isLearner: false };
  await request(member, { kind: 'memberAdd', request: added, raw: undefined, requester: undefined });
  request(member, putOp('uncommitted', '1')).catch(() => {});
  while (surveyMember(nodeDisk, place.directory).lastIndex <= member.committedIndex())
    await new Promise(setImmediate);
  await place.crash(member);
  return place;
}

function recover(place: TestPlace, disk: Disk = nodeDisk) {
  return recoverMember({
    ...SETTINGS,
    disk,
    clock: systemClock,
    random: seededRandom(1),
    logger: silentLogger,
    dataDir: place.directory,
    bumpRevision: 1000,
    openBackend: (_path, options) => {
      place.backend = place.backend!.crash(options);
      return place.backend;
    },
  });
}

/** Fails every change of a name from the given one on, as if the process had been killed there. */
function killedAt(step: number): Disk {
  let steps = 0;
  return new Proxy(nodeDisk, {
    get: (disk, name: keyof Disk) => {
      const method = disk[name];
      if (typeof method !== 'function') return method;
      return (...args: unknown[]) => {
        if (['rename', 'remove', 'removeTree'].includes(name) && ++steps >= step) throw new Error('killed');
        return Reflect.apply(method, disk, args);
      };
    },
  });
}

test('a recovery keeps every entry, bumps the revision once, and can be repeated after a crash at any step', async (t) => {
  // A member's timers do not keep the process alive.
  const keepAlive = setInterval(() => {}, 60_000);
  t.after(() => clearInterval(keepAlive));
  for (let step = 1, isWhole = false; !isWhole; step++) {
    const place = await withoutQuorum(t);
    const before = surveyMember(nodeDisk, place.directory);
    isWhole = await recover(place, killedAt(step)).then(
      () => true,
      () => false,
    );
    assert.ok(step < 50 && (!isWhole || step > 8), `step ${step}`);
    if (readRecord(nodeDisk, dataPaths(place.directory, undefined)).recovering !== undefined) {
      await assert.rejects(place.start(SETTINGS), /run "etcdutl recover" on it again/);
    }
    if (!isWhole) assert.equal((await recover(place))?.revision, 1003, `step ${step}`);
    const copies = readdirSync(place.directory).filter((name) => name !== 'member');
    assert.equal(await recover(place), undefined);
    assert.equal(readdirSync(place.directory).length, copies.length + 1);
    const dataDir = join(place.directory, 'before-recover-1');
    assert.deepEqual(surveyMember(nodeDisk, dataDir), { ...before, dataDir });

    const { last, peers, contents, hasStarted } = survivorPosition(
      nodeDisk,
      dataPaths(place.directory, undefined),
    )!;
    assert.deepEqual(
      [last.index, peers.length, contents?.split(' ')[0], hasStarted],
      [before.lastIndex, 2, '1003', false],
    );

    const member = await place.start(SETTINGS);
    await whenReady(member);
    assert.deepEqual([member.revision(), member.kv.compactRevision], [1003, 1003]);
    for (const key of ['committed', 'uncommitted']) assert.ok(member.kv.has(rangeOf(key).key), key);
    assert.equal(member.membership.members().length, 1);
    assert.deepEqual(member.agreement.history()?.ancestors, [before.history?.id]);
    await member.stop();
  }
});

test('the copy keeps the record, so that an undo does not lift a refusal', async (t) => {
  const keepAlive = setInterval(() => {}, 60_000);
  t.after(() => clearInterval(keepAlive));
  const place = await withoutQuorum(t);
  const paths = dataPaths(place.directory, undefined);
  updateRecord(nodeDisk, paths, { catchUp: 1, refusal: { reason: 'superseded', message: '' } });
  const kept = readRecord(nodeDisk, paths);
  writeFileSync(join(paths.memberDir, 'reserve'), '1\n');
  const memberDir = join((await recover(place))!.copy, 'member');
  assert.deepEqual(readdirSync(memberDir).sort(), ['history', 'record', 'refill.json', 'wal']);
  assert.deepEqual(readRecord(nodeDisk, { memberDir }), kept);
});

test('a survivor whose last WAL record was torn by a power failure is recovered without it', async (t) => {
  const keepAlive = setInterval(() => {}, 60_000);
  t.after(() => clearInterval(keepAlive));
  const place = await withoutQuorum(t);
  const { lastIndex } = surveyMember(nodeDisk, place.directory);
  const walDir = join(place.directory, 'member', 'wal');
  const segment = join(walDir, readdirSync(walDir).find((name) => name.endsWith('.wal')) as string);
  truncateSync(segment, readFileSync(segment).indexOf('uncommitted'));
  assert.equal(surveyMember(nodeDisk, place.directory).lastIndex, lastIndex - 1);
  assert.equal((await recover(place))?.revision, 1002);
});

test('the survivor with the newest history and then the most up-to-date log is chosen', () => {
  const history = (id: string, ...ancestors: string[]): History => ({
    kind: 'founded',
    origin: historyHash(''),
    id: historyHash(id),
    ancestors: ancestors.map((one) => historyHash(one)),
    beganMs: 0,
  });
  const survivor = (dataDir: string, more: Partial<Survivor>): Survivor => ({
    ...{ dataDir, memberId: 1n, clusterId: 9n, history: history('first'), lastIndex: 10, lastTerm: 2 },
    ...{ committedIndex: 0, others: [2n], standing: 'voter', isRecovering: false, ...more },
  });
  const versus = (more: Partial<Survivor>) =>
    chooseSurvivor([survivor('a', {}), survivor('b', more)]).dataDir;
  assert.equal(versus({ lastIndex: 11 }), 'b');
  assert.equal(versus({ lastIndex: 9 }), 'a');
  assert.equal(versus({ lastIndex: 9, lastTerm: 3, standing: 'learner' }), 'b');
  assert.equal(versus({ lastIndex: 9, isRecovering: true }), 'b');
  assert.throws(() => chooseSurvivor([survivor('a', { standing: 'joining' })]), /cannot be recovered/);
  assert.equal(versus({ lastIndex: 11, lastTerm: 1 }), 'a');
  assert.equal(versus({ lastIndex: 11, standing: 'removed' }), 'a');
  assert.equal(versus({ lastIndex: 3, history: history('second', 'first') }), 'b');
  assert.throws(() => versus({ history: history('other') }), /unrelated histories/);
  assert.throws(() => versus({ clusterId: 8n, history: undefined }), /unrelated histories/);
});

test("a recovery records the last write, drops the others' alarms and a refusal, and refuses a log that has lost entries", async (t) => {
  const own = testProcess(t);
  const { disk, paths, clock } = own;
  const alarms = [1n, 2n].map((memberID) =>
    InternalRaftRequest.encode(
      InternalRaftRequest.create({
        alarm: { action: AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberID },
      }),
    ),
  );
  own.writeWal(1n, [
    ...foundingEntries([memberOf(1), memberOf(2)]),
    ...[...alarms, emptyBytes].map((data, at) => Entry.create({ index: 3 + at, term: 2, data })),
  ]);
  updateRecord(disk, paths, { refusal: { reason: 'superseded', message: '' } });
  async function recoverAt(applied: number, bumpRevision: number): Promise<Backend> {
    const backend = new MemoryBackend({ clock, onError: assert.ifError });
    const closes = t.mock.method(backend, 'close');
    writeConsistentIndex(backend, applied, 0);
    await recoverMember({ ...own, dataDir: paths.dataDir, bumpRevision, openBackend: () => backend }).finally(
      () => assert.equal(closes.mock.callCount(), 1),
    );
    return backend.crash();
  }
  await assert.rejects(recoverAt(6, 0), /the log has lost entries/);
  await assert.rejects(recoverAt(0, Number.MAX_SAFE_INTEGER), /too large/);
  const backend = await recoverAt(0, 0);
  const { last, lastWrite, peers } = survivorPosition(disk, paths)!;
  assert.deepEqual(peers, [1, 2].flatMap(peerUrlsOf), 'only the WAL had them');
  assert.deepEqual(
    [
      last.index,
      lastWrite.index,
      backend.range('key', emptyBytes, undefined, 0),
      readRecord(disk, paths).recovering,
    ],
    [5, 4, [], undefined],
  );
  assert.deepEqual(
    backend.range('alarm', emptyBytes, undefined, 0).map(({ key }) => AlarmMember.decode(key).memberID),
    [1n],
  );
  assert.deepEqual(
    [readMemberLog(disk, paths.walDir, paths.snapDir).snapshot?.metadata.index, disk.list(paths.dataDir)],
    [6, ['before-recover-1', 'before-recover-2', 'member']],
  );
});
