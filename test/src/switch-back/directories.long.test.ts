// `etcdutl switch-back` on directories that need care: what it keeps, what it refuses, and runs that fail.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { systemClock } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { V2Request } from '@quorate/proto';
import { switchBack as convert } from '@quorate/recovery';
import { dataPaths, updateRecord } from '@quorate/server/internal';
import { readMemberLog, Wal } from '@quorate/storage';
import { TestCluster, type TestMember } from '../harness/cluster.ts';
import { utl } from '../snapshot/tools.ts';
import { needsGo, newest, oldest, startAs, switchBack, untilVersion } from './tools.ts';

/** Deletes the key `a`, with an empty range_end written out, as Quorate 0.4 logged it. Go etcd would delete all from `a` on. */
const LOOSE_DELETE = Buffer.from('2a050a01611200a206020801', 'hex');

async function started(t: TestContext, size = 1, args: string[] = []) {
  const cluster = await TestCluster.start({ kinds: Array(size).fill('ours'), args });
  t.after(() => cluster.dispose());
  const member = cluster.members[0] as TestMember;
  await untilVersion(member, '3.7');
  for (const key of ['a', 'b']) await member.put(key, key);
  const paths = dataPaths(member.dataDir, undefined);
  const options = { paths, target: { major: 3, minor: 4 }, releaseWal: () => {} };
  return { cluster, member, paths, options };
}

/** Appends an entry without recording it as committed. */
function append(walDir: string, data: Uint8Array): void {
  const { wal, contents } = Wal.openAndRead(nodeDisk, walDir, { index: 0, term: 0 }, { clock: systemClock });
  wal.save(undefined, [{ type: 0, term: contents.hardState.term, index: contents.entries.length + 1, data }]);
  wal.close();
}

function checksums(directory: string): string[] {
  const args = '. -type f ! -name lock.mdb ! -name reserve ! -name *.tmp -exec cksum {} +'.split(' ');
  return execFileSync('find', args, { cwd: directory, encoding: 'utf8' }).split('\n').sort();
}

