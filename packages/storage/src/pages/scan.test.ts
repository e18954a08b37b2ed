import assert from 'node:assert/strict';
import {
  closeSync,
  mkdirSync,
  openSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { seededRandom, systemClock } from '@quorate/base';
import { needsUnix, testDirectory } from '@quorate/base/testing';
import {
  LmdbBackend,
  type LmdbBackendOptions,
  StoreDamageError,
  type StoreFormat,
  StoreFormatError,
  storeFilePath,
} from '../backend/index.ts';
import { LmdbEnvironment } from '../backend/lmdb-environment.ts';
import { planStoreFile, rewriteStore, StoreView } from '../interchange/index.ts';
import { pageBytes } from '../testing/page-size.ts';
import { headBytes, longPage, nodeHeadBytes, readFreeTree, readMeta, treeRootOffset } from './format.ts';
import { nodeOf } from './packer.ts';
import { type StoreScan, scanStoreFile } from './scan.ts';

const SHORT_BYTES = 100 * (pageBytes / 4096);
const LONG_BYTES = 90 * SHORT_BYTES;

function open(directory: string, options: Partial<LmdbBackendOptions> = {}): LmdbBackend {
  return new LmdbBackend({ clock: systemClock, directory, onError: assert.ifError, ...options });
}

/** A store with short and long values, branch pages and free pages. */
async function createStore(t: TestContext, format: StoreFormat = 3) {
  const root = testDirectory(t);
  const directory = join(root, 'db.lmdb');
  mkdirSync(directory, { mode: 0o700 });
  await new LmdbEnvironment(directory, 2 ** 26, { format }).close();
  const backend = open(directory);
  for (let main = 2; main < 100; main++) {
    const value = Buffer.from(`balance=${main};`.padEnd(main % 40 === 0 ? LONG_BYTES : SHORT_BYTES));
    backend.appendRevision(main, 0, false, value, 0, value.length);
    if (main % 30 === 0) await backend.forceCommit();
  }
  backend.put('alarm', Buffer.from('empty'), Buffer.alloc(0));
  backend.put('lease', Buffer.from('id'), Buffer.from('ttl=1000'));
  await backend.forceCommit();
  // Either meta page may be taken for the newest; the WAL would replay the difference.
  backend.put('lease', Buffer.from('id'), Buffer.from('ttl=1000'));
  const hash = await backend.hashAll();
  await backend.close();
  return { directory, file: storeFilePath(directory), hash };
}

async function scan(file: string): Promise<StoreScan & { text: string }> {
  let text = '';
  const found = await scanStoreFile(file, (bucket, page, keyStart, keyEnd, bytes, start, end) => {
    text += `${bucket} ${page.toString('hex', keyStart, keyEnd)} ${bytes.toString('latin1', start, end)}\n`;
  });
  return { ...found, text };
}

/** Overwrites in place, as a disk would under a running member. */
function overwrite(file: string, text: string, replacement: string): void {
  const bytes = readFileSync(file);
  const descriptor = openSync(file, 'r+');
  for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1))
    writeSync(descriptor, replacement, at);
  closeSync(descriptor);
}

function* damagedCopies(sound: Buffer): Generator<Buffer> {
  const random = seededRandom(1);
  const flips = Number(process.env['TEST_ROUNDS'] ?? 4);
  for (let page = 0; page < sound.length; page += pageBytes) {
    yield sound.subarray(0, page + 100);
    yield Buffer.from(sound).fill(0, page, page + pageBytes);
    yield Buffer.from(sound).fill(0, page + pageBytes - 512, page + pageBytes);
    for (let flip = 0; flip < flips; flip++) {
      const copy = Buffer.from(sound);
      // Headers are at the start of a page, records at its end.
      const offset = random.nextBelow(flip % 4 < 2 ? 170 : pageBytes);
      const at = page + (flip % 2 === 0 ? offset : pageBytes - 1 - offset);
      copy.writeUInt8(copy.readUInt8(at) ^ (1 << random.nextBelow(8)), at);
      yield copy;
    }
  }
}

