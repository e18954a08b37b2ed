import assert from 'node:assert/strict';
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { SyncThread } from './sync-thread.ts';

test('a write has exactly one outcome, whether it is in time, overdue or failed', async (t) => {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-sync-'));
  const file = openSync(join(directory, 'file'), 'w');
  t.after(() => {
    closeSync(file);
    rmSync(directory, { recursive: true });
  });
  const thread = new SyncThread();
  while (!thread.isReady) await sleep(5);
  let position = 0;
  const sync = (descriptor: number, waitMs: number): Promise<unknown> =>
    new Promise((resolve) => {
      const late = (error: NodeJS.ErrnoException | undefined): void => resolve(error?.code ?? 'late');
      if (thread.write(descriptor, { bytes: Buffer.from('ab'), position, sync: true }, waitMs, late))
        resolve('in time');
      else assert.equal(thread.isReady, false);
    });

  const NOT_OPEN = 2 ** 30;
  const outcomes = new Set<unknown>();
  for (let round = 0; round < 20; round++, position++) {
    outcomes.add(await sync(file, 0));
    assert.equal(await sync(NOT_OPEN, 0), 'EBADF');
    assert.equal(await sync(NOT_OPEN, 60_000), 'EBADF');
  }
  assert.ok(outcomes.has('late'));
  const failure = await new Promise<NodeJS.ErrnoException | undefined>((resolve) =>
    thread.call(['syncDirectory', join(directory, 'café')], resolve),
  );
  assert.match(`${failure?.code} ${failure?.message}`, /^ENOENT .*café/);
  assert.equal(await sync(file, 60_000), 'in time');
  assert.equal(readFileSync(join(directory, 'file'), 'latin1'), `${'a'.repeat(21)}b`);
});
