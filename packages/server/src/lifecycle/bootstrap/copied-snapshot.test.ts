// The restore of a snapshot that was copied to `snap/db`. It deletes WAL segments, so it must not mistake a member's data for its own.

import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { combinations } from '@quorate/base/testing';
import { WalMetadata } from '@quorate/proto';
import { foundCluster, type History, readMemberLog } from '@quorate/storage';
import { lockDataDir } from '../../datadir/data-dir.ts';
import { readHistory } from '../../datadir/record.ts';
import { stagedPath } from '../../peer/snapshot-files/install.ts';
import { describeStore, makeFile, stayAwake } from '../../peer/snapshot-files/testing/fixtures.ts';
import { configOf, historyOf, peerUrlsOf, testProcess } from '../testing/fixtures.ts';
import { restoreCopiedSnapshot } from './copied-snapshot.ts';

stayAwake();

const UNSERVED: History = { ...historyOf(1), kind: 'restored', id: undefined };
const CLUSTER = foundCluster(new Map([['m1', peerUrlsOf(1)]]), 'etcd-cluster', 'm1');

/** What lies beside the snapshot. */
interface Files {
  readonly log?: 'WAL' | 'snapshot file';
  readonly history?: History | undefined;
  readonly hasStore?: boolean;
  readonly isStaged?: boolean;
}

const INTERRUPTED: Files = { log: 'WAL', history: UNSERVED, isStaged: true };

function setUp(t: TestContext, { log, history, hasStore, isStaged }: Files, options = {}) {
  const own = testProcess(t, options);
  const { paths } = own;
  makeFile(paths.boltPath, 20, 3, 'old');
  if (log === 'WAL') own.writeWal();
  if (log !== undefined && (log !== 'WAL' || isStaged))
    writeFileSync(join(paths.snapDir, '0000000000000002-0000000000000009.snap'), '');
  if (history !== undefined) own.setHistory(history);
  if (hasStore) mkdirSync(paths.backendDir);
  if (isStaged) mkdirSync(stagedPath(paths.backendDir));
  const config = {
    ...configOf(
      '--name=m1',
      `--initial-advertise-peer-urls=${peerUrlsOf(1)}`,
      `--initial-cluster=m1=${peerUrlsOf(1)}`,
      '--force-new-cluster',
    ),
    dataDir: paths.dataDir,
    walDir: paths.walDir,
  };
  return {
    ...own,
    restore: (flags = {}) => restoreCopiedSnapshot({ ...config, ...flags }, own.logger),
    /** The name and size of everything in the member's directory. */
    listing: () =>
      readdirSync(paths.memberDir, { recursive: true, encoding: 'utf8' })
        .sort()
        .map((name) => `${name} ${statSync(join(paths.memberDir, name)).size}`),
  };
}

test('a store, or a log that may have a write of a client, is never replaced by a copied snapshot', async (t) => {
  for (const files of combinations({
    log: ['WAL', 'snapshot file'] as const,
    history: [
      undefined,
      { ...UNSERVED, kind: 'founded' },
      { ...UNSERVED, id: UNSERVED.origin },
      UNSERVED,
    ] as const,
    hasStore: [false, true],
    isStaged: [false, true],
  })) {
    if (files.history === UNSERVED && files.isStaged && !files.hasStore) continue;
    const own = setUp(t, files);
    const before = own.listing();
    assert.deepEqual([await own.restore(), own.listing()], [false, before], JSON.stringify(files));
  }
  assert.equal(await setUp(t, { hasStore: true }).restore(), false);
});

test('a copied snapshot is restored only by --force-new-cluster of a founder, in a directory that nobody uses', async (t) => {
  const own = setUp(t, INTERRUPTED);
  const before = own.listing();
  for (const flags of [{ forceNewCluster: false }, { initialClusterState: 'existing' }, { join: {} }])
    assert.deepEqual([await own.restore(flags), own.listing()], [false, before]);
  const lock = lockDataDir(own.disk, own.paths);
  await assert.rejects(own.restore(), { name: 'FatalError' }).finally(() => lock.release());
  assert.deepEqual(own.listing(), before);
});

test('a restore, also after an interrupted one, keeps the snapshot and leaves nothing of an earlier log', async (t) => {
  for (const files of [{}, INTERRUPTED]) {
    const own = setUp(t, files, { hasSeparateWal: true });
    const { disk, paths } = own;
    const snapshot = readFileSync(paths.boltPath);
    const unrelated = join(paths.snapDir, 'notes');
    writeFileSync(unrelated, 'kept');
    own.setRecord({ refusal: { reason: 'superseded', message: '' } });
    assert.equal(await own.restore(), true);

    const log = readMemberLog(disk, paths.walDir, paths.snapDir);
    const { nodeID, clusterID } = WalMetadata.decode(log.contents.metadata);
    assert.deepEqual([nodeID, clusterID], [CLUSTER.local.id, CLUSTER.clusterId]);
    assert.deepEqual(await describeStore(stagedPath(paths.backendDir)), {
      index: log.snapshot?.metadata.index,
      revisions: 3,
      value: 'old',
    });
    assert.deepEqual(
      [
        disk.list(paths.snapDir).filter((name) => name.endsWith('.snap')).length,
        readHistory(disk, paths.memberDir)?.history.kind,
        own.record().refusal !== undefined,
        readFileSync(unrelated, 'utf8'),
        readFileSync(`${paths.boltPath}.restored`).equals(snapshot),
      ],
      [1, 'restored', false, 'kept', true],
    );
    lockDataDir(disk, paths).release();
    assert.equal(await own.restore(), false, 'the next start keeps the restored data');
  }
});

test('a damaged snapshot is an error, and stays in place', async (t) => {
  const own = setUp(t, {});
  writeFileSync(own.paths.boltPath, 'not a snapshot');
  const before = own.listing();
  await assert.rejects(own.restore(), { name: 'FatalError', message: /^cannot restore/ });
  assert.deepEqual(own.listing(), before);
});
