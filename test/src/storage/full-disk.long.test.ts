// A member on a small tmpfs, in a mount namespace of its own.

import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, rmSync, statSync, truncateSync, writeFileSync } from 'node:fs';
import { connect, type IncomingHttpHeaders } from 'node:http2';
import { tmpdir } from 'node:os';
import { type TestContext, test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { commitSeed } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { PutRequest, RequestOp, services, TxnRequest, TxnResponse } from '@quorate/proto';
import { connectGrpc } from '@quorate/wire';
import { pageCensus } from '../../../packages/storage/dist/testing/page-census.js';
import { runCommand } from '../conformance/run-command.ts';
import { Child } from '../harness/child.ts';
import { eventually, programOf, TestCluster } from '../harness/cluster.ts';
import { command } from '../harness/process.ts';
import { isExhaustive, roundsOr } from '../harness/settings.ts';
import { needs, released } from '../harness/tools.ts';

const MIB = 2 ** 20;
const PATIENCE_MS = 120_000;
/** A page holds one such value of each group. Without one group, it is too full for a compaction to merge it. */
const QUARTER_PAGE = 900;
const skip =
  spawnSync('unshare', ['-rm', 'mount', '-t', 'tmpfs', 'none', tmpdir()]).status !== 0 &&
  'needs user namespaces';

const keyOf = (group: number, at: number): string => `${group}/${at}`;
const rangeOf = (group: number) => ({ key: btoa(`${group}/`), range_end: btoa(`${group}0`) });

async function startOnDisk(
  t: TestContext,
  diskMb: number,
  args: readonly string[] = [],
  program = programOf('ours'),
) {
  // A long election timeout makes requests wait for a loaded machine.
  const cluster = new TestCluster(['--election-timeout=20000', ...args]);
  const member = await cluster.make('ours');
  mkdirSync(member.dataDir);
  const script = `mount -t tmpfs -o size=${diskMb}m,mode=700 none "$0" && echo ready && exec sleep 3600`;
  const holder = new Child(['unshare', '-rm', 'sh', '-c', script, member.dataDir]);
  t.after(() => holder.end('SIGKILL').then(() => cluster.dispose()));
  await holder.prints('ready');
  const disk = `/proc/${holder.pid}/root${member.dataDir}`;
  assert.equal(nodeDisk.space(disk).totalBytes, diskMb * MIB);
  const enter = ['nsenter', '-U', '-m', '--preserve-credentials', '-t', String(holder.pid)] as const;
  member.program = [...enter, ...program];

  /** The acknowledged keys, with the revision of each. */
  const model = new Map<string, string>();
  const call = (path: string, body: object) => member.call(path, body, PATIENCE_MS);
  /** Undefined if it was refused for lack of space. */
  const attempt = (path: string, body: object) =>
    call(path, body).catch(
      (error) =>
        void assert.match(
          `${error} ${member.running ? '' : member.log.slice(-600)}`,
          /space exceeded|\d+ bytes are needed|a commit is waiting for space/,
        ),
    );
  const start = async (): Promise<void> => {
    cluster.startMember(member, 'new');
    await eventually('the member to serve', PATIENCE_MS, () => member.count('0/'));
  };
  const unfill = (): void => rmSync(`${disk}/filler`, { force: true });
  /** Neighbours in the store belong to different groups, so that removing a group changes every page. */
  const put = async (first: number, valueBytes: number): Promise<boolean> => {
    const keys = Array.from({ length: Math.min(128, 4 * Math.ceil(50_000 / valueBytes)) }, (_, at) =>
      keyOf(at % 4, first + at),
    );
    const value = Buffer.alloc(valueBytes, 'v');
    const success = keys.map((key) =>
      RequestOp.create({ requestPut: PutRequest.create({ key: Buffer.from(key), value }) }),
    );
    const channel = await connectGrpc({ host: '127.0.0.1', port: member.clientPort });
    try {
      const request = TxnRequest.encode(TxnRequest.create({ success }));
      const { header } = TxnResponse.decode(await channel.unary(services.KV.Txn.path, request, {}));
      for (const key of keys) model.set(key, String(header?.revision));
      return true;
    } catch (error) {
      assert.match(String(error), /space exceeded/);
      return false;
    } finally {
      channel.close();
    }
  };
  let compacted = 0;
  await start();
  return {
    member,
    memberDir: `${disk}/member`,
    enter,
    storeFile: `${disk}/member/snap/db.lmdb/data.mdb`,
    put,
    unfill,
    free: (bytes: number) => truncateSync(`${disk}/filler`, statSync(`${disk}/filler`).size - bytes),
    leaveFree(bytes: number): void {
      unfill();
      const length = Math.floor(nodeDisk.space(disk).freeBytes - bytes);
      // It fails if the member has just taken the space itself.
      if (length > 0) spawnSync('fallocate', ['-l', String(length), `${disk}/filler`]);
    },
    async delete(group: number): Promise<boolean> {
      if ((await attempt('kv/deleterange', rangeOf(group))) === undefined) return false;
      for (const key of model.keys()) if (key.startsWith(`${group}/`)) model.delete(key);
      return true;
    },
    async compact(physical = true): Promise<void> {
      const { revision } = await member.status();
      if (revision > compacted && (await attempt('kv/compaction', { revision, physical })))
        compacted = revision;
    },
    defragment: () => attempt('maintenance/defragment', {}),
    restart: (signal: NodeJS.Signals) => member.end(signal).then(start),
    takesWrites: () =>
      eventually('a write to succeed', PATIENCE_MS, async () => (await put(0, 10)) || undefined),
    async check(): Promise<void> {
      assert.ok(member.running, member.log.slice(-1000));
      const { kvs = [] } = await call('kv/range', { key: 'AA==', range_end: 'AA==', keys_only: true });
      const stored = kvs as { key: string; mod_revision: string }[];
      assert.equal(stored.length, model.size);
      for (const { key, mod_revision } of stored) assert.equal(mod_revision, model.get(atob(key)));
    },
  };
}

test('a store that has filled its disk takes writes again after keys are deleted and compacted', {
  skip,
}, async (t) => {
  const storeMb = isExhaustive ? 1000 : 32;
  const subject = await startOnDisk(t, storeMb + Math.min(storeMb, 450));
  let txns = 0;
  // Large values fill a large store sooner.
  while (await subject.put(128 * txns, txns < 200 || txns % 8 === 0 ? 1500 : 250_000)) txns++;
  t.diagnostic(`the full store has ${(await subject.member.call('maintenance/status', {}))['dbSize']} bytes`);
  // Of the small values, the first round rewrites every page and frees none.
  for (const groups of [[0, 2], [1]]) {
    for (const group of groups)
      await eventually('a delete', PATIENCE_MS, async () => (await subject.delete(group)) || undefined);
    await subject.compact();
  }
  await subject.defragment();
  await subject.takesWrites();
  await subject.restart('SIGKILL');
  await subject.check();
});

test('if deleting every fourth small key frees too little, the member says how much is missing', {
  skip,
}, async (t) => {
  const subject = await startOnDisk(t, 96);
  subject.leaveFree(48 * MIB);
  for (let txn = 0; await subject.put(128 * txn, QUARTER_PAGE); txn++);
  await eventually('a delete', PATIENCE_MS, async () => (await subject.delete(0)) || undefined);
  await subject.compact();
  assert.equal(await subject.put(0, 10), false);
  // Every change is reported.
  subject.free(MIB / 16);
  subject.member.log = '';
  const missingMib = Number(
    await eventually(
      'the advice',
      PATIENCE_MS,
      async () => /free (\d+) MiB more/.exec(subject.member.log)?.[1],
    ),
  );
  assert.ok(missingMib < (3 * 96) / 16, 'what is already free counts');
  subject.free(missingMib * MIB);
  await subject.takesWrites();
  await subject.check();
});

test('a store at its quota takes writes again after every fourth small key is deleted, compacted and defragmented', {
  skip,
}, async (t) => {
  const subject = await startOnDisk(t, 512, [`--quota-backend-bytes=${8 * MIB}`]);
  for (let txn = 0; await subject.put(128 * txn, QUARTER_PAGE); txn++);
  assert.ok(await subject.delete(0));
  await subject.compact();
  assert.ok(await subject.defragment());
  await subject.takesWrites();
  await subject.check();
});

test('a defragmentation needs room only for the merged pages', { skip }, async (t) => {
  const subject = await startOnDisk(t, 96);
  for (let txn = 0; txn < 96; txn++) assert.ok(await subject.put(128 * txn, QUARTER_PAGE));
  assert.ok(await subject.delete(0));
  await subject.compact();
  // The store uses 12 MiB of pages that are a quarter empty. A copy of them all would need 17 MiB.
  subject.leaveFree(12 * MIB);
  assert.equal(await subject.defragment(), undefined);
  subject.leaveFree(15.5 * MIB);
  assert.ok(await subject.defragment());
  // The second one starts from a store that has been renamed.
  assert.ok(await subject.defragment());
  await subject.check();
});

test('a defragmentation that does not fit waits for a running compaction', { skip }, async (t) => {
  const subject = await startOnDisk(t, 96, ['--compaction-batch-limit=100']);
  for (let txn = 0; txn < 48; txn++) assert.ok(await subject.put(128 * txn, 1500));
  for (const group of [0, 1, 2, 3]) assert.ok(await subject.delete(group));
  subject.leaveFree(12 * MIB);
  await subject.compact(false);
  assert.ok(await subject.defragment());
  await subject.check();
});

test('a stalled snapshot download is canceled before it fills the disk, but not one that takes no space', {
  skip,
}, async (t) => {
  const subject = await startOnDisk(t, 128, ['--backend-batch-limit=1']);
  const session = connect(subject.member.clientURL);
  t.after(() => session.destroy());
  /** @returns a function that reads the rest, and gives the trailers */
  const beginDownload = async () => {
    const headers = { ':method': 'POST', 'content-type': 'application/grpc', te: 'trailers' };
    const stream = session.request({ ...headers, ':path': services.Maintenance.Snapshot.path });
    await once(stream.end(Buffer.alloc(5)), 'readable');
    return async () => (await once(stream.resume(), 'trailers'))[0] as IncomingHttpHeaders;
  };
  for (let txn = 0; txn < 80; txn++) assert.ok(await subject.put(128 * txn, 1500));
  subject.leaveFree(30 * MIB);
  const finishStalled = await beginDownload();
  // Each small write has a commit of its own, which copies several pages. One that is refused fails the test.
  while (!subject.member.log.includes('canceled a snapshot'))
    await subject.member.call('kv/put', { key: btoa('9/') }, PATIENCE_MS);
  assert.ok(await subject.delete(9));
  const trailers = await finishStalled();
  assert.equal(trailers['grpc-status'], '8');
  assert.match(String(trailers['grpc-message']), /snapshot canceled because the disk is nearly full/);
  assert.ok(await subject.put(0, 1500));
  assert.doesNotMatch(subject.member.log, /to accept writes again/);

  subject.leaveFree(10 * MIB);
  const finish = await beginDownload();
  assert.ok(await subject.delete(3));
  assert.equal((await finish())['grpc-status'], '0');
  await subject.check();
});

const RELEASED = released('bin', 'etcd');

test('a member of 0.10 is upgraded on a disk without a free byte, and its record can be cleared there', {
  skip: skip || needs(RELEASED).skip,
}, async (t) => {
  const subject = await startOnDisk(t, 200, [], [process.execPath, RELEASED]);
  const { member, memberDir, enter } = subject;
  const stopAndFill = async (): Promise<void> => {
    await member.end('SIGTERM');
    // A member deletes its reserve when the disk fills.
    rmSync(`${memberDir}/reserve`, { force: true });
    subject.leaveFree(0);
    assert.equal(nodeDisk.space(memberDir).freeBytes, 0);
  };
  const record = async (...flags: string[]): Promise<string> => {
    const words = [process.execPath, command('etcdutl'), 'record', '--data-dir', member.dataDir, ...flags];
    const { code, stdout, stderr } = await runCommand(enter[0], [...enter.slice(1), ...words]);
    assert.equal(code, 0, stderr);
    return stdout;
  };
  assert.ok(await subject.put(0, 10));
  writeFileSync(`${memberDir}/superseded`, 'refused\nIt will not start until you decide\n');
  await stopAndFill();
  assert.match(await record(), /refusal/);
  assert.doesNotMatch(await record('--clear', 'refusal'), /refusal/);

  await stopAndFill();
  member.program = [...enter, ...programOf('ours')];
  await subject.restart('SIGTERM');
  await subject.check();
  assert.equal(existsSync(`${memberDir}/record`), false);

  subject.unfill();
  await subject.takesWrites();
  await subject.restart('SIGTERM');
  await eventually(
    'the home',
    PATIENCE_MS,
    async () => /"peerURLs": \[\s*"http/.exec(await record()) ?? undefined,
  );
  await stopAndFill();
  assert.match(await record('--clear', 'home'), /"directory": ""/);
  await subject.restart('SIGTERM');
  await subject.check();
});

test('a commit that finds the disk full waits for space', { skip }, async (t) => {
  const subject = await startOnDisk(t, 64, ['--backend-batch-interval=1h']);
  for (let txn = 0; txn < 40; txn++) assert.ok(await subject.put(128 * txn, 1500));
  subject.leaveFree(MIB);
  // A hash commits first.
  const hashed = subject.member.call('maintenance/hash', {}, PATIENCE_MS);
  await eventually(
    'the commit to fail',
    PATIENCE_MS,
    async () => subject.member.log.includes('cannot commit') || !subject.member.running || undefined,
  );
  assert.equal(await subject.put(0, 10), false);
  assert.equal(await subject.defragment(), undefined);
  await subject.check();
  subject.unfill();
  await hashed;
  await subject.takesWrites();
  await subject.restart('SIGTERM');
  await subject.check();
});

test('a fragmented store that fills its disk loses nothing, and takes writes again', { skip }, async (t) => {
  // The store and the WAL take over 200 MiB before the filler is made, and removing the filler must free enough for writes.
  const subject = await startOnDisk(t, 320);
  // Each value has a page of its own, so this leaves a long list of single free pages.
  for (let txn = 0; txn < 320; txn++) assert.ok(await subject.put(128 * txn, 2500));
  for (const group of [0, 2]) assert.ok(await subject.delete(group));
  await subject.compact();
  subject.leaveFree(44 * MIB);
  for (let txn = 320; await subject.put(128 * txn, 50_000); txn++);
  await subject.restart('SIGKILL');
  await subject.check();
  await eventually('a delete', PATIENCE_MS, async () => (await subject.delete(1)) || undefined);
  await subject.compact();
  subject.unfill();
  await subject.takesWrites();
  await subject.check();
  await subject.member.end('SIGKILL');
  assert.deepEqual(pageCensus(subject.storeFile), { lost: 0, listedAgain: 0 });
});

const firstSeed = commitSeed();
for (let seed = firstSeed; seed < firstSeed + roundsOr(1); seed++) {
  test(`a member survives any sequence of requests on a nearly full disk: seed ${seed}`, {
    skip,
  }, async (t) => {
    const random = seededRandom(seed);
    const pick = <T>(...choices: T[]): T => choices[random.nextBelow(choices.length)] as T;
    const diskMb = pick(96, 128, 192);
    const subject = await startOnDisk(t, diskMb);
    const putSome = async (txns: number): Promise<void> => {
      const [valueBytes, first] = [pick(300, 1500, 5000, 50_000), random.nextBelow(5000)];
      for (let txn = 0; txn < txns; txn++) if (!(await subject.put(first + 128 * txn, valueBytes))) return;
    };
    // From half of the reserve to four times as much.
    const squeeze = async (): Promise<void> => {
      // A hash commits first. Otherwise the space that is left would depend on timing.
      await subject.member.call('maintenance/hash', {}, PATIENCE_MS);
      subject.leaveFree((pick(0.5, 0.9, 1.5, 4) * diskMb * MIB) / 16);
    };
    await putSome(10 + random.nextBelow(40));
    await squeeze();
    for (let step = 0; step < 20; step++) {
      await pick<() => unknown>(
        () => putSome(1 + random.nextBelow(10)),
        () => subject.delete(random.nextBelow(4)),
        () => subject.compact(pick(true, false)),
        pick<() => unknown>(squeeze, subject.defragment, () => subject.restart(pick('SIGKILL', 'SIGTERM'))),
      )();
      await subject.check();
    }
    subject.unfill();
    await subject.takesWrites();
    await subject.restart('SIGKILL');
    await subject.check();
  });
}
