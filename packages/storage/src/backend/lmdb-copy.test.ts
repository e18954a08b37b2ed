import assert from 'node:assert/strict';
import { closeSync, existsSync, openSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { readNewestMeta } from '../pages/packer.ts';
import { checkPinnedPages } from '../pages/scan.ts';
import { maxRemovalsPerCommit, maxRemovedBytesPerTransaction } from './limits.ts';
import { LmdbCopy } from './lmdb-copy.ts';
import { dataFileName, LmdbEnvironment } from './lmdb-environment.ts';
import { encodeRevisionKey } from './revision-key.ts';

const MAP_BYTES = 2 ** 28;
const SIZES = [1, 300, 2000, 5000, 70_000, 1_500_000, 9];

for (const format of [1, 2] as const) {
  test(`a copy by records keeps values of every size across its slices, in format ${format}`, async (t) => {
    const directory = testDirectory(t);
    const from = new LmdbEnvironment(join(directory, 'from'), MAP_BYTES, { format });
    from.write(0, () => {
      for (let main = 1; main <= 60; main++) {
        const value = Buffer.alloc(SIZES[main % SIZES.length] as number, `${main},`);
        from.append('key', encodeRevisionKey(main, main % 3, main % 5 === 0), value);
      }
    });
    from.refresh();
    const copy = new LmdbCopy(from, join(directory, 'to'), MAP_BYTES);
    await copy.run({ bytesInUse: from.pageBytes, slackPages: 1 });
    const [expected, copied] = [from, copy.environment].map((one) =>
      one.read('key', undefined, undefined, 0, MAP_BYTES),
    );
    await Promise.all([from.close(), copy.environment.close()]);
    assert.equal(copied?.length, 60);
    assert.deepEqual(copied, expected);
  });
}

for (const [sizes, removesEvery] of [
  [[1400, 1400, 1300], 2],
  [[51, 1950, 1950, 5000, 700], 2],
  [[1500], 14],
] as const) {
  test(`a copy fits the room that was computed for its merged pages, with values of ${sizes} bytes`, async (t) => {
    const directory = testDirectory(t);
    const from = new LmdbEnvironment(join(directory, 'from'), MAP_BYTES);
    from.write(0, () => {
      for (let main = 1; main <= 2000; main++)
        from.append(
          'key',
          encodeRevisionKey(main, 0, false),
          Buffer.alloc(sizes[main % sizes.length] as number),
        );
      for (let main = 1; main <= 2000; main += removesEvery)
        from.bucket('key').removeSync(encodeRevisionKey(main, 0, false));
    });
    from.refresh();
    const path = join(directory, 'from', dataFileName);
    const file = openSync(path, 'r');
    const slackPages = [...checkPinnedPages(path, file, () => readNewestMeta(file))].at(-1) as number;
    closeSync(file);
    const usage = { bytesInUse: from.size().bytesInUse, slackPages };
    const freeBytes = usage.bytesInUse - slackPages * from.pageBytes;
    t.mock.method(nodeDisk, 'space', () => ({ freeBytes, totalBytes: MAP_BYTES }));
    const copy = new LmdbCopy(from, join(directory, 'to'), MAP_BYTES);
    await copy.run(usage, 0);
    const share = copy.environment.size().bytesInUse / freeBytes;
    await Promise.all([from.close(), copy.environment.close()]);
    assert.ok(share > 0.98 && share <= 1, `${share}`);
  });
}

for (const [count, valueBytes, maxFreedBytes] of [
  [3 * maxRemovalsPerCommit, 4000, maxRemovalsPerCommit * 4000],
  [(2 * maxRemovedBytesPerTransaction) / 2 ** 20, 2 ** 20, maxRemovedBytesPerTransaction],
] as const) {
  test(`a copy repeats a compaction of ${valueBytes}-byte values in transactions that each free few pages`, async (t) => {
    const directory = testDirectory(t);
    const from = new LmdbEnvironment(join(directory, 'from'), MAP_BYTES);
    const mains = Array.from({ length: count }, (_, at) => at + 1);
    const value = Buffer.alloc(valueBytes);
    from.write(0, () => {
      for (const main of [...mains, count + 1]) from.append('key', encodeRevisionKey(main, 0, false), value);
    });
    const copy = new LmdbCopy(from, join(directory, 'to'), MAP_BYTES);
    await copy.run({ bytesInUse: from.pageBytes, slackPages: 0 }, 0);
    const removals = Float64Array.from(mains.flatMap((main) => [main, 0]));
    const none = new Float64Array();
    copy.note({
      kind: 'commit',
      id: 1,
      flush: false,
      bytes: Buffer.alloc(0),
      appends: none,
      removals,
      changes: none,
    });
    const to = copy.environment;
    const write = to.write.bind(to);
    const freed: number[] = [];
    t.mock.method(to, 'write', (bytes: number, action: () => void) => {
      const before = to.size().bytesInUse;
      write(bytes, action);
      freed.push(before - to.size().bytesInUse);
    });
    await copy.finish(() => {});
    const left = to.read('key', undefined, undefined, 0, MAP_BYTES).map(({ key }) => key);
    await Promise.all([from.close(), to.close()]);
    assert.deepEqual(left, [encodeRevisionKey(count + 1, 0, false)]);
    assert.ok(Math.max(...freed) < 1.2 * maxFreedBytes, `${freed}`);
  });
}

test('an aborted copy ends early, and leaves nothing behind', async (t) => {
  const directory = testDirectory(t);
  const from = new LmdbEnvironment(join(directory, 'from'), MAP_BYTES);
  from.write(0, () => void from.append('key', encodeRevisionKey(1, 0, false), Buffer.alloc(10)));
  for (const mergesPages of [false, true]) {
    const copy = new LmdbCopy(from, join(directory, 'to'), MAP_BYTES);
    const running = copy.run({ bytesInUse: from.pageBytes, slackPages: 0 }, 0, { mergesPages });
    copy.controller.abort();
    await assert.rejects(running, /aborted/);
    assert.equal(existsSync(join(directory, 'to')), false);
  }
  await from.close();
});
