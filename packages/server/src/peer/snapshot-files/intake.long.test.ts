import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readdirSync } from 'node:fs';
import { after, before, test } from 'node:test';
import { systemRandom } from '@quorate/base';
import { until } from '@quorate/base/testing';
import { RaftMessage } from '@quorate/proto';
import { type Message, MessageType } from '@quorate/raft';
import { silentLogger } from '../../contracts/logger.ts';
import { recoverStore, switchStore } from './install.ts';
import { StoreIntake } from './intake.ts';
import { SUM_BYTES } from './limits.ts';
import { storeSource } from './store-source.ts';
import {
  describeStore,
  makeStore,
  openBackend,
  readAll,
  scratch,
  stayAwake,
  writePosition,
  writeRevisions,
} from './testing/fixtures.ts';

const directory = scratch();
after(() => directory.dispose());
stayAwake();

const CLEAN_UP_TIMEOUT_MS = 60_000;
const SENT = { index: 9_000, revisions: 8_000, value: 'new' };

function snapshotAt(index: number, term = 4): Message {
  const confState = { voters: [1n], learners: [], votersOutgoing: [], learnersNext: [], autoLeave: false };
  const metadata = { confState, index, term };
  return RaftMessage.create({ type: MessageType.MsgSnap, snapshot: { data: new Uint8Array(), metadata } });
}

/** A store in its transfer format: the pages, followed by their checksum. */
async function sentPages(): Promise<Buffer> {
  const backend = openBackend(directory.path('sender'));
  writeRevisions(backend, 2, 2 + SENT.revisions, SENT.value);
  writePosition(backend, SENT.index, 4);
  const source = storeSource(backend);
  assert.deepEqual(await source.pin(), { index: SENT.index, term: 4 });
  writeRevisions(backend, 2 + SENT.revisions, 3 + SENT.revisions, 'later');
  await backend.forceCommit();
  const file = await source.planPages?.();
  assert.ok(file !== undefined);
  const bytes = await readAll(file);
  assert.equal(bytes.length, file.sizeBytes);
  await backend.close();
  return bytes;
}

const oldStore = directory.path('old');
let bytes: Buffer;
before(async () => {
  bytes = await sentPages();
  await makeStore(oldStore, 3, 8, 'old');
});

/** Creates a snap directory that holds an old store, and starts an intake in it. */
async function scene(name: string) {
  const snap = directory.path(name);
  mkdirSync(snap);
  const store = `${snap}/db.lmdb`;
  cpSync(oldStore, store, { recursive: true });
  const failures: string[] = [];
  let drained = (): void => {};
  const intake = new StoreIntake(store, systemRandom, {
    drained: () => drained(),
    failed: ({ message }) => failures.push(message),
  });
  const write = async (bytes: Buffer, chunk: number): Promise<void> => {
    for (let at = 0; at < bytes.length && failures.length === 0; at += chunk) {
      if (intake.write(bytes.subarray(at, at + chunk))) continue;
      await new Promise<void>((resolve) => {
        drained = resolve;
      });
    }
  };
  return { snap, store, intake, write, failures };
}

test('a received store matches the one that was sent, and its index is built during the transfer', async () => {
  for (const chunk of [bytes.length, 65_536, 4_001]) {
    const { snap, store, intake, write, failures } = await scene(`whole-${chunk}`);
    await write(bytes, chunk);
    const taken = await intake.finish(snapshotAt(SENT.index));
    assert.deepEqual(taken.position, { index: SENT.index, term: 4 });
    assert.equal(taken.index.revisions, SENT.revisions);
    assert.equal(taken.index.revision, 1 + SENT.revisions);
    await taken.place();
    assert.deepEqual(readdirSync(snap).sort(), ['db.lmdb', 'db.lmdb.ready']);
    switchStore(store);
    assert.deepEqual(await describeStore(store), SENT);
    assert.deepEqual(failures, []);
  }
});

