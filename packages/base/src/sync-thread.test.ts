import assert from 'node:assert/strict';
import { closeSync, mkdtempSync, openSync, rmSync, writeSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { SyncThread } from './sync-thread.ts';

test('a sync has exactly one outcome, whether it is in time, overdue or failed', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-sync-'));
  const file = openSync(join(directory, 'file'), 'w');
  t.after(() => {
    closeSync(file);
    rmSync(directory, { recursive: true });
  });
  const thread = new SyncThread();
  while (!thread.isReady) await sleep(5);
  const sync = (descriptor: number, waitMs: number): Promise<unknown> =>
    new Promise((resolve) => {
      const late = (error: NodeJS.ErrnoException | undefined): void => resolve(error?.code ?? 'late');
      if (thread.sync(descriptor, waitMs, late)) resolve('in time');
      else assert.equal(thread.isReady, false);
    });

  const NOT_OPEN = 2 ** 30;
  const outcomes = new Set<unknown>();
  for (let round = 0; round < 20; round++) {
    writeSync(file, 'x');
    outcomes.add(await sync(file, 0));
    assert.equal(await sync(NOT_OPEN, 0), 'EBADF');
    assert.equal(await sync(NOT_OPEN, 60_000), 'EBADF');
  }
  assert.ok(outcomes.has('late'));
  assert.equal(await sync(file, 60_000), 'in time');
});
