// Large revisions in real stores, with pages of both common sizes.
import assert from 'node:assert/strict';
import {
  closeSync,
  cpSync,
  existsSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { systemClock as clock, seededRandom } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { planStoreFile, rewriteStore, StoreView } from '../interchange/index.ts';
import { bucketRuns } from '../pages/bucket-runs.ts';
import { longPage } from '../pages/format.ts';
import { StoreRemains, salvageStore, scanStoreFile } from '../pages/index.ts';
import { readNewestMeta } from '../pages/packer.ts';
import { pageCensus } from '../testing/page-census.ts';
import { LmdbBackend } from './lmdb-backend.ts';
import { LmdbEnvironment } from './lmdb-environment.ts';
import { closeLmdb, openLmdb } from './lmdb-module.ts';
import { MemoryBackend } from './memory-backend.ts';
import { encodeRevisionKey, mainOf } from './revision-key.ts';
import { storeFilePath } from './store-directory.ts';
import { StoreDamageError, type StoreFormat } from './store-format.ts';
import type { Backend } from './types.ts';
import { cutValue, pieceEnds, pieceKey, recordCount } from './value-pieces.ts';

const ALL = Number.POSITIVE_INFINITY;
const MAP_BYTES = 2 ** 26;
const EVERYTHING = { revision: 2 ** 40, compactRevision: 0, skip: new Float64Array() };
const OPTIONS = { clock, onError: assert.ifError, commitIntervalMs: 3_600_000 };

async function createStore(t: TestContext, pageSize: number, format: StoreFormat = 3): Promise<string> {
  const directory = join(testDirectory(t), 'db.lmdb');
  await closeLmdb(openLmdb(storeFilePath(directory), { path: directory, noSubdir: false, pageSize }));
  const environment = new LmdbEnvironment(directory, MAP_BYTES, { format });
  assert.deepEqual([environment.format, environment.pageBytes], [format, pageSize]);
  await environment.close();
  return directory;
}

/** No two parts of it are alike. */
function drawValue(seed: number, length: number): Buffer {
  const words = Uint32Array.from({ length: (length + 3) >> 2 }, (_, at) =>
    Math.imul(seed * 100_003 + at, 0x9e3779b1),
  );
  return Buffer.from(words.buffer, 0, length);
}

/** The lengths on both sides of each change in the number of pieces, or in where the last one lies. */
function boundaries(pageBytes: number): number[] {
  const shapeOf = (length: number): string => {
    const ends = pieceEnds(length, { format: 3, pageBytes });
    return `${ends?.length} ${ends?.[0] === 0}`;
  };
  const lengths = [0, 1];
  for (let length = 3; length < 3.1 * pageBytes; length++)
    if (shapeOf(length) !== shapeOf(length - 1)) lengths.push(length - 2, length - 1, length, length + 1);
  return lengths;
}

/** Everything that can be read from the bucket `key`, in every way. */
async function contentsOf(backend: Backend, lastMain: number) {
  const plain = (bytes: Uint8Array | undefined) => bytes && Buffer.from(bytes).toString('latin1');
  const mains = Array.from({ length: lastMain + 1 }, (_, main) => main + 1);
  const snapshot = await backend.snapshot();
  const portions = [];
  for (let after: Uint8Array | undefined; ;) {
    const [entry] = snapshot.read('key', after, 1);
    if (entry === undefined) break;
    portions.push([plain(entry.key), plain(entry.value)]);
    after = entry.key;
  }
  snapshot.close();
  const run = (main: number, records: number) =>
    backend
      .readRevisions(main, 0, lastMain + 1, records, ALL)
      .map((entry) => ({ ...entry, value: plain(entry.value) }));
  return {
    portions,
    singles: mains.flatMap((main) => [false, true].map((dead) => plain(backend.getRevision(main, 0, dead)))),
    puts: backend.getPuts(mains.flatMap((main) => [main, 0])).map(plain),
    runs: [run(1, ALL), ...mains.map((main) => run(main, 2))],
    hashes: [await backend.hashAll(), await backend.hashRevisions(EVERYTHING)],
  };
}

async function snapshotFileOf(directory: string): Promise<Buffer> {
  const view = new StoreView(directory);
  view.pin();
  try {
    return Buffer.concat(Array.from(planStoreFile(view).chunks(), (chunk) => Buffer.from(chunk)));
  } finally {
    await view.close();
  }
}

/** The runs of several overflow pages in a file, used or free. */
function longRuns(path: string, pageBytes: number): number {
  const file = readFileSync(path);
  let runs = 0;
  for (let at = 2 * pageBytes; at < file.length; at += pageBytes) {
    const isOverflow = file.readUIntLE(at, 6) === at / pageBytes && file.readUInt16LE(at + 18) === longPage;
    if (isOverflow && file.readUInt32LE(at + 20) > 1) runs++;
  }
  return runs;
}

test('the cuts are part of the format', () => {
  const cuts = (pageBytes: number, lengths: number[]): string[] =>
    lengths.map((length) => pieceEnds(length, { format: 3, pageBytes })?.join(' ') ?? 'whole');
  assert.deepEqual(cuts(4096, [2004, 2005, 2624, 2625, 4068, 4069, 6004, 6005, 6693, 8136, 10_500]), [
    'whole',
    '1002 2005',
    '1312 2624',
    'whole',
    'whole',
    '1 4069',
    '1936 6004',
    '968 1937 6005',
    '0 4068 6693',
    '0 4068 8136',
    '1182 2364 6432 10500',
  ]);
  assert.deepEqual(cuts(16_384, [8148, 8149, 16_356, 17_000]), ['whole', '4074 8149', 'whole', '644 17000']);
});

for (const pageBytes of [4096, 16_384]) {
  test(`with pages of ${pageBytes} bytes, values around every boundary read as from memory, and need no run of pages`, async (t) => {
    const directory = await createStore(t, pageBytes);
    const path = storeFilePath(directory);
    const random = seededRandom(pageBytes);
    const memory = new MemoryBackend(OPTIONS);
    let backend = new LmdbBackend({ ...OPTIONS, directory });
    t.after(() => Promise.all([backend.close(), memory.close()]));
    const stored = new Map<number, boolean>();
    let main = 1;
    const append = (length: number, isTombstone: boolean): void => {
      const value = drawValue(++main, length);
      stored.set(main, isTombstone);
      for (const one of [backend, memory]) one.appendRevision(main, 0, isTombstone, value, 0, length);
    };
    const compare = async (): Promise<void> => {
      assert.deepEqual(await contentsOf(backend, main), await contentsOf(memory, main));
      assert.deepEqual(pageCensus(path), { lost: 0, listedAgain: 0 });
    };
    const steps = [
      () => backend.forceCommit(),
      () => backend.defragment({ mergesPages: true }),
      () => backend.defragment(),
    ];
    for (const step of steps) {
      for (const length of boundaries(pageBytes)) append(length, random.nextBelow(4) === 0);
      // Its pieces fill several leaves.
      append((pageBytes / 25) * pageBytes + 1, false);
      await backend.forceCommit();
      assert.equal(longRuns(path, pageBytes), 0);
      const running = step();
      for (const [removed, isTombstone] of stored) {
        if (removed < main && random.nextBelow(2) === 0) continue;
        stored.delete(removed);
        for (const one of [backend, memory]) one.deleteRevision(removed, 0, isTombstone);
      }
      append(2 * pageBytes, true);
      await Promise.all([running, backend.forceCommit()]);
      await compare();
      await backend.close();
      backend = new LmdbBackend({ ...OPTIONS, directory });
      assert.throws(() => backend.appendRevision(main, 0, false, Buffer.alloc(0), 0, 0), /in order/);
    }
    for (const [removed, isTombstone] of stored) backend.deleteRevision(removed, 0, isTombstone);
    await backend.close();
    const environment = new LmdbEnvironment(directory, MAP_BYTES);
    assert.deepEqual([...environment.bucket('key').getKeys({})], [], 'no piece is left behind');
    await environment.close();
  });
}

for (const format of [1, 2] as const) {
  test(`a store of format ${format} has the same contents, hashes and snapshot file after its conversion`, async (t) => {
    const directory = await createStore(t, 4096, format);
    const path = storeFilePath(directory);
    const lengths = [...boundaries(4096), 500_000];
    const read = async () => {
      const backend = new LmdbBackend({ ...OPTIONS, directory });
      const contents = await contentsOf(backend, lengths.length + 1);
      await backend.close();
      return { contents, file: await snapshotFileOf(directory) };
    };
    const backend = new LmdbBackend({ ...OPTIONS, directory });
    for (const [at, length] of lengths.entries())
      backend.appendRevision(at + 2, 0, at % 5 === 0, drawValue(at, length), 0, length);
    await backend.close();
    const before = await read();
    const scan = await scanStoreFile(path, () => {});
    assert.ok(scan.format === format && longRuns(path, 4096) > 0);
    await rewriteStore(directory, scan);
    assert.equal((await scanStoreFile(path, () => {})).format, 3);
    assert.deepEqual(await read(), before);
  });
}

test('a store that is linked to another file system is converted there', async (t) => {
  const elsewhere = '/dev/shm';
  const directory = await createStore(t, 4096, 2);
  if (!existsSync(elsewhere) || statSync(elsewhere).dev === statSync(directory).dev)
    return t.skip('there is no second file system');
  const target = mkdtempSync(join(elsewhere, 'quorate-test-'));
  t.after(() => rmSync(target, { recursive: true }));
  cpSync(directory, target, { recursive: true });
  rmSync(directory, { recursive: true });
  symlinkSync(target, directory);
  await rewriteStore(directory, await scanStoreFile(storeFilePath(directory), () => {}));
  assert.equal((await scanStoreFile(storeFilePath(target), () => {})).format, 3);
});

test("only an unconverted store's padding is left out of the quota", async (t) => {
  for (const format of [2, 3] as const) {
    const environment = new LmdbEnvironment(await createStore(t, 4096, format), MAP_BYTES);
    environment.write(0, () => {
      for (let main = 2; main < 32; main++)
        environment.append('key', encodeRevisionKey(main, 0, false), drawValue(main, 4200));
    });
    const { bytesInUse, quotaBytes } = environment.size();
    await environment.close();
    assert.equal(bytesInUse - quotaBytes, format === 2 ? 20 * 4096 : 0);
  }
});

const LAYOUT = { format: 3, pageBytes: 4096 } as const;
/** Two pieces in leaves, and two in pages. */
const LARGE_BYTES = 10_500;
const keyOf = (main: number): Uint8Array => encodeRevisionKey(main, 0, false);

async function storeOf(
  t: TestContext,
  lengths: readonly number[],
  change = (_: LmdbEnvironment): void => {},
) {
  const directory = await createStore(t, 4096);
  const environment = new LmdbEnvironment(directory, MAP_BYTES);
  environment.write(0, () => {
    for (const [at, length] of lengths.entries())
      environment.append('key', keyOf(at + 2), drawValue(at + 2, length));
    change(environment);
  });
  await environment.close();
  return directory;
}

const DAMAGES: Record<string, (environment: LmdbEnvironment, piece: number) => void> = {
  missing: (environment, piece) => environment.takeRecord(pieceKey(keyOf(3), piece)),
  'from another value of the same revision': (environment, piece) => {
    const other = cutValue(keyOf(3), drawValue(9, LARGE_BYTES), pieceEnds(LARGE_BYTES, LAYOUT) ?? []);
    environment.putBackRecord(pieceKey(keyOf(3), piece), other[piece] as Uint8Array);
  },
  'from another revision': (environment, piece) => {
    const other = environment.takeRecord(pieceKey(keyOf(2), piece)) as Uint8Array;
    for (const main of [2, 3]) environment.putBackRecord(pieceKey(keyOf(main), piece), other);
  },
};

for (const [name, damage] of Object.entries(DAMAGES)) {
  test(`a piece that is ${name} is damage to every reader, and to that revision only`, async (t) => {
    for (const following of [[], [10], [LARGE_BYTES]]) {
      for (let piece = 0; piece < recordCount(LARGE_BYTES, LAYOUT); piece++) {
        const lengths = [LARGE_BYTES, LARGE_BYTES, ...following];
        const directory = await storeOf(t, lengths, (environment) => damage(environment, piece));
        const path = storeFilePath(directory);
        const isDamage = (error: Error) =>
          error instanceof StoreDamageError && /revision 3\.0/.test(error.message);
        await assert.rejects(
          scanStoreFile(path, () => {}),
          isDamage,
        );
        await assert.rejects(snapshotFileOf(directory), isDamage);

        const intact = following.length === 0 ? [2] : [2, 4];
        const [visited, reports]: [number[], string[]] = [[], []];
        await scanStoreFile(path, (_, page, start, end) => visited.push(mainOf(page.subarray(start, end))), {
          onMismatch: (text) => reports.push(text),
        });
        assert.deepEqual([visited, reports.length], [intact, 1]);

        const file = openSync(path, 'r');
        for (const withValues of [false, true]) {
          const left: string[] = [];
          const options = {
            bucket: 'key',
            format: 3,
            withValues,
            onMismatch: (text: string) => left.push(text),
          } as const;
          const runs = Array.from(bucketRuns(file, readNewestMeta(file), options), ({ bytes, sizes }) => [
            mainOf(bytes.subarray(0, sizes[0])),
            sizes[1],
          ]);
          assert.deepEqual([runs, left.length], [intact.map((main) => [main, lengths[main - 2]]), 1]);
        }
        closeSync(file);

        const remains = new StoreRemains(path);
        const salvage = salvageStore(remains, remains.commits[0]);
        assert.deepEqual(
          Array.from(remains.revisions(), ({ key }) => mainOf(key)),
          intact,
        );
        assert.ok(salvage.lacks(Buffer.from(keyOf(3))) && salvage.doubtful.length === 1);
        remains.close();

        const environment = new LmdbEnvironment(directory, MAP_BYTES);
        const reads = { begin() {}, end() {}, proceed() {} } as never;
        assert.throws(() => environment.get('key', keyOf(3)), isDamage);
        assert.throws(() => environment.read('key', undefined, undefined, 0, ALL), isDamage);
        assert.throws(() => environment.revisions.scan(keyOf(2), ALL, () => true), isDamage);
        assert.throws(() => environment.revisions.read(keyOf(2), keyOf(9), ALL, ALL, reads), isDamage);
        assert.deepEqual(environment.get('key', keyOf(2)), drawValue(2, LARGE_BYTES));
        await environment.close();
      }
    }
  });
}

test('whichever page is lost, a salvage returns only whole values, and is exact once it is offered the others', async (t) => {
  const lengths = [10, 2300, 400_000, 10_500, 3000, 2300, 2300, 7000, 10, 4100, 6000, 9000];
  const path = storeFilePath(await storeOf(t, lengths));
  const sound = readFileSync(path);
  const originals = lengths.map(
    (length, at) => [Buffer.from(keyOf(at + 2)), drawValue(at + 2, length)] as const,
  );
  let losses = 0;
  for (let page = 2 * 4096; page < sound.length; page += 4096) {
    writeFileSync(path, Buffer.from(sound).fill(0, page, page + 4096));
    const remains = new StoreRemains(path);
    const [commit] = remains.commits;
    // Without the main leaf of the last commit, there is no count to compare with.
    if (commit?.trees.get('key')?.records) {
      const left = new Map(originals.map(([key, value]) => [mainOf(key), value]));
      const take = (_: string, key: Buffer, value: Buffer): void => {
        assert.ok(left.get(mainOf(key))?.equals(value) && left.delete(mainOf(key)));
      };
      const { lostRecords } = salvageStore(remains, commit, { builder: { append: take, put: take } });
      assert.equal(
        lostRecords,
        [...left.values()].reduce((sum, { length }) => sum + recordCount(length, remains), 0),
      );
      const filled = salvageStore(remains, commit, {
        spares: (offer) => {
          for (const [key, value] of originals) offer(key, value);
        },
      });
      assert.deepEqual([filled.lostRecords, filled.doubtful], [0, []]);
      losses += left.size;
    }
    remains.close();
  }
  assert.ok(losses > 100, `${losses}`);
});