test('a store that is corrupt, truncated, or inconsistent with its MsgSnap is rejected and removed', async () => {
  const damaged = Buffer.from(bytes);
  // Only a checksum detects damage in values. Corrupt every match, because a page's unused space may hold stale copies.
  for (let at = damaged.indexOf('new'); at !== -1; at = damaged.indexOf('new', at)) damaged[at] = 0x78;
  const cases: readonly (readonly [string, Buffer, Message, RegExp])[] = [
    ['damaged', damaged, snapshotAt(SENT.index), /^checksum mismatch in revision \d+\.0$/],
    ['cut-page', bytes.subarray(0, bytes.length - 3_000), snapshotAt(SENT.index), /is truncated$/],
    [
      'cut-pages',
      bytes.subarray(0, 65_536 + SUM_BYTES),
      snapshotAt(SENT.index),
      /^the checksum does not match$/,
    ],
    ['nothing', Buffer.alloc(0), snapshotAt(SENT.index), /^the checksum is missing$/],
    ['no-pages', Buffer.alloc(700_000, 7), snapshotAt(SENT.index), /^the file is not an LMDB/],
    ['earlier', bytes, snapshotAt(SENT.index + 1), /^the store is at index 9000 of term 4, but its snapshot/],
    [
      'other-term',
      bytes,
      snapshotAt(SENT.index, 5),
      /^the store is at index 9000 of term 4, but its snapshot/,
    ],
  ];
  for (const [name, sent, message, reason] of cases) {
    const { snap, store, intake, write } = await scene(name);
    await write(sent, 65_536);
    await assert.rejects(intake.finish(message), { message: reason });
    assert.deepEqual(readdirSync(snap), ['db.lmdb'], name);
    assert.deepEqual(await describeStore(store), { index: 3, revisions: 8, value: 'old' });
  }
});

test('a transfer that is aborted at any stage leaves no files', async () => {
  for (const [name, part] of [
    ['at-once', 0],
    ['half-way', bytes.length >> 1],
  ] as const) {
    const { snap, intake, write } = await scene(name);
    await write(bytes.subarray(0, part), 65_536);
    intake.abandon();
    await until(() => readdirSync(snap).length === 1, CLEAN_UP_TIMEOUT_MS);
  }
  const { snap, intake, write } = await scene('while-it-finishes');
  await write(bytes, 65_536);
  const finished = assert.rejects(intake.finish(snapshotAt(SENT.index)), {
    message: 'snapshot transfer aborted',
  });
  intake.abandon();
  await finished;
  await until(() => readdirSync(snap).length === 1, CLEAN_UP_TIMEOUT_MS);
  const late = await scene('afterwards');
  await late.write(bytes, 65_536);
  const taken = await late.intake.finish(snapshotAt(SENT.index));
  await taken.drop();
  assert.deepEqual(readdirSync(late.snap), ['db.lmdb']);
});

test('the next start removes the files of an interrupted snapshot transfer', async () => {
  const { snap, store, intake, write } = await scene('ended');
  await write(bytes.subarray(0, bytes.length >> 1), 65_536);
  await until(
    () => readdirSync(snap).some((name) => name.startsWith('db.lmdb.coming.')),
    CLEAN_UP_TIMEOUT_MS,
  );
  await recoverStore(store, { index: 3, term: 1 }, silentLogger);
  assert.deepEqual(readdirSync(snap), ['db.lmdb']);
  intake.abandon();
});

test('recovery installs a received store only if the WAL records its snapshot', async () => {
  for (const [named, expected] of [
    [3, { index: 3, revisions: 8, value: 'old' }],
    [SENT.index, SENT],
  ] as const) {
    const { snap, store, intake, write } = await scene(`named-${named}`);
    await write(bytes, 65_536);
    await (await intake.finish(snapshotAt(SENT.index))).place();
    await recoverStore(store, { index: named, term: 4 }, silentLogger);
    assert.deepEqual(await describeStore(store), expected);
    assert.deepEqual(readdirSync(snap), ['db.lmdb']);
  }
});
