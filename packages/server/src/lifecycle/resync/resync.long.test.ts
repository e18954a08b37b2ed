// Resyncs, with a crash after every step.

import assert from 'node:assert/strict';
import { existsSync, mkdirSync, renameSync, truncateSync } from 'node:fs';
import { afterEach, beforeEach, test } from 'node:test';
import { DiskError, FatalError, seededRandom, systemClock } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { ConfState, Entry, RaftMessage, WalMetadata } from '@quorate/proto';
import { type Message, MessageType } from '@quorate/raft';
import {
  foundingEntries,
  LmdbBackend,
  openMvccStore,
  Snapshotter,
  storeFilePath,
  Wal,
} from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import { silentLogger } from '../../contracts/logger.ts';
import { dataPaths } from '../../datadir/data-dir.ts';
import { readLog } from '../../datadir/read-log.ts';
import { readRecord, updateRecord } from '../../datadir/record.ts';
import type { ResyncOrder } from '../../datadir/record-fields.ts';
import { interferingDisk } from '../../member/testing/interfering-disk.ts';
import type { HashAnswer } from '../../peer/requests/hash.ts';
import { buildStore } from '../../peer/snapshot-files/build.ts';
import { prepareStore } from '../../peer/snapshot-files/index.ts';
import { CORRUPT_SUFFIX, stagedPath, storedPosition } from '../../peer/snapshot-files/install.ts';
import { describeStore, makeFile, makeStore, scratch } from '../../peer/snapshot-files/testing/fixtures.ts';
import { memberOf, testProcess } from '../testing/fixtures.ts';
import { type ReadyStoreOptions, readyStore } from './ready-store.ts';
import { type ResyncOptions, type ResyncStep, resyncIfOrdered } from './resync.ts';

const CONF_STATE = {
  voters: [1n, 2n, 3n],
  learners: [],
  votersOutgoing: [],
  learnersNext: [],
  autoLeave: false,
};
const LAST_INDEX = 20;

let root: ReturnType<typeof scratch>;
let files = 0;
beforeEach(() => {
  root = scratch();
});
afterEach(() => root.dispose());

function orderResync(paths: ReturnType<typeof dataPaths>, urlsOfThird: string[]): void {
  updateRecord(nodeDisk, paths, {
    resync: {
      memberId: 1n,
      clusterId: 7n,
      others: [
        { id: 2n, urls: ['two'], isSource: true },
        { id: 3n, urls: urlsOfThird, isSource: true },
      ],
    },
  });
}

/** A member with the log 1…20 of which 15 are committed, and a store that has applied `applied` of them. */
async function makeMember(applied: number): Promise<ReturnType<typeof dataPaths>> {
  const paths = dataPaths(root.path(`member-${files++}`), '');
  mkdirSync(paths.snapDir, { recursive: true });
  const metadata = WalMetadata.encode(WalMetadata.create({ nodeID: 1n, clusterID: 7n }));
  const wal = Wal.create(nodeDisk, paths.walDir, metadata, { clock: systemClock });
  const entries = Array.from({ length: LAST_INDEX }, (_, at) => ({
    term: 2,
    index: at + 1,
    type: 0,
    data: new Uint8Array(0),
  }));
  wal.save({ term: 3, vote: 2n, commit: 15 }, entries);
  wal.sync();
  wal.close();
  await makeStore(paths.backendDir, applied, 10, 'old');
  orderResync(paths, ['three-a', 'three-b']);
  return paths;
}

interface Source {
  readonly index: number;
  readonly term?: number;
  /** What the members answer: the hash of what was fetched, or another one. */
  readonly matching?: readonly string[];
  readonly silent?: readonly string[];
  readonly step?: (step: ResyncStep) => void;
  readonly asked?: string[];
}

