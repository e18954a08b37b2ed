import assert from 'node:assert/strict';
import { readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { systemClock } from '@quorate/base';
import { combinations, needsUnix, subsets, testDirectory } from '@quorate/base/testing';
import { MemoryBackend } from '@quorate/storage';
import { silentLogger } from '../../contracts/logger.ts';
import { TestClock } from '../../member/testing/test-clock.ts';
import { type StoreFile, storeSource } from '../../peer/snapshot-files/store-source.ts';
import { BackupDirectory } from './backup-directory.ts';
import { RETRY_MS } from './limits.ts';
import { BackupScheduler } from './scheduler.ts';

const HOUR_MS = 3_600_000;

test(
  'backups are taken when due and rotated; a failed one leaves and removes nothing',
  needsUnix('file modes'),
  async (t) => {
    const directory = testDirectory(t);
    const named = (hour: number): string => `a-2030-01-01T0${hour}0000.000Z.db`;
    // The first is unreadable, so its history is unknown.
    const foreign = ['a-2029-01-01T000000.000Z.db', 'a-notes.db', 'b-2020-01-01T000000.000Z.db'];
    for (const name of [...foreign, `${named(0)}.part`]) writeFileSync(join(directory, name), '');
    const counters = { lastSuccessWallMs: 0, failures: 0 };
    const errors: unknown[] = [];
    const ignore = (): void => {};
    /** A new scheduler each time, as after a restart. */
    const runAt = (hour: number, fault: Partial<StoreFile> = {}): Promise<number> =>
      new BackupScheduler({
        settings: { directory, intervalMs: HOUR_MS, keep: 2 },
        directory: new BackupDirectory(directory, 'a-', []),
        openSnapshot: async () => {
          const source = storeSource(new MemoryBackend({ clock: systemClock, onError: assert.ifError }));
          await source.pin();
          return { ...(await source.plan([])), ...fault };
        },
        history: () => '',
        counters,
        clock: { ...systemClock, wallMs: () => Date.UTC(2030, 0) + hour * HOUR_MS },
        logger: {
          debug: ignore,
          info: ignore,
          warn: ignore,
          error: (_text, fields) => void errors.push(fields?.['error']),
        },
      }).run();
    const expectHours = (...hours: number[]): void =>
      assert.deepEqual(readdirSync(directory).sort(), [...hours.map(named), ...foreign].sort());

    assert.equal(await runAt(1), HOUR_MS);
    assert.equal(await runAt(1.5), HOUR_MS / 2);
    await runAt(2);
    expectHours(1, 2);
    assert.equal(statSync(join(directory, named(1))).mode & 0o777, 0o600);

    assert.equal(await runAt(3, { digest: async () => Buffer.alloc(32) }), RETRY_MS);
    await runAt(3, { read: () => Promise.reject(new Error('unreadable')) });
    await runAt(3, { sizeBytes: Number.MAX_SAFE_INTEGER });
    assert.match(errors.join(), /SHA-256.*unreadable.*not enough disk space/);
    assert.deepEqual(counters, { lastSuccessWallMs: Date.UTC(2030, 0, 1, 2), failures: 3 });
    expectHours(1, 2);

    await runAt(3);
    expectHours(2, 3);
    await runAt(0); // the clock was set back
    expectHours(0, 3);
    await runAt(1); // a backup dated in the future does not displace a recent one
    expectHours(0, 1);
  },
);

test('in every small directory, rotation keeps the newest backups and all other files', async (t) => {
  const directory = testDirectory(t);
  const named = (hour: number): string => `a-2030-01-01T0${hour}0000.000Z.db`;
  const others = ['a-2029-13-01T000000.000Z.db', `a-${named(1)}`, 'b-2030-01-01T010000.000Z.db.part'];
  for (const { hours, keep } of combinations({ hours: subsets([1, 2, 4, 5]), keep: [0, 1, 2, 3] })) {
    for (const name of [...others, ...hours.map(named)]) writeFileSync(join(directory, name), '');
    const backups = new BackupDirectory(directory, 'a-', []);
    backups.ofHistory = async (all) => all;
    backups.add = async () => {
      writeFileSync(join(directory, named(3)), '');
      return join(directory, named(3));
    };
    await new BackupScheduler({
      settings: { directory, intervalMs: HOUR_MS, keep },
      directory: backups,
      openSnapshot: async () => ({ sizeBytes: 0 }) as StoreFile,
      history: () => '',
      counters: { lastSuccessWallMs: 0, failures: 0 },
      clock: { ...systemClock, wallMs: () => Date.UTC(2030, 0, 1, 3) },
      logger: silentLogger,
    }).run();
    // A date in the future is from before the clock was corrected.
    const newestFirst = [3, ...([2, 1, 5, 4] as const).filter((hour) => hours.includes(hour))];
    const kept = newestFirst.slice(0, keep || undefined).map(named);
    assert.deepEqual(readdirSync(directory).sort(), [...kept, ...others].sort());
    for (const name of kept) rmSync(join(directory, name));
  }
});

test('a scheduler waits as long as each run says, until it is stopped', async (t) => {
  for (const isRunning of [false, true]) {
    const clock = new TestClock();
    const scheduler = new BackupScheduler({ clock } as never);
    const run = t.mock.method(scheduler, 'run', async () => HOUR_MS);
    scheduler.start();
    await clock.advance(2 * HOUR_MS - 1);
    assert.equal(run.mock.callCount(), 2);
    if (isRunning) clock.step(Infinity);
    scheduler.stop();
    await clock.turns(1);
    assert.equal(clock.pendingTimers, 0);
  }
});
