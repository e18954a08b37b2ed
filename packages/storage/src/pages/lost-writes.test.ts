import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { seededRandom, systemClock } from '@quorate/base';
import { commitSeed, testDirectory } from '@quorate/base/testing';
import { LmdbBackend, StoreDamageError, storeFilePath } from '../backend/index.ts';
import { pageBytes } from '../testing/page-size.ts';
import { readFreeTree, readMeta } from './format.ts';
import { StoreRemains } from './remains.ts';
import { salvageStore } from './salvage.ts';
import { scanStoreFile } from './scan.ts';

const SEED = commitSeed();
const ROUNDS = Number(process.env['TEST_ROUNDS'] ?? 40);

/**
 * Makes small commits that replace records, appends, removals that merge leaves, and defragmentations.
 * After each, it yields the last three versions of the same file, newest first.
 */
async function* commits(t: TestContext): AsyncGenerator<Buffer[]> {
  const directory = join(testDirectory(t), 'db.lmdb');
  const backend = new LmdbBackend({
    clock: systemClock,
    directory,
    onError: assert.ifError,
    commitIntervalMs: 3_600_000,
  });
  const random = seededRandom(SEED);
  let live: number[] = [];
  let next = 2;
  let versions: Buffer[] = [];
  const append = (bytes: number): void => {
    live.push(next);
    backend.appendRevision(next++, 0, false, Buffer.alloc(bytes, next), 0, bytes);
  };
  const setLease = (id: number, step: number): void =>
    backend.put('lease', Buffer.from(`${id}`.padStart(4)), Buffer.from(`${step}`.padEnd(pageBytes / 16)));
  try {
    for (let id = 0; id < 40; id++) setLease(id, 0);
    for (let step = 1; step <= ROUNDS; step++) {
      // The first commits are all small, so that they rotate through the same pages.
      const kind = step < 12 ? 9 : random.nextBelow(10);
      if (kind === 0) await backend.defragment();
      else if (kind < 3) {
        const removed = new Set(live.filter(() => random.nextBelow(3) > 0));
        live = live.filter((main) => !removed.has(main));
        for (const main of removed) backend.deleteRevision(main, 0, false);
      } else {
        if (kind < 5) for (let at = 0; at < 12; at++) append(random.nextBelow(0.7 * pageBytes));
        else append(10);
        setLease(7, step);
        backend.put('meta', Buffer.from('consistent_index'), Buffer.from(`${step}`.padStart(8)));
      }
      await backend.forceCommit();
      versions = [readFileSync(storeFilePath(directory)), ...(kind === 0 ? [] : versions.slice(0, 2))];
      yield versions;
    }
  } finally {
    await backend.close();
  }
}

/** The records of a file with these bytes, or its damage. */
async function scan(path: string, file: Buffer): Promise<string | StoreDamageError> {
  writeFileSync(path, file);
  let text = '';
  try {
    await scanStoreFile(path, (bucket, page, keyStart, keyEnd, bytes, start, end) => {
      text += `${bucket} ${page.toString('hex', keyStart, keyEnd)} ${bytes.toString('latin1', start, Math.min(end, start + 8))}\n`;
    });
    return text;
  } catch (error) {
    if (error instanceof StoreDamageError) return error;
    throw error;
  }
}

/** The offsets of the pieces after the meta pages that differ. */
function changed(before: Buffer, after: Buffer, pieceBytes: number): number[] {
  const offsets: number[] = [];
  for (let at = 2 * pageBytes; at < Math.min(before.length, after.length); at += pieceBytes)
    if (after.compare(before, at, at + pieceBytes, at, at + pieceBytes) !== 0) offsets.push(at);
  return offsets;
}

const transactionOf = (file: Buffer): number =>
  Math.max(...[0, pageBytes].map((at) => readMeta(file.subarray(at))?.transaction ?? 0));

function isDoubtedByRepair(path: string, transaction: number): boolean {
  const remains = new StoreRemains(path);
  const commit = remains.commits.find((one) => one.transaction === transaction);
  const { damagedBuckets, doubtful } = salvageStore(remains, commit);
  remains.close();
  return damagedBuckets.length + doubtful.length > 0;
}

test(`a lost page write of the last commit is damage, or changes no record (TEST_SEED=${SEED})`, async (t) => {
  const path = join(testDirectory(t), 'data.mdb');
  let outdated = 0;
  for await (const [file = assert.fail(), before = file] of commits(t)) {
    const records = await scan(path, file);
    assert.equal(typeof records, 'string', String(records));
    for (const at of changed(before, file, pageBytes)) {
      const copy = Buffer.from(file);
      before.copy(copy, at, at, at + pageBytes);
      const found = await scan(path, copy);
      if (typeof found === 'string') assert.equal(found, records, `page ${at / pageBytes}`);
      else if (found.detail.includes('is outdated')) {
        outdated++;
        assert.ok(isDoubtedByRepair(path, transactionOf(file)), `page ${at / pageBytes}`);
      }
    }
  }
  assert.ok(outdated > 0);
});

test(`the sectors that later commits wrote before a power cut raise no alarm (TEST_SEED=${SEED})`, async (t) => {
  const path = join(testDirectory(t), 'data.mdb');
  const random = seededRandom(SEED);
  for await (const [file, next, durable] of commits(t)) {
    if (file === undefined || next === undefined || durable === undefined) continue;
    const records = await scan(path, durable);
    for (let cut = 0; cut < 6; cut++) {
      // The next commit has flushed its pages but not its meta page, and the one after it has begun.
      const copy: Buffer = Buffer.from(next);
      durable.copy(copy, 0, 0, 2 * pageBytes);
      const pieceBytes = cut % 2 === 0 ? 512 : pageBytes;
      for (const at of changed(next, file, pieceBytes))
        if (random.nextBelow(2) === 0) file.copy(copy, at, at, at + pieceBytes);
      assert.equal(await scan(path, copy), records);
    }
  }
});

test('a wrong entry in the free list of the previous commit raises no alarm', async (t) => {
  const path = join(testDirectory(t), 'data.mdb');
  for await (const [file = assert.fail(), , third] of commits(t)) {
    if (third === undefined) continue;
    const records = await scan(path, file);
    const { root } = readFreeTree(file.subarray(((transactionOf(file) - 1) % 2) * pageBytes));
    for (let page = 2; page < file.length / pageBytes; page++) {
      // The leaf ends with an entry of one of its records.
      file.writeBigUInt64LE(BigInt(page), (root + 1) * pageBytes - 8);
      assert.equal(await scan(path, file), records, `page ${page}`);
    }
    break;
  }
});
