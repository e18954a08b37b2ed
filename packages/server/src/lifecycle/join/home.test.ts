import assert from 'node:assert/strict';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { FatalError } from '@quorate/base';
import { needsUnix, testDirectory } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { silentLogger } from '../../contracts/logger.ts';
import { dataPaths, makeDataDirs } from '../../datadir/data-dir.ts';
import { identifyDirectory } from '../../datadir/directory-identity.ts';
import { migrateRecord } from '../../datadir/record.ts';
import { homeUrls, isCopy, recordHome } from './home.ts';
import { knownPeers, rememberPeers } from './known-peers.ts';

function setUp(t: TestContext) {
  const paths = dataPaths(testDirectory(t), undefined);
  makeDataDirs(nodeDisk, paths);
  /** The directory with inode 7, as a file system reports it. */
  const seen = (birthtimeNs: bigint, ctimeNs: bigint, snapInode = 8n) => ({
    disk: nodeDisk,
    paths,
    logger: silentLogger,
    identifyDirectory: (directory: string) =>
      identifyDirectory(directory, (path) => ({
        ino: path === directory ? 7n : snapInode,
        birthtimeNs,
        ctimeNs,
      })),
  });
  return { paths, seen };
}

test('a birth time that is the change time or zero neither shows a copy nor hides one', async (t) => {
  const { paths, seen } = setUp(t);
  migrateRecord(nodeDisk, paths);
  await recordHome(seen(100n, 100n), ['url']);
  assert.equal(isCopy(seen(200n, 200n)), false);
  await recordHome(seen(0n, 100n), undefined);
  assert.deepEqual([isCopy(seen(0n, 200n)), isCopy(seen(0n, 200n, 9n))], [false, true]);
  assert.deepEqual(homeUrls(seen(0n, 200n)), ['url']);
});

test('the files of 0.4 still count', (t) => {
  const { paths, seen } = setUp(t);
  writeFileSync(join(paths.memberDir, 'home'), '7 100\n');
  assert.deepEqual([seen(100n, 300n), seen(300n, 300n), seen(200n, 300n)].map(isCopy), [false, false, true]);
  writeFileSync(join(paths.dataDir, 'self-heal-peers'), 'a\nb,c\n');
  assert.deepEqual(knownPeers({ disk: nodeDisk, paths, peerURLs: ['a'] }), {
    confirmed: [['a'], ['b', 'c']],
    candidates: [],
  });
  assert.deepEqual(knownPeers({ disk: nodeDisk, paths, peerURLs: ['elsewhere'] }), {
    confirmed: [],
    candidates: [],
  });
});

test('a restart does not confirm a peer that was only listed', (t) => {
  const parts = { disk: nodeDisk, paths: setUp(t).paths, peerURLs: ['own'] };
  rememberPeers(parts, [['staging']], [['production']]);
  assert.deepEqual(knownPeers(parts), { confirmed: [['own'], ['staging']], candidates: [['production']] });
});

test('a record that cannot be read stops the start with a plain error', needsUnix('symbolic links'), (t) => {
  const { paths, seen } = setUp(t);
  // Permissions would not stop root.
  symlinkSync('record', join(paths.memberDir, 'record'));
  assert.throws(() => isCopy(seen(100n, 300n)), FatalError);
});
