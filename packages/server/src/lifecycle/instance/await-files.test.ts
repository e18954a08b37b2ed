import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { FakeClock, testDirectory } from '@quorate/base/testing';
import { nodeDisk as disk } from '@quorate/host';
import { dataPaths } from '../../datadir/data-dir.ts';
import { awaitFiles } from './await-files.ts';

test('a restart within the process waits 30 s for its files', async (t) => {
  for (const returns of [true, false]) {
    const [clock, paths] = [new FakeClock(), dataPaths(testDirectory(t), undefined)];
    const outcome = awaitFiles({ disk, clock }, paths, new AbortController().signal).then(
      () => 'started',
      String,
    );
    clock.advance(29_000);
    assert.equal(await Promise.race([outcome, setImmediate('waits')]), 'waits');
    assert.deepEqual(readdirSync(paths.dataDir), []);
    for (const path of [paths.walDir, paths.backendDir]) mkdirSync(path, { recursive: true });
    if (returns) writeFileSync(`${paths.walDir}/0000000000000000-0000000000000000.wal`, '');
    clock.advance(1000);
    assert.match(await outcome, returns ? /started/ : /put them back/);
  }
});
