// Replays a journal, simulates a power loss at many points, and checks the store that remains.
import { strict as assert } from 'node:assert';
import { mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Random, systemClock } from '@quorate/base';
import { encodeRevisionKey, LmdbBackend } from '@quorate/storage';
import { Disk } from './disk.ts';
import type { Operation } from './journal.ts';
import { encodeNumber, metaKeys, recordSum } from './ledger.ts';
import { LmdbFile } from './lmdb-file.ts';

const STORE = 'db.lmdb/data.mdb';

/** The power fails after one in this many operations, */
const OPERATIONS_A_LOSS = 6;
/** and after each of this many operations that follow a rename. */
const AFTER_RENAME = 4;
/** One in this many remaining stores is opened and written to, as is each one that remains right after a rename. */
const LOSSES_AN_OPENING = 100;

export interface CheckOptions {
  readonly random: Random;
  /** The directory in which stores are written for opening. A store that fails stays there. */
  readonly directory: string;
}

export interface CheckReport {
  losses: number;
  opened: number;
}

/** @throws Error about the first store that is not whole, or lacks a commit that had been forced */
export async function checkPowerLosses(
  operations: readonly Operation[],
  { random, directory }: CheckOptions,
): Promise<CheckReport> {
  const disk = new Disk();
  const report = { losses: 0, opened: 0 };
  let forced = 0;
  let sinceRename = Number.POSITIVE_INFINITY;
  for (const [at, operation] of operations.entries()) {
    if (operation.path === 'forced' && operation.kind === 'write') forced = operation.bytes.readUInt32BE();
    else disk.do(operation);
    sinceRename = operation.kind === 'rename' ? 0 : sinceRename + 1;
    // Before the first forced commit, the store need not exist, because the log holds everything.
    if (forced === 0 || (sinceRename > AFTER_RENAME && random.nextBelow(OPERATIONS_A_LOSS) > 0)) continue;
    const files = disk.afterPowerLoss(random);
    report.losses++;
    try {
      const store = files.get(STORE);
      assert(store !== undefined, 'there is a store');
      const index = checkStore(store);
      assert(index >= forced, `commit ${forced} was forced, the store has ${index}`);
      if (sinceRename > 0 && random.nextBelow(LOSSES_AN_OPENING) > 0) continue;
      report.opened++;
      layOut(files, directory);
      await goOn(join(directory, dirname(STORE)), index, random);
      assert.equal(checkStore(readFileSync(join(directory, STORE))), index + 1);
    } catch (error) {
      layOut(files, directory);
      const { message } = error as Error;
      throw new Error(`loss of power after operation ${at}, files in ${directory}: ${message}`, {
        cause: error,
      });
    }
  }
  return report;
}

function layOut(files: ReadonlyMap<string, Buffer>, directory: string): void {
  rmSync(directory, { recursive: true, force: true });
  for (const [path, bytes] of files) {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), bytes);
  }
}

/** @returns the number of the commit whose data the file holds. @throws AssertionError when it is not whole */
function checkStore(file: Buffer): number {
  let sum = 0;
  let index = 0;
  let expected = -1;
  new LmdbFile(file).check((bucket, key, value) => {
    if (bucket !== 'meta') sum = (sum + recordSum(key, value)) >>> 0;
    else if (key.equals(metaKeys.index)) index = value.readUInt32BE();
    else if (key.equals(metaKeys.sum)) expected = value.readUInt32BE();
  });
  assert.equal(sum, expected, `the records are those of commit ${index}`);
  return index;
}

/** The product's own backend opens what is left, finds the commit, removes half of the revisions and adds others. */
async function goOn(directory: string, index: number, random: Random): Promise<void> {
  const backend = new LmdbBackend({
    clock: systemClock,
    directory,
    onError: (error) => {
      throw error;
    },
  });
  const read = (key: Uint8Array): number => Buffer.from(backend.get('meta', key) ?? []).readUInt32BE();
  assert.equal(read(metaKeys.index), index);
  let sum = read(metaKeys.sum);
  let last = 0;
  const all = Number.POSITIVE_INFINITY;
  for (const { main, value } of backend.readRevisions(0, 0, Number.MAX_SAFE_INTEGER, all, all)) {
    last = main;
    if (random.nextBelow(2) === 0) continue;
    sum -= recordSum(encodeRevisionKey(main, 0, false), value);
    backend.deleteRevision(main, 0, false);
  }
  const value = Buffer.alloc(300, 'n');
  for (let main = last + 1; main <= last + 500; main++) {
    sum += recordSum(encodeRevisionKey(main, 0, false), value);
    backend.appendRevision(main, 0, false, value, 0, value.length);
  }
  backend.put('meta', metaKeys.index, encodeNumber(index + 1));
  backend.put('meta', metaKeys.sum, encodeNumber(((sum % 2 ** 32) + 2 ** 32) % 2 ** 32));
  await backend.close();
}
