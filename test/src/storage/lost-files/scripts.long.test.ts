// Reset and restore scripts that were written for Go etcd, and know nothing of the record or v2 data.
import assert from 'node:assert/strict';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { updateRecord } from '@quorate/server/internal';
import { TestMember } from '../../harness/member.ts';
import { readImage, writeImage } from './losses.ts';
import { Site } from './site.ts';

const FORCE = ['--force-new-cluster'];

async function setUp(t: TestContext): Promise<Site> {
  const site = new Site(await TestMember.create('m', 'ours', join(testDirectory(), 'm')));
  t.after(() => site.stop());
  return site;
}

function remove({ subject: { dataDir } }: Site, pattern: RegExp): void {
  writeImage(dataDir, new Map([...readImage(dataDir)].filter(([name]) => !pattern.test(name))));
}

test('no record prevents the start after a reset, not even a damaged one', async (t) => {
  const site = await setUp(t);
  await site.run();
  const memberDir = join(site.subject.dataDir, 'member');
  for (const [flags, isDamaged] of [
    [[], false],
    [['--self-heal'], false],
    [[], true],
    [['--self-heal'], true],
  ] as const) {
    remove(site, /^(wal|snap)\//);
    updateRecord(
      nodeDisk,
      { memberDir },
      {
        refusal: { reason: 'superseded', message: '' },
        catchUp: 1,
        recovering: { copy: '', from: '' },
        resync: { memberId: 1n, clusterId: 1n, others: [] },
        formerPeers: ['1'],
        forced: 'acted',
      },
    );
    if (isDamaged) writeFileSync(join(memberDir, 'record'), '1\n');
    await site.start(site.members, flags);
    assert.match(site.warnings.join(), /starting empty/);
    assert.deepEqual(await site.contents(), { v3: [], v2: [] });
    await site.stop();
    await site.run();
  }
});

test('a restored member without its .snap file has the v2 index of its peers, and refuses if it had v2 data', async (t) => {
  const site = await setUp(t);
  await site.start();
  await site.subject.put('key', 'restored');
  await site.saveBackup();
  await site.stop();
  await site.addPeers();
  await site.restore();
  remove(site, /\.snap$/);
  await site.run(async () => {
    assert.equal(await site.subject.get('key'), 'restored');
    const listings = await Promise.all(site.members.map((one) => one.v2('GET', '/?quorum=true')));
    assert.match(listings.join(), /modifiedIndex/);
    assert.equal(new Set(listings).size, 1);
    await site.saveBackup();
  });
  site.peers = [];
  await site.restore();
  remove(site, /\.snap$|^record/);
  await assert.rejects(site.start(), /restored v2 keys and users\. (?!.*\. ).*etcdutl recover/);
});

test('a snapshot in snap/db founds the initial cluster, with --force-new-cluster only', async (t) => {
  const site = await setUp(t);
  await site.start();
  await site.write();
  const saved = await site.contents();
  await site.saveBackup();
  await site.stop();
  await site.addPeers();
  const snapshot = readFileSync(site.backup);

  // What a crash before the last step leaves.
  await site.restore();
  const interrupted = join(site.peers[0]!.dataDir, 'member/snap/db');
  renameSync(`${interrupted}.lmdb`, `${interrupted}.lmdb.ready`);
  writeFileSync(interrupted, snapshot);

  writeImage(site.subject.dataDir, new Map([['snap/db', snapshot.subarray(0, 5000)]]));
  await assert.rejects(site.start([site.subject], FORCE), /cannot restore/);
  for (const { dataDir } of site.members.slice(1)) writeImage(dataDir, new Map([['snap/db', snapshot]]));
  await assert.rejects(site.start([site.subject]), /etcdutl snapshot restore/);
  await site.start(site.members, FORCE);
  assert.deepEqual(await site.contents(), saved);
  assert.equal((await site.subject.members()).length, 3);
  await site.stop();
  await site.run();
});