function optionsFor(paths: ReturnType<typeof dataPaths>, source: Source): ResyncOptions {
  const { index, term = 2, matching = ['two', 'three-a'], silent = [] } = source;
  let fetchedHash: number | undefined;
  return {
    attempts: { count: 0 },
    dataDir: paths.dataDir,
    walDir: '',
    disk: nodeDisk,
    // Nobody waits for the pause between rounds.
    clock: {
      ...systemClock,
      nowMs: () => 0,
      setTimer: (_ms, fn) => {
        const soon = setImmediate(fn);
        return { cancel: () => clearImmediate(soon) };
      },
    },
    logger: silentLogger,
    timeoutMs: 100,
    ask: async ({ urls, revision }): Promise<HashAnswer> => {
      fetchedHash ??= await hashOfFile(index);
      const hash = matching.includes(urls[0] as string) ? fetchedHash : fetchedHash + 1;
      return { kind: 'hash', url: urls[0] as string, found: { hash, compactRevision: -1, revision } };
    },
    fetch: async (_memberId, _clusterId, url, path): Promise<Message> => {
      source.asked?.push(url);
      if (silent.includes(url)) throw new Error('405');
      makeFile(path, index, 12, 'new');
      return RaftMessage.create({
        type: MessageType.MsgSnap,
        snapshot: { data: Buffer.from('v2'), metadata: { confState: CONF_STATE, index, term } },
      });
    },
    ...(source.step === undefined ? {} : { step: source.step }),
  };
}

/** The hash that a store made of the source's file has. */
async function hashOfFile(index: number): Promise<number> {
  const [file, directory] = [root.path(`hash-${files}.db`), root.path(`hash-${files++}`)];
  makeFile(file, index, 12, 'new');
  await buildStore(file, directory, {});
  const onError = (error: Error): void => {
    throw error;
  };
  const backend = new LmdbBackend({ directory, clock: systemClock, onError });
  const leases = { attach: () => {}, detach: () => {} };
  const store = await openMvccStore({
    backend,
    clock: systemClock,
    random: seededRandom(1),
    leases,
    onError,
  });
  const { hash } = await store.hashByRevision(0);
  store.close();
  await backend.close();
  return hash;
}

/** What a start of the member finds. */
async function found(paths: ReturnType<typeof dataPaths>) {
  await prepareStore({ dataDir: paths.dataDir, disk: nodeDisk, logger: silentLogger });
  const snapshotter = new Snapshotter(nodeDisk, paths.snapDir);
  const { wal, contents, snapshot } = readLog(nodeDisk, paths.walDir, snapshotter, { clock: systemClock });
  wal.close();
  return {
    store: (await describeStore(paths.backendDir)).value,
    snapshot: snapshot?.metadata.index,
    entries: contents.entries.map(({ index }) => index),
    hardState: contents.hardState,
    isOrdered: readRecord(nodeDisk, paths).resync !== undefined,
  };
}

const until = (last: number, first: number): number[] =>
  Array.from({ length: last - first + 1 }, (_, at) => first + at);

test('without an order nothing is done', async () => {
  const paths = dataPaths(root.path('nothing'), '');
  const options = optionsFor(paths, { index: 1 });
  assert.equal(await resyncIfOrdered(options), false);
  assert.equal(options.attempts.count, 0);
  assert.equal(existsSync(paths.dataDir), false);
});

for (const [what, index, applied, entries, commit] of [
  ['behind the store', 10, 15, until(20, 11), 15],
  ['ahead of what was known to be committed', 18, 15, until(20, 19), 18],
  ['beyond the end of the log', 30, 15, [], 30],
] as const) {
  test(`a snapshot ${what}: the log and the vote stay, the store is the new one`, async () => {
    const paths = await makeMember(applied);
    assert.equal(await resyncIfOrdered(optionsFor(paths, { index })), true);
    assert.deepEqual(await found(paths), {
      store: 'new',
      snapshot: index,
      entries: [...entries],
      hardState: { term: 3, vote: 2n, commit },
      isOrdered: false,
    });
    assert.equal((await describeStore(paths.backendDir + CORRUPT_SUFFIX)).value, 'old');
  });
}

test('without room for a second store, nothing is fetched, and the log names what takes up the space', async (t) => {
  const paths = await makeMember(15);
  mkdirSync(paths.backendDir + CORRUPT_SUFFIX);
  const [asked, errors]: [string[], string[]] = [[], []];
  t.mock.method(nodeDisk, 'space', () => ({ totalBytes: 2 ** 30, freeBytes: 2 ** 20 }));
  const isResynced = await resyncIfOrdered({
    ...optionsFor(paths, { index: 18, asked }),
    logger: { ...silentLogger, error: (message, fields) => errors.push(`${message} ${fields?.['error']}`) },
  });
  assert.deepEqual([isResynced, asked, (await found(paths)).store], [false, [], 'old']);
  assert.match(errors.join(), /no room.*db\.lmdb\.corrupt/);
});

