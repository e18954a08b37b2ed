import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { AlarmMember, AlarmType } from '@quorate/proto';
import { openRestoreSource } from '@quorate/recovery';
import {
  type EtcdBucket,
  encodeKeyValue,
  encodeRevisionKey,
  StoreBuilder,
  StoreView,
  storeFilePath,
  writeEtcdSnapshot,
} from '@quorate/storage';
import { Flags } from '../cli/flag-set.ts';
import { stderr } from '../cli/output.ts';
import { restoreFlags } from './restore-flags.ts';
import { bumpOf, snapshotRestore, sourceOptionsOf } from './snapshot-restore.ts';

test('a restored cluster has the keys of the old one, not its members nor their alarms', async () => {
  const directory = testDirectory();
  try {
    const alarm = AlarmMember.encode(AlarmMember.create({ memberID: 7n, alarm: AlarmType.NOSPACE }));
    const value = encodeKeyValue(Buffer.from('k'), 2, 2, 1, Buffer.from('v'), 0n);
    const contents: Partial<Record<EtcdBucket, [Uint8Array, Uint8Array][]>> = {
      alarm: [[alarm, Buffer.alloc(0)]],
      key: [[encodeRevisionKey(2, 0, false), value]],
      members: [[Buffer.from('0000000000000007'), Buffer.from('{}')]],
    };
    const path = join(directory, 'x.db');
    writeFileSync(path, Buffer.concat([...writeEtcdSnapshot((bucket) => contents[bucket] ?? []).chunks()]));
    const flags = new Flags(restoreFlags);
    const dataDir = join(directory, 'data');
    const { positional } = flags.parse([path, '--data-dir', dataDir, '--bump-revision=0']);
    await snapshotRestore({ args: positional, dashAt: -1, flags });
    const view = new StoreView(join(dataDir, 'member', 'snap', 'db.lmdb'));
    view.pin();
    const keys = (bucket: EtcdBucket): string[] =>
      [...view.entries(bucket)].map(([key]) => Buffer.from(key).toString());
    assert.equal(keys('key').length, 1);
    assert.deepEqual(keys('members'), ['8e9e05c52164694d']);
    assert.deepEqual(keys('alarm'), []);
    await view.close();
  } finally {
    rmSync(directory, { recursive: true });
  }
});

test('a restore fills the empty mount points inside the data directory, and a failed one keeps them', async (t) => {
  const root = testDirectory(t);
  const restore = (...words: string[]): Promise<void> => {
    const flags = new Flags(restoreFlags);
    const { positional } = flags.parse([...words, '--skip-hash-check']);
    return snapshotRestore({ args: positional, dashAt: -1, flags });
  };
  const source = join(root, 'source');
  const damaged = join(root, 'damaged');
  mkdirSync(join(source, 'member', 'snap'), { recursive: true });
  for (const store of [join(source, 'member', 'snap', 'db.lmdb'), damaged]) {
    await new StoreBuilder(store).finish();
  }
  truncateSync(storeFilePath(damaged), 8192);
  for (const wal of ['member/wal', 'disks/fast/wal']) {
    const dataDir = mkdtempSync(join(root, 'data-'));
    const walDir = join(dataDir, wal);
    mkdirSync(join(walDir, 'lost+found'), { recursive: true });
    const place = ['--data-dir', dataDir, ...(wal === 'member/wal' ? [] : ['--wal-dir', walDir])];
    const before = { names: readdirSync(dataDir, { recursive: true }), inode: statSync(walDir).ino };
    await assert.rejects(restore(damaged, ...place), /damaged.*another copy/);
    assert.deepEqual(readdirSync(dataDir, { recursive: true }), before.names);
    await restore(source, ...place);
    assert.equal(statSync(walDir).ino, before.inode);
    await assert.rejects(restore(source, ...place), /not empty/);
  }
});

test('the advice to recover instead names the data directory, and only if the WAL is in it', async (t) => {
  const dataDir = mkdtempSync(join(tmpdir(), 'quorate restore-'));
  t.after(() => rmSync(dataDir, { recursive: true }));
  const store = join(dataDir, 'member', 'snap', 'db.lmdb');
  mkdirSync(join(dataDir, 'member', 'snap'), { recursive: true });
  await new StoreBuilder(store).finish();
  const flags = new Flags(restoreFlags);
  flags.parse(['--skip-hash-check']);
  const write = t.mock.method(stderr, 'write', () => {});
  const advice = (path: string): unknown => {
    openRestoreSource(path, sourceOptionsOf(flags)).close();
    return JSON.parse(String(write.mock.calls.at(-1)?.arguments[0])).command;
  };
  assert.equal(advice(dataDir), undefined);
  mkdirSync(join(dataDir, 'member', 'wal'));
  for (const path of [dataDir, store, storeFilePath(store)])
    assert.equal(advice(path), `etcdutl recover --data-dir '${dataDir}'`);
});

test('either flag turns the bump off, and flags that contradict each other are refused', () => {
  const bump = (...words: string[]): number | undefined => {
    const flags = new Flags(restoreFlags);
    flags.parse(words);
    return bumpOf(flags);
  };
  assert.deepEqual([bump(), bump('--mark-compacted')], [undefined, undefined]);
  assert.deepEqual([bump('--bump-revision=5'), bump('--bump-revision=5', '--mark-compacted')], [5, 5]);
  assert.deepEqual([bump('--bump-revision=0'), bump('--mark-compacted=false')], [0, 0]);
  assert.throws(() => bump('--bump-revision=5', '--mark-compacted=false'), /--mark-compacted required/);
  assert.throws(() => bump('--bump-revision=0', '--mark-compacted'), /disallowed/);
});
