// `etcdutl recover` on damaged members, with real processes. The tests in packages/ctl/src/etcdutl cover the kinds of damage.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { cpSync, lstatSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pageBytes } from '../../../packages/storage/dist/testing/page-size.js';
import { archived, identityOf, run, scratch } from '../archive/tools.ts';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { command, freePort } from '../harness/process.ts';
import { recordOf } from '../harness/record.ts';
import { needs } from '../harness/tools.ts';

const storeOf = ({ dataDir }: TestMember): string => join(dataDir, 'member/snap/db.lmdb/data.mdb');
const zeroMetaPage = (member: TestMember): void =>
  writeFileSync(storeOf(member), Buffer.alloc(512), { flag: 'r+' });
const recover = ({ dataDir }: TestMember, args: string[] = [], exitCode = 0): Promise<string> =>
  run('etcdutl', ['recover', `--data-dir=${dataDir}`, '--yes', ...args], exitCode);

function spoil(member: TestMember, text: string, path = storeOf(member)): void {
  writeFileSync(path, readFileSync(path, 'latin1').replaceAll(text, text.toUpperCase()), 'latin1');
}

async function single(t: TestContext, args: string[]) {
  const cluster = new TestCluster(args);
  t.after(() => cluster.dispose());
  const member = await cluster.make('ours');
  const start = (): Promise<void> => {
    cluster.startMember(member, 'new');
    return member.healthy();
  };
  return { cluster, member, start };
}

test('a member names the command that repairs it, and root leaves the files to their owner', {
  skip: process.geteuid?.() !== 0 && 'needs root',
}, async (t) => {
  const walDir = scratch(t);
  const args = [`--wal-dir=${walDir}`];
  const { cluster, member, start } = await single(t, [...args, '--self-heal']);
  await start();
  await member.put('planet', 'mars');
  assert.match(await recover(member, args, 1), /in use|locked/);
  await member.call('maintenance/alarm', {
    action: 'ACTIVATE',
    alarm: 'CORRUPT',
    memberID: (await member.status()).id,
  });
  await member.end('SIGKILL');
  zeroMetaPage(member);
  cluster.startMember(member, 'new');
  await member.ended();
  assert.match(member.log, /is damaged.*etcdutl recover/);
  execFileSync('chown', ['-R', '4321:4321', member.dataDir, walDir]);
  assert.match(await recover(member, [], 1), /set --wal-dir/);
  assert.match(await recover(member, args), /start of the log.*is complete.*at revision 2\./s);
  for (const root of [member.dataDir, walDir])
    for (const name of readdirSync(root, { recursive: true, encoding: 'utf8' }))
      assert.equal(lstatSync(join(root, name)).uid, 4321, name);
  assert.match(await recover(member, args), /nothing was changed/);
  await start();
  await member.put('moon', 'phobos');
  assert.equal(await member.get('planet'), 'mars');
});

test('a copy of a running member is refused as a store file, and recovered as a directory', async (t) => {
  const { member, start } = await single(t, ['--backend-batch-limit=1']);
  const copy = join(scratch(t), 'data');
  let written = 0;
  const write = async (count: number): Promise<void> => {
    for (const end = written + count; written < end; written++)
      await member.put(`key-${written}`, `${written}`);
    // A hash commits first.
    await member.call('maintenance/hash', {});
  };
  await start();
  await write(200);
  // A backup tool reads the meta pages first, and later commits overwrite the pages that those name.
  const metaPages = readFileSync(storeOf(member)).subarray(0, 2 * pageBytes);
  await write(20);
  cpSync(member.dataDir, copy, { recursive: true });
  await member.end('SIGKILL');
  rmSync(member.dataDir, { recursive: true });
  cpSync(copy, member.dataDir, { recursive: true });
  writeFileSync(storeOf(member), metaPages, { flag: 'r+' });

  const restore = ['snapshot', 'restore', storeOf(member), '--skip-hash-check', `--data-dir=${copy}.new`];
  assert.match(await run('etcdutl', restore, 1), /is damaged.*whole data directory.*etcdutl recover/);
  assert.match(await recover(member), /is complete.*at revision 221\./s);
  await start();
  assert.deepEqual([await member.count('key-'), await member.get('key-219')], [220, '219']);
});