test('a second resync keeps the store that the first has set aside', async () => {
  const paths = await makeMember(15);
  await makeStore(paths.backendDir + CORRUPT_SUFFIX, 5, 10, 'one');
  assert.equal(await resyncIfOrdered(optionsFor(paths, { index: 18 })), true);
  assert.equal((await describeStore(paths.backendDir + CORRUPT_SUFFIX)).value, 'one');
  assert.equal((await describeStore(`${paths.backendDir}${CORRUPT_SUFFIX}-2`)).value, 'old');
});

test('a vote of an older term than the snapshot is none any more', async () => {
  const paths = await makeMember(15);
  await resyncIfOrdered(optionsFor(paths, { index: 30, term: 5 }));
  assert.deepEqual((await found(paths)).hardState, { term: 5, vote: 0n, commit: 30 });
});

for (const step of ['fetched', 'verified', 'recorded', 'switched'] as const) {
  for (const index of [10, 30]) {
    test(`the process ends when the store of index ${index} is ${step}: the next start finishes it`, async () => {
      const paths = await makeMember(15);
      const ending = optionsFor(paths, {
        index,
        step: (done) => {
          if (done === step) throw new FatalError('the process ends');
        },
        silent: ['three-a', 'three-b'],
      });
      await resyncIfOrdered(ending).catch(() => {});
      if (readRecord(nodeDisk, paths).resync !== undefined) {
        assert.equal(await resyncIfOrdered(optionsFor(paths, { index })), true);
      }
      const { store, snapshot, isOrdered } = await found(paths);
      assert.deepEqual([store, snapshot, isOrdered], ['new', index, false]);
    });
  }
}

test('the old store is kept after a crash between the switch and its last rename', async () => {
  const paths = await makeMember(15);
  const kept = paths.backendDir + CORRUPT_SUFFIX;
  const step = (done: string): void => {
    if (done !== 'switched') return;
    renameSync(kept, `${paths.backendDir}.replaced`);
    throw new FatalError('the process ends');
  };
  await assert.rejects(resyncIfOrdered(optionsFor(paths, { index: 30, step })), /the process ends/);
  assert.equal(await resyncIfOrdered(optionsFor(paths, { index: 30 })), true);
  assert.equal((await describeStore(kept)).value, 'old');
});

test('the process ends at any write to the log: nothing is named as committed that the member does not have', async () => {
  let isDone = false;
  for (let failing = 1; !isDone; failing++) {
    const paths = await makeMember(15);
    let writes = 0;
    const disk = interferingDisk({
      write() {
        if (++writes >= failing) throw new DiskError('EIO', 'write', 'wal');
      },
    });
    isDone = await resyncIfOrdered({ ...optionsFor(paths, { index: 30 }), disk }).catch(() => false);
    const { snapshot = 0, entries, hardState } = await found(paths);
    assert.ok(hardState.commit <= Math.max(snapshot, entries.at(-1) ?? 0), `write ${failing}`);
  }
});

test('a store that differs from the majority is rejected, and the next source is tried', async () => {
  const paths = await makeMember(15);
  const asked: string[] = [];
  const options = optionsFor(paths, { index: 30, matching: ['two'], asked });
  assert.equal(await resyncIfOrdered(options), false);
  assert.deepEqual(asked.slice(0, 4), ['two', 'three-a', 'three-b', 'two']);
  const after = await found(paths);
  assert.deepEqual([after.store, after.snapshot, after.isOrdered], ['old', undefined, false]);
  assert.equal(await storedPosition(`${paths.backendDir}.ready`), undefined);
});

