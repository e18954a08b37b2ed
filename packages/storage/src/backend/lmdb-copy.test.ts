import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { LmdbCopy } from './lmdb-copy.ts';
import { LmdbEnvironment } from './lmdb-environment.ts';
import { encodeRevisionKey } from './revision-key.ts';

const MAP_BYTES = 2 ** 28;
const SIZES = [1, 300, 2000, 5000, 70_000, 1_500_000, 9];

for (const format of [1, 2] as const) {
  test(`a copy by records keeps values of every size across its slices, in format ${format}`, async (t) => {
    const directory = mkdtempSync(join(tmpdir(), 'quorate-copy-'));
    t.after(() => rmSync(directory, { recursive: true }));
    const from = new LmdbEnvironment(join(directory, 'from'), MAP_BYTES, { format });
    from.write(0, () => {
      for (let main = 1; main <= 60; main++) {
        const value = Buffer.alloc(SIZES[main % SIZES.length] as number, `${main},`);
        from.append('key', encodeRevisionKey(main, main % 3, main % 5 === 0), value);
      }
    });
    from.refresh();
    const copy = new LmdbCopy(from, join(directory, 'to'), MAP_BYTES);
    await copy.run(Number.POSITIVE_INFINITY);
    const [expected, copied] = [from, copy.environment].map((one) =>
      one.read('key', undefined, undefined, 0, MAP_BYTES),
    );
    await Promise.all([from.close(), copy.environment.close()]);
    assert.equal(copied?.length, 60);
    assert.deepEqual(copied, expected);
  });
}