test('a truncated, zeroed or flipped file is refused by name, or has every record and takes writes', async (t) => {
  const { directory, file } = await createStore(t);
  const { text } = await scan(file);
  const outcomes = { refused: 0, repaired: 0 };
  for (const copy of damagedCopies(readFileSync(file))) {
    writeFileSync(file, copy);
    const found = await scan(file).catch((error: Error) => error);
    if (found instanceof Error) {
      assert.ok(found instanceof StoreDamageError || found instanceof StoreFormatError, found);
      assert.ok(found.message.startsWith(file));
      assert.throws(() => open(directory), { message: found.message });
      outcomes.refused++;
      continue;
    }
    if (found.freeListDamage !== undefined) {
      await rewriteStore(directory, found);
      outcomes.repaired++;
    }
    const environment = new LmdbEnvironment(directory, 2 ** 20);
    environment.write(0, () => environment.put('lease', Buffer.from('id'), Buffer.from('ttl=1000')));
    await environment.close();
    assert.equal((await scan(file)).text, text);
  }
  assert.ok(outcomes.refused > 20 && outcomes.repaired > 0, JSON.stringify(outcomes));
});

/** Where the newest meta page, its main leaf and the root of its free list begin. */
function layoutOf(bytes: Buffer): { meta: number; main: number; free: number } {
  const transactionAt = (at: number): number => readMeta(bytes.subarray(at))?.transaction ?? 0;
  const meta = transactionAt(pageBytes) > transactionAt(0) ? pageBytes : 0;
  const page = bytes.subarray(meta);
  return {
    meta,
    main: pageBytes * (readMeta(page)?.main.root ?? 0),
    free: pageBytes * readFreeTree(page).root,
  };
}

test("a root that points to an outdated page, or to another bucket's, is damage", async (t) => {
  const { directory, file } = await createStore(t);
  const backend = open(directory);
  backend.put('lease', Buffer.from('id'), Buffer.from('ttl=5'));
  await backend.close();
  const sound = readFileSync(file);
  const rootAt = sound.indexOf('lease\0', layoutOf(sound).main) + 'lease\0'.length + treeRootOffset;
  for (let page = 2; page < sound.length / pageBytes; page++) {
    if (page === sound.readUInt32LE(rootAt)) continue;
    const copy = Buffer.from(sound);
    copy.writeUInt32LE(page, rootAt);
    writeFileSync(file, copy);
    await assert.rejects(scan(file), StoreDamageError, `page ${page}`);
  }
});

test('bookkeeping that would fail a later commit is found by the scan', async (t) => {
  const { file } = await createStore(t);
  const sound = readFileSync(file);
  const { meta, free } = layoutOf(sound);
  const flipped = (at: number, mask: number): ReturnType<typeof scan> => {
    const copy = Buffer.from(sound);
    copy.writeUInt8(copy.readUInt8(at) ^ mask, at);
    writeFileSync(file, copy);
    return scan(file);
  };
  const record = free + nodeOf(sound.subarray(free), 0);
  assert.ok((await flipped(record, 2)).freeListDamage, 'the size of a free list record');
  const swapped = Buffer.from(sound);
  sound.copy(swapped, free + nodeOf(sound.subarray(free), 1) + nodeHeadBytes, record + 8, record + 16);
  writeFileSync(file, swapped);
  assert.ok((await scan(file)).freeListDamage, 'the order of free list records');
  const olderTransaction = pageBytes - meta + headBytes + 128;
  assert.ok((await flipped(olderTransaction + 6, 1)).freeListDamage, 'the older meta page seems newer');
  let overflow = 0;
  while (sound.readUInt16LE(overflow + 18) !== longPage) overflow += pageBytes;
  await assert.rejects(flipped(overflow + 10, 1), StoreDamageError, 'the transaction of an overflow page');
});

test('every way of reading refuses a record that changed after the store was opened', async (t) => {
  const { directory, file } = await createStore(t);
  const reported: string[] = [];
  const backend = open(directory, { onDamage: ({ detail }) => reported.push(detail) });
  const view = new StoreView(directory);
  overwrite(file, 'balance=10;', 'balance=90;');
  overwrite(file, 'ttl=1000', 'ttl=9000');
  assert.throws(() => backend.getRevision(10, 0, false), StoreDamageError);
  assert.throws(() => backend.getPuts([9, 0, 10, 0, 40, 0]), /revision 10\.0/);
  assert.deepEqual(
    backend.getPuts([11, 0, 1, 0, 40, 0]).map((record) => record?.length),
    [SHORT_BYTES, undefined, LONG_BYTES],
  );
  assert.throws(() => backend.readRevisions(0, 0, 100, 100, 1e6), StoreDamageError);
  assert.throws(() => backend.get('lease', Buffer.from('id')), StoreDamageError);
  assert.throws(() => backend.range('lease', Buffer.alloc(1), undefined, 0), StoreDamageError);
  await assert.rejects(backend.hashAll(), StoreDamageError);
  await assert.rejects(
    backend.hashRevisions({ revision: 99, compactRevision: 0, skip: new Float64Array() }),
    StoreDamageError,
  );
  view.pin();
  assert.throws(() => [...planStoreFile(view).chunks()], /revision 10\.0/);
  assert.throws(() => [...view.runs('lease', 'bytes')], StoreDamageError);
  await view.close();
  await backend.defragment();
  assert.throws(() => backend.getRevision(10, 0, false), StoreDamageError, 'a copy gets no fresh checksum');
  assert.equal(backend.getRevision(11, 0, false)?.length, SHORT_BYTES);
  assert.deepEqual(reported, ['checksum mismatch in revision 10.0']);
  await backend.close();
});