test('an order counts whether or not somebody gives a store', async () => {
  const paths = await makeMember(15);
  const order = readRecord(nodeDisk, paths).resync as ResyncOrder;
  const options = optionsFor(paths, { index: 30, silent: ['two', 'three-a', 'three-b'] });
  assert.equal(await resyncIfOrdered(options), false);
  assert.equal(options.attempts.count, 1);
  updateRecord(nodeDisk, paths, { resync: order });
  assert.equal(
    await resyncIfOrdered({ ...optionsFor(paths, { index: 30 }), attempts: options.attempts }),
    true,
  );
  assert.equal(options.attempts.count, 2);
});

test('a source that gives nothing is passed over', async () => {
  const paths = await makeMember(15);
  assert.equal(await resyncIfOrdered(optionsFor(paths, { index: 30, silent: ['two', 'three-a'] })), true);
  assert.equal((await found(paths)).store, 'new');
});

test('a snapshot that is older than the one the log begins with is not taken', async () => {
  const paths = await makeMember(15);
  assert.equal(await resyncIfOrdered(optionsFor(paths, { index: 12 })), true);
  orderResync(paths, ['three-a']);
  const order = readRecord(nodeDisk, paths).resync!;
  assert.equal(await resyncIfOrdered(optionsFor(paths, { index: 11 })), false);
  assert.equal((await found(paths)).snapshot, 12);
  updateRecord(nodeDisk, paths, { resync: order });
  assert.equal(await resyncIfOrdered(optionsFor(paths, { index: 12 })), true, 'one of the same age is');
});

test('a start resyncs a lost store only if it may and has a peer, and opens no damaged one', async (t) => {
  const cases: [
    store: string,
    peers: number,
    settings: Partial<ReadyStoreOptions>,
    outcome: number | RegExp,
  ][] = [
    ['whole', 1, {}, 3],
    ['missing', 1, {}, 0],
    ['damaged', 1, {}, 18],
    ['damaged', 0, {}, /etcdutl recover/],
    ['damaged', 1, { resyncs: false }, /etcdutl recover/],
    ['damaged, beside an unfinished install', 1, {}, 18],
    ['whole, beside an unfinished install', 1, {}, 3],
    ['whole, behind its snapshot', 0, {}, /has applied index 3/],
    ['whole, without a WAL', 1, {}, /there is no WAL/],
    ['whole, in a recovery', 1, {}, /interrupted/],
  ];
  for (const [store, peers, settings, outcome] of cases) {
    const { disk, paths, writeWal, logger, logged } = testProcess(t);
    const founders = foundingEntries([memberOf(1), memberOf(2, { peerURLs: ['two'] })].slice(0, 1 + peers));
    if (!store.includes('WAL'))
      writeWal(
        1n,
        [1, 2, 3, 4].map((index) => founders[index - 1] ?? Entry.create({ index, term: 2 })),
      );
    if (store !== 'missing') await makeStore(paths.backendDir, 3, 10, 'old');
    if (store.includes('damaged')) truncateSync(storeFilePath(paths.backendDir), 5000);
    if (store.includes('install')) mkdirSync(`${paths.backendDir}.building`);
    if (store.includes('install')) await makeStore(stagedPath(paths.backendDir), 9, 10, 'staged');
    if (store.includes('recovery'))
      updateRecord(disk, paths, { recovering: { copy: 'before-recover-1', from: '' } });
    if (store.includes('snapshot')) {
      const snapshotter = new Snapshotter(disk, paths.snapDir);
      const metadata = { index: 4, term: 2, confState: ConfState.create({ voters: [1n] }) };
      const { wal } = readLog(disk, paths.walDir, snapshotter, { clock: systemClock });
      snapshotter.save({ data: new V2Store().save(), metadata });
      wal.saveSnapshot(metadata);
      wal.close();
    }
    const defaults = { logger, resyncs: true, lacksStore: false, defragThresholdBytes: 0, onProgress() {} };
    const starting = readyStore(
      { ...optionsFor(paths, { index: 18, matching: [] }), ...defaults, ...settings },
      undefined,
    );
    if (typeof outcome === 'number') assert.equal((await starting).position.index, outcome, store);
    else await assert.rejects(starting, outcome, store);
    assert.deepEqual(
      [
        existsSync(paths.backendDir + CORRUPT_SUFFIX),
        existsSync(`${paths.backendDir}.building`),
        logged(/directory is a/),
      ],
      [outcome === 18, false, 0],
      store,
    );
  }
});