test(
  'the WAL of a restored member is not enough, but its encrypted archive or its backup is',
  needs('age-keygen'),
  async (t) => {
    const directory = scratch(t);
    const [url, key, first, second] = [
      `file://${directory}/archive`,
      `${directory}/key`,
      `${directory}/1.db`,
      `${directory}/2.db`,
    ];
    execFileSync('age-keygen', ['-o', key], { stdio: 'ignore' });
    const recipient = String(execFileSync('age-keygen', ['-y', key])).trim();
    const { member, start } = await single(t, [`--archive-url=${url}`, `--archive-recipient=${recipient}`]);
    const save = (file: string) =>
      run('etcdctl', [`--endpoints=${member.clientURL}`, 'snapshot', 'save', file]);
    await start();
    await member.put('key-1', 'restored');
    await archived(url, member);
    await save(first);
    await member.end('SIGTERM');
    rmSync(member.dataDir, { recursive: true });
    await run('etcdutl', ['snapshot', 'restore', first, ...identityOf(member)]);
    await start();
    await member.put('key-2', 'archived');
    await archived(url, member);
    await save(second);
    await member.put('key-3', 'only in the WAL');
    await member.end('SIGKILL');

    rmSync(storeOf(member));
    assert.match(await recover(member, [], 1), /INCOMPLETE/);
    assert.match(
      await recover(member, [`--backup=${first}`]),
      /was restored.*is complete.*revision 1000000004\./s,
    );
    rmSync(storeOf(member));
    assert.match(
      await recover(member, [`--archive-url=${url}`, '--span=1'], 1),
      /another cluster or history/,
    );
    assert.match(
      await recover(member, [`--backup=${second}`]),
      /the backup.*is complete.*revision 1000000004\./s,
    );
    rmSync(storeOf(member));
    assert.match(
      await recover(member, [`--archive-url=${url}`, `--identity=${key}`]),
      /the archive.*is complete/s,
    );
    await start();
    assert.equal(await member.count('key-'), 3);
  },
);

test('a repair on a full disk says so, and succeeds once there is room', {
  skip: process.geteuid?.() !== 0 && 'needs root',
}, async (t) => {
  const { member, start } = await single(t, []);
  await start();
  for (let at = 0; at < 4; at++) await member.put(`key-${at}`, 'x'.repeat(1e6));
  await member.end('SIGTERM');
  zeroMetaPage(member);
  const script = `mount -t tmpfs -o size=400m tmpfs "$1" && cd "$1" && cp -r "$2" data || exit
    for left in 0 2 10 200; do
      fallocate -l $(($(df -B1 --output=avail . | tail -n 1) - left * 1048576)) filler
      "$3" "$4" recover --data-dir data --yes 2>&1 | tail -n 1; rm filler
    done`;
  const args = [scratch(t), member.dataDir, process.execPath, command('etcdutl')];
  const printed = String(execFileSync('unshare', ['-m', 'sh', '-c', script, 'sh', ...args]));
  assert.match(printed, /^(Error: .* are free\n){3}Start it/);
});

test('a damaged member is told to resync while the others run, or may be undamaged', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'] });
  t.after(() => cluster.dispose());
  const [member, other] = cluster.members as [TestMember, TestMember];
  await member.end('SIGKILL');
  zeroMetaPage(member);
  assert.match(await recover(member, ['--accept-data-loss'], 1), /the quorum is not lost.*resyncs/);
  await cluster.leader();
  await other.put('planet', 'mars');
  for (const one of cluster.live()) await one.end('SIGKILL');
  assert.match(await recover(member, [], 1), /nothing was changed.*resyncs.*--accept-data-loss/);
  assert.deepEqual(readdirSync(member.dataDir), ['member']);

  // If the operator is wrong about the others, the first start notices.
  assert.match(await recover(member, ['--accept-data-loss']), /lost quorum.*had are lost.*Repaired/s);
  for (const one of cluster.members.slice(1)) cluster.startMember(one, 'new');
  await cluster.healthy();
  cluster.startMember(member, 'new');
  await member.ended();
  assert.match(member.log, /this member was recovered, but/);
  assert.equal(await other.get('planet'), 'mars');
});