test('a page that is zeroed after the store was opened fails lookups, hashes and copies as damage', async (t) => {
  const { directory, file } = await createStore(t);
  const backend = open(directory);
  const view = new StoreView(directory);
  const bytes = readFileSync(file);
  const descriptor = openSync(file, 'r+');
  for (let at = bytes.indexOf('balance=50;'); at >= 0; at = bytes.indexOf('balance=50;', at + 1)) {
    writeSync(descriptor, Buffer.alloc(pageBytes), 0, pageBytes, at - (at % pageBytes));
  }
  closeSync(descriptor);
  assert.throws(() => backend.getRevision(50, 0, false), StoreDamageError);
  assert.throws(() => backend.getPuts([2, 0, 50, 0]), StoreDamageError);
  assert.equal(backend.getRevision(2, 0, false)?.length, SHORT_BYTES);
  await assert.rejects(backend.hashAll(), StoreDamageError);
  await assert.rejects(
    backend.hashRevisions({ revision: 99, compactRevision: 0, skip: new Float64Array() }),
    StoreDamageError,
  );
  view.pin();
  assert.throws(() => planStoreFile(view), StoreDamageError);
  await view.close();
  await assert.rejects(backend.defragment(), StoreDamageError);
  await backend.close();
});

test('a bit that flips under a snapshot is reported as damage, or changes nothing', async (t) => {
  const { directory, file } = await createStore(t);
  const view = new StoreView(directory);
  view.pin();
  const snapshot = (): Buffer => Buffer.concat([...planStoreFile(view).databaseChunks()]);
  const expected = snapshot();
  const sound = readFileSync(file);
  const descriptor = openSync(file, 'r+');
  const random = seededRandom(1);
  let reported = 0;
  for (let flips = 0; flips < 1500; flips++) {
    const at = 2 * pageBytes + random.nextBelow(sound.length - 2 * pageBytes);
    writeSync(descriptor, Uint8Array.of((sound[at] as number) ^ (1 << random.nextBelow(8))), 0, 1, at);
    try {
      assert.ok(snapshot().equals(expected), `a flip at ${at} changed the snapshot`);
    } catch (error) {
      if (!(error instanceof StoreDamageError)) throw error;
      reported++;
    }
    writeSync(descriptor, sound, at, 1, at);
  }
  assert.ok(reported > 100);
  closeSync(descriptor);
  await view.close();
});

test('a rewrite upgrades the format, and changes no hash', async (t) => {
  const { directory, file, hash } = await createStore(t, 1);
  assert.equal((await scan(file)).format, 1);
  await rewriteStore(directory, await scan(file));
  assert.equal((await scan(file)).format, 3);
  const backend = open(directory);
  assert.equal(await backend.hashAll(), hash);
  await backend.close();
});

test('a newer format is refused by name and left unchanged', async (t) => {
  const { directory, file } = await createStore(t);
  overwrite(file, 'store format 3', 'store format 9');
  const before = readFileSync(file);
  assert.throws(() => open(directory), /data\.mdb has store format 9.*formats 1 to 3/);
  assert.throws(() => new StoreView(directory), StoreFormatError);
  assert.ok(before.equals(readFileSync(file)));
});

test(
  'the map grows under an open snapshot, and files stay private through a defragmentation',
  needsUnix('file modes'),
  async (t) => {
    const { directory } = await createStore(t);
    const backend = open(directory, { mapSizeBytes: 2 ** 20 });
    const snapshot = await backend.snapshot();
    for (let main = 100; main < 112; main++) {
      const value = Buffer.alloc(2 ** 20, main);
      backend.appendRevision(main, 0, false, value, 0, value.length);
      await backend.forceCommit();
      assert.deepEqual(backend.getRevision(main, 0, false), value);
    }
    assert.equal(snapshot.read('key', undefined, 1e9).length, 98);
    snapshot.close();
    await backend.defragment();
    await backend.close();
    const modes = ['.', ...readdirSync(directory)].map(
      (name) => statSync(join(directory, name)).mode & 0o777,
    );
    assert.deepEqual(modes, [0o700, 0o600, 0o600]);
  },
);
