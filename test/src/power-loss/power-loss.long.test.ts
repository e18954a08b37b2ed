import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, realpathSync, rmdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { commitSeed } from '@quorate/base/testing';
import { roundsOr } from '../harness/settings.ts';
import { checkPowerLosses } from './check.ts';
import type { Operation } from './journal.ts';
import { Recorder, whyNot } from './recording.ts';

const seeds = roundsOr(2);
const firstSeed = commitSeed();
const COMMITS = 250;
const FRAGMENTED_COMMITS = 80;

const skip = whyNot();
const directory = mkdtempSync(join(realpathSync(tmpdir()), 'quorate-power-loss-'));
const recorder = new Recorder(directory);
let recorded: Operation[] = [];

before(async () => {
  if (skip === false) await recorder.compile();
});
after(() => {
  recorder.clear();
  // What a failure leaves is kept.
  if (readdirSync(directory).length === 0) rmdirSync(directory);
});

test('a loss of power leaves the store whole, with every commit that was forced', { skip }, async (t) => {
  let losses = 0;
  let opened = 0;
  for (let seed = firstSeed; seed < firstSeed + seeds; seed++) {
    const operations = await recorder.record(seed, COMMITS);
    const left = join(directory, `seed-${seed}`);
    const report = await checkPowerLosses(operations, { random: seededRandom(seed), directory: left });
    losses += report.losses;
    opened += report.opened;
    rmSync(left, { recursive: true, force: true });
  }
  t.diagnostic(`${losses} losses of power in ${seeds} lives of a store; ${opened} were opened and went on`);
});

test('so does a loss of power in a fragmented store', { skip }, async (t) => {
  for (let seed = firstSeed; seed < firstSeed + roundsOr(1); seed++) {
    const operations = await recorder.record(seed, FRAGMENTED_COMMITS, 'fragmented');
    const left = join(directory, `fragmented-${seed}`);
    const { losses } = await checkPowerLosses(operations, { random: seededRandom(seed), directory: left });
    t.diagnostic(`${losses} losses of power`);
    rmSync(left, { recursive: true, force: true });
  }
});

const store = 'db.lmdb/data.mdb';
const copy = 'db.lmdb.defrag/data.mdb';
const isSync = ({ kind, path }: Operation, of: string): boolean => kind === 'sync' && path === of;

/** What a store would have done that leaves syncs out. */
const mistakes: Record<string, (operations: Operation[]) => Operation[]> = {
  'every third flush of a commit': (operations) => {
    let flushes = 0;
    return operations.filter((operation) => !isSync(operation, store) || ++flushes % 3 > 0);
  },
  'the last flush of a defragmented copy': (operations) =>
    operations.filter((operation, at) => {
      if (!isSync(operation, copy)) return true;
      const next = operations.slice(at + 1).find(({ kind, path }) => kind === 'rename' || path === copy);
      return next?.kind !== 'rename';
    }),
  'the flush of the names after a defragmentation': (operations) =>
    operations.filter((operation) => !isSync(operation, 'db.lmdb')),
};

for (const [name, leaveOut] of Object.entries(mistakes)) {
  test(`it would be seen if this were missing: ${name}`, { skip }, async () => {
    // A fixed workload, because not every one depends on each of these syncs.
    if (recorded.length === 0) recorded = await recorder.record(2, COMMITS);
    const operations = leaveOut(recorded);
    assert.ok(operations.length < recorded.length, 'something is left out');
    const check = async (): Promise<void> => {
      for (let seed = 1; seed <= 10; seed++) {
        await checkPowerLosses(operations, {
          random: seededRandom(seed),
          directory: join(directory, 'mistake'),
        });
      }
    };
    await assert.rejects(check, /loss of power after operation/);
    rmSync(join(directory, 'mistake'), { recursive: true });
  });
}