test('damaged members fill the holes of the most up-to-date one, and then rejoin it', async (t) => {
  const { cluster, member: a, start } = await single(t, ['--self-heal']);
  const backup = join(scratch(t), 'backup.db');
  await start();
  for (let at = 0; at < 3; at++) await a.put(`key-${at}`, `restored value ${at}`);
  await run('etcdctl', [`--endpoints=${a.clientURL}`, 'snapshot', 'save', backup]);
  await a.end('SIGKILL');
  cluster.wipe(a);
  // After a restore with a bump, those values are compacted, and in no WAL.
  const [b, c] = [await cluster.make('ours'), await cluster.make('ours')];
  const list = `--initial-cluster=${cluster.members.map(({ name, peerURL }) => `${name}=${peerURL}`)}`;
  for (const one of cluster.members)
    await run('etcdutl', [
      'snapshot',
      'restore',
      backup,
      ...identityOf(one),
      list,
      '--bump-revision=10',
      '--mark-compacted',
    ]);
  for (const one of cluster.members) cluster.startMember(one, 'new');
  await cluster.healthy();
  await cluster.moveLeader(b);
  await a.end('SIGTERM');
  await b.put('key-3', 'not on the first member');
  await Promise.all([b, c].map((one) => one.end('SIGKILL')));
  spoil(a, 'restored value 0');
  rmSync(storeOf(b));
  spoil(c, 'restored value 2');
  assert.match(await recover(c, [], 1), /INCOMPLETE/);
  const report = await recover(
    a,
    [b, c].map(({ dataDir }) => `--data-dir=${dataDir}`),
  );
  assert.match(report, /the store of .*is complete.*Repaired \S+m[23] at revision 1000000015\./s);
  const repaired = report.includes(`Repaired ${b.dataDir}`) ? b : c;
  cluster.startMember(repaired, 'new');
  await cluster.healthy();
  for (const one of cluster.members) if (one !== repaired) cluster.startMember(one, 'new');
  await cluster.healthy();
  for (const one of cluster.members)
    assert.equal(await eventually('a voter', 60_000, () => one.count('key-')), 4);
});

test('a sole voter with a learner is repaired without loss', async (t) => {
  const { member, start } = await single(t, []);
  await start();
  await member.call('cluster/member/add', {
    peerURLs: [`http://127.0.0.1:${await freePort()}`],
    isLearner: true,
  });
  await member.put('planet', 'mars');
  await member.end('SIGKILL');
  zeroMetaPage(member);
  assert.match(await recover(member), /is complete.*becomes the only member/s);
  assert.match(await recover(member), /already a cluster of one/);
  await start();
  assert.equal(await member.get('planet'), 'mars');
  assert.equal((await member.members()).length, 1);
});

test('an archive that the WAL does not continue fills a hole', async (t) => {
  const url = `file://${scratch(t)}`;
  const { cluster, member, start } = await single(t, []);
  cluster.startMember(member, 'new', [member], [`--archive-url=${url}`]);
  await member.healthy();
  await member.put('planet', 'an archived value');
  await archived(url, member);
  await member.end('SIGTERM');
  await start();
  await member.put('moon', 'a later value');
  await member.end('SIGTERM');
  spoil(member, 'an archived value');
  spoil(member, 'a later value', join(member.dataDir, 'member/wal/0000000000000000-0000000000000000.wal'));
  assert.match(await recover(member, [`--archive-url=${url}`, '--accept-data-loss']), /pages.*the archive/);
  await start();
  assert.deepEqual(
    [await member.get('planet'), await member.get('moon')],
    ['an archived value', 'a later value'],
  );
});

test('a member add that was refused does not prevent a repair', async (t) => {
  const { cluster, member, start } = await single(t, []);
  await start();
  await assert.rejects(member.call('cluster/member/add', { peerURLs: [member.peerURL] }), /already exist/);
  await member.put('planet', 'mars');
  await member.end('SIGTERM');
  zeroMetaPage(member);
  cluster.startMember(member, 'new');
  await eventually('a resync', 60_000, async () => recordOf(member).resync);
  await member.end('SIGKILL');
  assert.match(await recover(member), /is complete/);
  await start();
  assert.equal(await member.get('planet'), 'mars');
});