test(
  'an uncommitted entry and the vote are kept, and Go etcd applies the entry as Quorate does',
  needsGo,
  async (t) => {
    const { cluster, member, paths } = await started(t, 2);
    const other = cluster.members[1] as TestMember;
    await cluster.moveLeader(member);
    await member.put('c', 'c');
    await Promise.all(cluster.members.map((one) => one.end('SIGKILL')));
    await assert.rejects(switchBack(member, '3.6'), /cluster at version 3\.7.*downgrade enable 3\.6/);
    await assert.rejects(switchBack(member, '3.4'), /only a single member/);
    const otherWal = `${other.dataDir}-wal`;
    cpSync(join(other.dataDir, 'member', 'wal'), otherWal, { recursive: true });
    await assert.rejects(switchBack(member, '3.7', '--wal-dir', otherWal), /another member's/);
    append(otherWal, V2Request.encode(V2Request.create({ ID: 1n, method: 'PUT', path: '/1/k' })));
    await assert.rejects(switchBack(other, '3.7', '--wal-dir', otherWal), /cannot apply log entry/);

    append(paths.walDir, LOOSE_DELETE);
    const promises = () => {
      const { hardState, entries } = readMemberLog(nodeDisk, paths.walDir, paths.snapDir).contents;
      const last = entries.at(-1)?.index ?? 0;
      return [hardState.term, hardState.vote, last, hardState.commit < last];
    };
    const before = promises();
    await switchBack(member, newest.version);
    assert.deepEqual(promises(), before);
    // Only the longer log can win the election.
    await Promise.all([startAs(cluster, member, newest), startAs(cluster, other, 'quorate')]);
    for (const one of cluster.members)
      assert.deepEqual([await one.get('a'), await one.get('b')], [undefined, 'b']);
  },
);

test('a refusal and a second run change nothing, and the copy is the original', needsGo, async (t) => {
  const { cluster, member, paths, options } = await started(t);
  await member.v2('PUT', '/_hidden?value=v');
  await assert.rejects(switchBack(member, '3.4'), /lock|in use/);
  await member.end('SIGKILL');
  append(paths.walDir, LOOSE_DELETE);
  const original = checksums(member.dataDir);
  await assert.rejects(switchBack(member, '3.8'), /--target-version must be/);
  await assert.rejects(switchBack(member, '3.6'), /cannot hold this member's v2 keys/);
  for (const [changes, reason] of [
    [{ catchUp: 0 }, /may lack entries/],
    [{ refusal: { reason: 'superseded', message: '' } }, /other history/],
  ] as const) {
    updateRecord(nodeDisk, paths, changes);
    await assert.rejects(convert(options), reason);
    updateRecord(nodeDisk, paths, { catchUp: undefined, refusal: undefined });
  }
  const space = t.mock.method(nodeDisk, 'space', () => ({ freeBytes: 1e6, totalBytes: 1e9 }));
  await assert.rejects(convert(options), /not enough disk space/);
  space.mock.restore();
  assert.deepEqual(checksums(member.dataDir), original);

  assert.match(await switchBack(member, '3.4'), /--enable-v2/);
  assert.deepEqual(checksums(join(member.dataDir, 'before-switch-back-1')), original);
  const converted = checksums(member.dataDir);
  assert.match(await switchBack(member, '3.4'), /already is a directory of Go etcd/);
  await assert.rejects(switchBack(member, '3.7'), /at version 3\.4/);
  assert.deepEqual(checksums(member.dataDir), converted);
  await startAs(cluster, member, oldest);
  assert.deepEqual([await member.get('a'), await member.get('b')], [undefined, 'b']);
  await assert.rejects(switchBack(member, '3.4'), /lock|in use/);
});

test('a run that is interrupted after any step can be abandoned or repeated', needsGo, async (t) => {
  const { cluster, member, options } = await started(t);
  const steps = ['copied', 'applied', 'snapshot-saved', 'log-restarted', 'exported', 'retired'];
  const interrupt = (last: string) =>
    assert.rejects(
      convert({ ...options, step: (name) => assert.notEqual(name, last, 'interrupted') }),
      /interrupted/,
    );
  const keepAlive = setInterval(() => {}, 60_000);
  t.after(() => clearInterval(keepAlive));
  for (const step of steps) {
    await member.put(`step/${step}`, '');
    await member.end('SIGKILL');
    await interrupt(step);
    await startAs(cluster, member, 'quorate');
  }
  await member.end('SIGKILL');
  for (const step of steps) await interrupt(step);
  await switchBack(member, '3.4');
  assert.deepEqual(readdirSync(member.dataDir), ['before-switch-back-1', 'before-switch-back-2', 'member']);
  await utl('verify', '--data-dir', join(member.dataDir, 'before-switch-back-2'));
  await startAs(cluster, member, oldest);
  assert.equal(await member.count('step/'), steps.length);
});

test('the learners are those that --max-learners admitted', needsGo, async (t) => {
  const { cluster, member } = await started(t, 1, ['--max-learners=2', '--strict-reconfig-check=false']);
  const add = async () => {
    const { peerURL } = await cluster.make('ours');
    await member.call('cluster/member/add', { peerURLs: [peerURL], isLearner: true });
  };
  await add();
  await add();
  await assert.rejects(add(), /too many learner/);
  const expected = await member.members();
  await member.end('SIGKILL');
  await switchBack(member, newest.version);
  await startAs(cluster, member, newest);
  assert.deepEqual(await member.members(), expected);
});

test("root leaves every file to the member's user", {
  skip: process.geteuid?.() !== 0 && 'needs root',
}, async (t) => {
  const { member } = await started(t);
  await member.end('SIGKILL');
  execFileSync('chown', ['-R', '1234:1234', member.dataDir]);
  await switchBack(member, '3.5');
  const names = readdirSync(member.dataDir, { recursive: true, encoding: 'utf8' });
  assert.deepEqual(
    names.filter((name) => statSync(join(member.dataDir, name)).uid !== 1234),
    [],
  );
});
