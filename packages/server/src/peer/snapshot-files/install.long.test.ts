import assert from 'node:assert/strict';
import { cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { Readable } from 'node:stream';
import { after, test } from 'node:test';
import { systemClock } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { ConfState, RaftMessage } from '@quorate/proto';
import { MessageType } from '@quorate/raft';
import { Snapshotter, Wal } from '@quorate/storage';
import type { HttpRequest } from '@quorate/wire';
import { silentLogger } from '../../contracts/logger.ts';
import { dataPaths } from '../../datadir/data-dir.ts';
import { encodeSnapshotHead } from '../snapshot-transfer/body.ts';
import { SnapshotReceiveCounters } from '../snapshot-transfer/receive-counters.ts';
import { SnapshotReceiver } from '../snapshot-transfer/receiver.ts';
import {
  dropStaged,
  hasUnfinishedInstall,
  type InstallStep,
  recoverStore,
  stageSnapshot,
  switchStore,
} from './install.ts';
import { prepareStore } from './prepare.ts';
import { describeStore, makeFile, makeStore, scratch } from './testing/fixtures.ts';

const directory = scratch();
after(() => directory.dispose());

class Crash extends Error {}

const OLD = { index: 500, revisions: 40, value: 'old' };
const NEW = { index: 900, revisions: 600, value: 'new' };

/** A member's snap directory with an old store, and a file that came for it. */
async function scene(name: string): Promise<{ snap: string; store: string; file: string }> {
  const snap = directory.path(name);
  mkdirSync(snap);
  const [store, file] = [`${snap}/db.lmdb`, `${snap}/0000000000000384.snap.db`];
  await makeStore(store, OLD.index, OLD.revisions, OLD.value);
  makeFile(file, NEW.index, NEW.revisions, NEW.value);
  return { snap, store, file };
}

const SNAPSHOT = {
  data: Buffer.from('{}'),
  metadata: { confState: ConfState.create({ voters: [1n, 2n] }), index: NEW.index, term: 7 },
};

const pathsOf = (dataDir: string) => dataPaths(dataDir, `${dataDir}/member/wal`);

/** A data directory with a WAL and an old store. */
async function follower(name: string): Promise<string> {
  const dataDir = directory.path(name);
  const { snapDir, walDir, backendDir } = pathsOf(dataDir);
  mkdirSync(snapDir, { recursive: true });
  Wal.create(nodeDisk, walDir, Buffer.from('m'), { clock: systemClock, segmentBytes: 65_536 }).close();
  await makeStore(backendDir, OLD.index, OLD.revisions, OLD.value);
  return dataDir;
}

/** Passes the leader's request to the peer port's receiver, which saves and stages the store. */
async function receive(dataDir: string, step: (step: InstallStep) => void): Promise<void> {
  const { snapDir, backendDir } = pathsOf(dataDir);
  const file = `${dataDir}.sent`;
  makeFile(file, NEW.index, NEW.revisions, NEW.value);
  const head = encodeSnapshotHead(RaftMessage.create({ type: MessageType.MsgSnap, snapshot: SNAPSHOT }));
  const request = Object.assign(Readable.from([Buffer.from(head), readFileSync(file)]), { headers: {} });
  await new SnapshotReceiver({
    directory: snapDir,
    logger: silentLogger,
    counters: new SnapshotReceiveCounters(),
    isOpen: () => true,
    stage: async (path) =>
      void (await stageSnapshot(path, backendDir, { atLeast: { index: NEW.index, term: 7 }, step })),
    openPages: () => assert.fail('the request has a bbolt file'),
    unstage: () => dropStaged(backendDir),
  }).receive(request as unknown as HttpRequest);
}

type RecordStep = 'snap-file' | 'wal-record' | 'commit-index';

/** The writes of a member whose Raft has accepted the snapshot, in its order. */
function record(dataDir: string, step: (step: RecordStep) => void): void {
  const { snapDir, walDir } = pathsOf(dataDir);
  const wal = Wal.open(nodeDisk, walDir, { index: 0, term: 0 }, { clock: systemClock, segmentBytes: 65_536 });
  try {
    wal.readAll();
    new Snapshotter(nodeDisk, snapDir).save(SNAPSHOT);
    step('snap-file');
    wal.saveSnapshot(SNAPSHOT.metadata);
    step('wal-record');
    wal.save({ term: 7, vote: 0n, commit: NEW.index }, []);
    step('commit-index');
  } finally {
    wal.close();
  }
}

/** What every start does to the store, including the in-process restart that installs a snapshot. */
function start(dataDir: string, step: (step: InstallStep) => void = () => {}): Promise<void> {
  return prepareStore({ dataDir, disk: nodeDisk, logger: silentLogger, step });
}

async function install(dataDir: string, step: (step: InstallStep | RecordStep) => void): Promise<void> {
  await receive(dataDir, step);
  record(dataDir, step);
  await start(dataDir, step);
}

function crashAfter(at: string): (step: string) => void {
  return (step) => {
    if (step === at) throw new Crash();
  };
}

/** `prepareStore` wraps what it catches. */
const isCrash = (error: Error): boolean => error instanceof Crash || error.cause instanceof Crash;

/** Asserts that the store is the expected one, and that only `.snap` files are left next to it. */
async function assertSettled(dataDir: string, expected: typeof OLD): Promise<void> {
  const { snapDir, backendDir } = pathsOf(dataDir);
  assert.deepEqual(await describeStore(backendDir), expected);
  assert.deepEqual(
    readdirSync(snapDir).filter((name) => !name.endsWith('.snap')),
    ['db.lmdb'],
  );
}

const BEFORE_COMMIT = ['built', 'ready', 'snap-file', 'wal-record'];
const STEPS = [...BEFORE_COMMIT, 'commit-index', 'moved-away', 'switched', 'removed-old'];

test('a received snapshot replaces the store at the next start', async () => {
  const dataDir = await follower('plain');
  const steps: string[] = [];
  await install(dataDir, (step) => steps.push(step));
  assert.deepEqual(steps, STEPS);
  await assertSettled(dataDir, NEW);
});

for (const at of STEPS) {
  test(`a crash after "${at}" leaves the store that the WAL names`, async () => {
    const dataDir = await follower(`crash-${at}`);
    await assert.rejects(install(dataDir, crashAfter(at)), isCrash);
    // Recovery can crash too.
    for (const again of ['moved-away', 'switched', 'removed-old']) {
      const copy = `${dataDir}-${again}`;
      cpSync(dataDir, copy, { recursive: true });
      await start(copy, crashAfter(again)).catch((error: Error) => assert.ok(isCrash(error), error));
      await start(copy);
      await assertSettled(copy, BEFORE_COMMIT.includes(at) ? OLD : NEW);
    }
  });
}

test('a crash between the record in the log and the exchange is made good, from the staged store or from the file', async () => {
  for (const staged of [true, false]) {
    const { store, file } = await scene(`recorded-${staged}`);
    if (staged) await stageSnapshot(file, store);
    await recoverStore(store, { index: 900, term: 1 }, silentLogger);
    assert.deepEqual(await describeStore(store), NEW);
  }
});

test('of two snapshots that came, the one that the log names is taken', async () => {
  const { store, file, snap } = await scene('two');
  await stageSnapshot(file, store, { atLeast: { index: 900, term: 1 } });
  const later = `${snap}/0000000000000385.snap.db`;
  makeFile(later, 901, 601, 'lat');
  await stageSnapshot(later, store, { atLeast: { index: 901, term: 1 } });
  await recoverStore(store, { index: 900, term: 1 }, silentLogger);
  assert.deepEqual(await describeStore(store), NEW);
  assert.deepEqual(readdirSync(snap), ['db.lmdb']);
});

test('a store further on than the snapshot it came with is refused', async () => {
  const { store, file, snap } = await scene('ahead');
  await assert.rejects(stageSnapshot(file, store, { atLeast: { index: 899, term: 1 } }), {
    message: 'the store is at index 900, but its snapshot is at index 899',
  });
  assert.deepEqual(readdirSync(snap).sort(), ['0000000000000384.snap.db', 'db.lmdb']);
});

test('a snapshot that the log does not name is dropped', async () => {
  const { store, file, snap } = await scene('unrecorded');
  await stageSnapshot(file, store);
  await recoverStore(store, { index: 300, term: 1 }, silentLogger);
  assert.deepEqual(await describeStore(store), OLD);
  assert.deepEqual(readdirSync(snap), ['db.lmdb']);
});

test('files that a process was killed over while they came are removed', async () => {
  const { store, file, snap } = await scene('killed');
  renameSync(file, `${snap}/tmp.4711.0.snap.db`);
  assert.equal(hasUnfinishedInstall(store), true);
  await recoverStore(store, { index: 300, term: 1 }, silentLogger);
  assert.deepEqual(readdirSync(snap), ['db.lmdb']);
});

test('a damaged file is refused before anything has changed', async () => {
  const { store, file, snap } = await scene('damaged');
  for (const [bytes, reason] of [
    [Buffer.alloc(100_000), /bbolt: no valid meta page/],
    [Buffer.from('short'), /bbolt: no valid meta page: .*too short/],
  ] as const) {
    writeFileSync(file, bytes);
    await assert.rejects(stageSnapshot(file, store), reason);
  }
  assert.deepEqual(await describeStore(store), OLD);
  assert.deepEqual(readdirSync(snap).sort(), ['0000000000000384.snap.db', 'db.lmdb']);
  await assert.rejects(recoverStore(store, { index: 900, term: 1 }, silentLogger), {
    name: 'FatalError',
    message: /^cannot install the snapshot .*384\.snap\.db: bbolt/,
  });
});

test('there need not be an old store', async () => {
  const { store, file } = await scene('fresh');
  const fresh = directory.path('fresh/other.lmdb');
  await stageSnapshot(file, fresh);
  switchStore(fresh);
  assert.deepEqual(await describeStore(fresh), NEW);
  assert.ok(existsSync(store));
});
