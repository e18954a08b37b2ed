// Damages a member's files at random, and compares the repaired member and the report with the undamaged one.

import assert from 'node:assert/strict';
import { cpSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { type Random, seededRandom } from '@quorate/base';
import { commitSeed, testDirectory } from '@quorate/base/testing';
import type { Member } from '@quorate/server/internal';
import { rewriteStore, scanStoreFile } from '@quorate/storage';
import {
  type Contents,
  contentsOf,
  overwrite,
  purge,
  put,
  repair,
  segmentsOf,
  storedKeysOf,
  storeOf,
  takeSnapshot,
  withMember,
  writeAtRandom,
} from './testing/single-member.ts';

const SEED = commitSeed();
const ROUNDS = Number(process.env['TEST_ROUNDS'] ?? 8);
const LMDB_MAGIC = 0xbeefc0de;
/** Commits by a timer would give a seed another page layout in each run. */
const EXPLICIT_COMMITS = { backendBatchIntervalMs: 3_600_000 };

/** @param earlier the file before its last commit @returns what it did */
function damageStore(path: string, earlier: Buffer, random: Random, round: number): string {
  const file = readFileSync(path);
  const pageBytes = file.readUInt32LE(48);
  const pages = Array.from({ length: file.length / pageBytes }, (_, number) => number);
  const bytesOf = (number: number): Buffer => file.subarray(number * pageBytes, (number + 1) * pageBytes);
  const pick = <T>(items: readonly T[]): T => items[random.nextBelow(items.length)] as T;
  const branches = pages.filter((number) => bytesOf(number).readUInt16LE(18) === 1);
  const withoutKeys = pages.filter((number) => !bytesOf(number).includes('....'));
  const some = (among: number[]): number[] =>
    Array.from({ length: 1 + random.nextBelow(5) }, () => pick(among));
  const choices = [
    [0, 1],
    some(pages),
    branches,
    some(withoutKeys),
    [pick([0, 1]), ...some(pages)],
    [...branches, pick(pages)],
    some(pages),
  ];
  const targets = choices[round % (choices.length + 1)];
  if (targets === undefined) {
    truncateSync(path, random.nextBelow(file.length));
    return 'truncated';
  }
  const done = targets.map((number) => {
    const way = pick(['zeros', 'noise', 'sector', 'bits', 'misplaced', 'a dropped write'] as const);
    const page = Buffer.from(bytesOf(way === 'misplaced' ? pick(pages.slice(2)) : number));
    const sector = 512 * random.nextBelow(pageBytes / 512);
    if (way === 'zeros') page.fill(0);
    else if (way === 'noise') random.fill(page);
    else if (way === 'sector') page.fill(0, sector, sector + 512);
    else if (way === 'a dropped write')
      page.fill(0).set(earlier.subarray(number * pageBytes, (number + 1) * pageBytes));
    else if (way === 'bits') {
      for (const at of [random.nextBelow(64), pageBytes - 1 - random.nextBelow(700)])
        page.writeUInt8(page.readUInt8(at) ^ (1 << random.nextBelow(8)), at);
    }
    overwrite(path, number * pageBytes, page);
    return `${way} in page ${number}`;
  });
  return done.join(', ');
}

/** Flipped bits, a blank sector or a dropped write can leave both meta pages usable. */
function hasBothMetaPages(path: string, pageBytes: number): boolean {
  const file = readFileSync(path);
  return [0, pageBytes].every((start) => file.readUInt32LE(start + 24) === LMDB_MAGIC);
}

function damageWal(dataDir: string, random: Random): string {
  const segments = segmentsOf(dataDir);
  // Nothing could show the loss of the very last sector, if the store is lost too.
  const path = segments[random.nextBelow(segments.length - 1)] as string;
  const [position, sector] = [512 * random.nextBelow(64), Buffer.alloc(512)];
  overwrite(path, position, random.nextBelow(2) === 0 ? sector : random.fill(sector));
  return `, offset ${position} of ${path}`;
}

/** Whatever differs from the truth must be in the report. @param repaired the keys before the first start */
function checkIncomplete(report: string, repaired: Contents['keys'], found: Contents, truth: Contents): void {
  const ranges = [...report.matchAll(/Revisions in doubt: ([^.]*)\./g)]
    .flatMap(([, list]) => String(list).split(', '))
    .map((text) => text.replace(' and later', ' to Infinity').split(' to ').map(Number));
  const isInDoubt = (revision = 0): boolean =>
    ranges.some(([first = 0, last = first]) => revision >= first && revision <= last);
  for (const key of new Set([...truth.keys.keys(), ...found.keys.keys()])) {
    const [right, got] = [truth.keys.get(key), repaired.get(key)];
    assert.equal(found.keys.get(key)?.record, got?.record, `the start changed ${key}`);
    assert.ok(
      right?.record === got?.record || isInDoubt(right?.revision) || isInDoubt(got?.revision),
      `${key} has revision ${got?.revision} instead of ${right?.revision}`,
    );
  }
  if (!/leases/i.test(report)) assert.deepEqual(found.leases, truth.leases);
  if (!/users|roles|authentication/i.test(report)) assert.deepEqual(found.users, truth.users);
  if (!/v2/.test(report)) assert.deepEqual(found.v2, truth.v2);
  assert.deepEqual(found.members, truth.members);
  assert.ok(found.revision > 1e9);
}

for (const kind of ['young store', 'old store', 'store and WAL']) {
  test(`the repair of a damaged ${kind} is exact, except for what it reports (TEST_SEED=${SEED})`, async (t) => {
    const directory = testDirectory(t);
    const [original, dataDir] = [join(directory, 'original'), join(directory, 'data')];
    const random = seededRandom(SEED);
    const deletes: Contents['keys'] = new Map();
    const write = async (member: Member): Promise<void> => {
      for (const [key, change] of await writeAtRandom(member, random, 150))
        if (change.record === undefined) deletes.set(key, change);
    };
    const index = await withMember(
      original,
      async (member) => {
        await write(member);
        return member.appliedIndex();
      },
      EXPLICIT_COMMITS,
    );
    await takeSnapshot(original, index);
    let earlier = Buffer.alloc(0);
    const truth = await withMember(
      original,
      async (member) => {
        await write(member);
        await member.backend.forceCommit();
        earlier = readFileSync(storeOf(original));
        for (let at = 0; at < 5; at++) await put(member, `key-${at}`, 'last');
        return contentsOf(member);
      },
      EXPLICIT_COMMITS,
    );
    // A lost delete is in doubt even if a compaction has since removed its record.
    const withDeletes = { ...truth, keys: new Map([...deletes, ...truth.keys]) };
    if (kind === 'old store') purge(original, 2);
    const outcomes = { harmless: 0, complete: 0, incomplete: 0 };
    for (let round = 0; round < ROUNDS; round++) {
      rmSync(dataDir, { recursive: true, force: true });
      cpSync(original, dataDir, { recursive: true, filter: (path) => !path.endsWith('reserve') });
      const store = storeOf(dataDir);
      const damage =
        damageStore(store, earlier, random, round) +
        (kind === 'store and WAL' ? damageWal(dataDir, random) : '');
      const mayBeHarmless = round === 0 && hasBothMetaPages(store, earlier.readUInt32LE(48));
      let report = '';
      try {
        report = await repair(dataDir, kind === 'young store' ? [] : ['--accept-data-loss']);
        // As a start does, before it opens the store.
        const scan = await scanStoreFile(store, () => {});
        if (report === '' && scan.freeListDamage !== undefined) await rewriteStore(dirname(store), scan);
        const outcome =
          report === '' ? 'harmless' : report.includes('is complete') ? 'complete' : 'incomplete';
        const repaired = outcome === 'incomplete' ? await storedKeysOf(dataDir) : undefined;
        const found = await withMember(dataDir, contentsOf);
        outcomes[outcome]++;
        if (round === 0 && kind !== 'store and WAL')
          assert.match(outcome, mayBeHarmless ? /^(complete|harmless)$/ : /^complete$/);
        if (repaired !== undefined) checkIncomplete(report, repaired, found, withDeletes);
        else assert.deepEqual(found, truth);
      } catch (cause) {
        throw new Error(`round ${round}: ${damage}\n${report}\n${String(cause).slice(0, 2000)}`, { cause });
      }
    }
    t.diagnostic(JSON.stringify(outcomes));
    assert.ok(outcomes.complete + outcomes.incomplete > 0);
  });
}
