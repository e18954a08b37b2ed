import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { type Disk, DiskError } from '@quorate/base';
import { combinations, testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { dataPaths, hasData } from '../datadir/data-dir.ts';
import { setAside } from './local-data.ts';

test('setting data aside loses no file, wherever it is interrupted and however often it happens in one second', (t) => {
  for (const { walDir, failsAt } of combinations({ walDir: [undefined, 'wal'], failsAt: [0, 1, 2, 3] })) {
    const root = testDirectory(t);
    const paths = dataPaths(join(root, 'data'), walDir && join(root, walDir));
    const segments = ['0', '1'].map((digit) =>
      join(paths.walDir, `${digit.padStart(16, '0')}-${digit.padStart(16, '0')}.wal`),
    );
    const unsynced = new Set<string>();
    let renames = 0;
    const disk: Disk = Object.assign(Object.create(nodeDisk), {
      syncDirectory: (path: string) => unsynced.delete(join(path)),
      rename(from: string, to: string) {
        assert.equal(unsynced.size, 0, 'each move is durable before the next');
        if (++renames === failsAt) throw new DiskError('EIO', 'rename', from);
        nodeDisk.rename(from, to);
        unsynced.add(join(dirname(from))).add(join(dirname(to)));
      },
    });
    const written: string[] = [];
    for (let round = 0; round < 3; round++) {
      for (const path of [...segments, paths.boltPath]) {
        mkdirSync(dirname(path), { recursive: true });
        writeFileSync(path, `${round} ${path}`);
        written.push(`${round} ${path}`);
      }
      try {
        setAside(disk, paths, 0);
      } catch (error) {
        assert.match(String(error), /cannot set the data .* aside/);
        assert.ok(renames === failsAt && hasData(disk, paths));
        // A WAL that lacks only its end would start, without its last entries.
        assert.ok(disk.stat(segments[0]!) === undefined || disk.stat(segments[1]!) !== undefined);
        setAside(disk, paths, 0);
      }
      assert.ok(!hasData(disk, paths) && unsynced.size === 0);
    }
    const files = readdirSync(root, { recursive: true, withFileTypes: true }).filter((entry) =>
      entry.isFile(),
    );
    assert.deepEqual(
      files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'utf8')).sort(),
      written.sort(),
    );
  }
});
