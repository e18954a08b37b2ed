// A restored member whose `.snap` file is gone. Only the first WAL entry says what the backup had of the v2 store.
import assert from 'node:assert/strict';
import { renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { hex64 } from '@quorate/base';
import { combinations } from '@quorate/base/testing';
import { foundCluster, restoredPosition, v2MembersOf, writeRestoredLog } from '@quorate/storage';
import { restoreV2 } from '@quorate/v2store';
import { historyOf, peerUrlsOf, testProcess } from '../lifecycle/testing/fixtures.ts';
import { takeInventory } from './inventory.ts';
import { restoredSnapshot } from './restored-snapshot.ts';

const cluster = foundCluster(new Map([1, 2].map((id) => [`m${id}`, peerUrlsOf(id)])), 'token', 'm1');

function afterLoss(t: TestContext, v2Source: number | 'data' | undefined, file: 'deleted' | 'broken') {
  const { disk, clock, paths } = testProcess(t);
  const v2 = restoreV2(v2MembersOf(cluster.members), v2Source === 'data' ? 0 : v2Source).data;
  const restore = { cluster, v2, origin: historyOf(1).id, ancestors: [] };
  writeRestoredLog(disk, paths, v2Source === undefined ? restore : { ...restore, v2Source }, {
    clock,
    segmentBytes: 4096,
  });
  const path = join(paths.snapDir, disk.list(paths.snapDir).find((name) => name.endsWith('.snap'))!);
  if (file === 'deleted') rmSync(path);
  else renameSync(path, `${path}.broken`);
  const members = cluster.members.map(({ id }) => hex64(id));
  return { v2, ...takeInventory(disk, paths, { position: restoredPosition(cluster), members, removed: [] }) };
}

test('the file is rebuilt only if no restored v2 data is lost with it', (t) => {
  for (const { source, file } of combinations({
    source: ['data', 0, 7, undefined] as const,
    file: ['deleted', 'broken'] as const,
  })) {
    const { lostLog, rebuildable } = afterLoss(t, source, file);
    const isLost = source === 'data' || (source === undefined && file === 'broken');
    assert.deepEqual(
      [/restored v2 keys and users/.test(lostLog?.detail ?? ''), rebuildable?.restore?.index],
      isLost ? [true, undefined] : [false, 2],
      `${source}, ${file}`,
    );
  }
});

test('the rebuilt file has the v2 index of the backup, so that no index is used twice', (t) => {
  const indexIn = (saved: Uint8Array): number => JSON.parse(Buffer.from(saved).toString()).CurrentIndex;
  for (const source of [0, 7, 1_000_000_007]) {
    const { v2, log } = afterLoss(t, source, 'deleted');
    assert.equal(indexIn(restoredSnapshot(log!.contents.entries).data), indexIn(v2));
  }
});
