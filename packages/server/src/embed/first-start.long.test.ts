// A process that is killed leaves its files as they are, so a copy of the data directory stands for a kill at that moment.
import assert from 'node:assert/strict';
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readdirSync,
  readSync,
  statSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { startMember } from './start-member.ts';

/** A first start writes nothing beyond this offset. The rest of a file is preallocated. */
const WRITTEN_BYTES = 2 ** 20;

/** Changes whenever a file is created, renamed or written. */
function stateOf(directory: string): string {
  const describe = (name: string): string => {
    const stat = statSync(join(directory, name), { throwIfNoEntry: false });
    return stat?.isFile() === true ? `${name} ${stat.size} ${stat.blocks}` : name;
  };
  return readdirSync(directory, { recursive: true, encoding: 'utf8' }).map(describe).join();
}

function copySparsely(from: string, to: string): void {
  const stat = statSync(from, { throwIfNoEntry: false });
  if (stat?.isDirectory() === true) {
    mkdirSync(to);
    for (const name of readdirSync(from)) copySparsely(join(from, name), join(to, name));
  } else if (stat !== undefined) {
    const [file, bytes] = [openSync(from, 'r'), Buffer.alloc(WRITTEN_BYTES)];
    writeFileSync(to, bytes.subarray(0, readSync(file, bytes)));
    closeSync(file);
    truncateSync(to, stat.size);
  }
}

test('a member on free ports starts after a kill at each step of its first start', async (t) => {
  const root = testDirectory(t);
  const options = { dataDir: join(root, 'first'), clientPort: 0 };
  const copies = new Map<string, string>();
  const keepState = (): void => {
    if (!existsSync(options.dataDir)) return;
    const state = stateOf(options.dataDir);
    if (copies.has(state)) return;
    const copy = join(root, `killed-${copies.size}`);
    copySparsely(options.dataDir, copy);
    copies.set(state, copy);
  };
  for (const method of ['makeDirectory', 'open', 'rename', 'syncDirectory'] as const) {
    const original = nodeDisk[method] as (...args: unknown[]) => unknown;
    t.mock.method(nodeDisk, method, (...args: unknown[]) => {
      keepState();
      return original.apply(nodeDisk, args);
    });
  }
  const logger = { debug: keepState, info: keepState, warn: keepState, error: keepState };
  const first = await startMember({ ...options, logger });
  const steps = [...copies];
  t.mock.restoreAll();
  await first.stop();

  assert.ok(steps.some(([state]) => /\.wal /.test(state) && !state.includes('record')));
  for (const [state, dataDir] of steps) {
    await using member = await startMember({ ...options, dataDir }).catch((error) =>
      assert.fail(`${error.message}\nafter ${state}`),
    );
    assert.equal(await member.client.put('key', 'value'), 2, state);
  }
});
