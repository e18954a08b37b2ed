// A member is started with the WAL of another store. It must refuse, change nothing, and serve once its advice is followed.
// Without such a WAL in the way, a restore that omitted --wal-dir serves at once.
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { archived, run, scratch } from '../archive/tools.ts';
import { runCommand } from '../conformance/run-command.ts';
import { TestCluster, type TestMember } from '../harness/cluster.ts';
import { initialCluster } from '../harness/member.ts';
import { command, GO_ETCD, GO_ETCDCTL, LAST_RELEASE, missing, released } from '../harness/tools.ts';

const walOf = ({ dataDir }: TestMember): string => `${dataDir}.wal`;
const defaultWalOf = ({ dataDir }: TestMember): string => join(dataDir, 'member/wal');
const segmentsIn = (directory: string): string[] =>
  readdirSync(directory).filter((name) => name.endsWith('.wal'));

function moveSegments(from: string, to: string): void {
  mkdirSync(to, { recursive: true });
  for (const name of segmentsIn(from)) renameSync(join(from, name), join(to, name));
}

/** A cluster with --wal-dir, and a backup from before `kept` was deleted by mistake. */
async function site(t: TestContext, size: number, args: readonly string[] = []) {
  const cluster = new TestCluster(args);
  t.after(() => cluster.dispose());
  for (let at = 0; at < size; at++) await cluster.make('ours');
  const { members } = cluster;
  const first = members[0] as TestMember;
  const backup = join(scratch(t), 'backup.db');
  const start = (member: TestMember): void =>
    cluster.startMember(member, 'new', members, [`--wal-dir=${walOf(member)}`]);
  const serve = async (some = members): Promise<void> => {
    some.forEach(start);
    await Promise.all(some.map((member) => member.healthy()));
  };
  const stop = () => Promise.all(members.map((member) => member.end('SIGKILL')));
  const deleteKept = () => first.call('kv/deleterange', { key: btoa('kept') });
  await serve();
  await first.put('kept', 'yes');
  for (let at = 0; at < 12; at++) await first.put('counter', '');
  await run('etcdctl', ['--endpoints', first.clientURL, 'snapshot', 'save', backup]);
  return {
    members,
    first,
    serve,
    stop,
    deleteKept,
    /** Replaces every data directory. */
    async restore({
      flags = (_: TestMember): string[] => [],
      program = [process.execPath, command('etcdutl'), 'snapshot', 'restore', backup],
    } = {}) {
      await stop();
      for (const member of members) {
        renameSync(member.dataDir, join(scratch(t), 'old'));
        const identity = [
          `--name=${member.name}`,
          `--initial-advertise-peer-urls=${member.peerURL}`,
          ...initialCluster(members).slice(0, 2),
        ];
        const all = [...program.slice(1), `--data-dir=${member.dataDir}`, ...identity, ...flags(member)];
        const { code, stderr } = await runCommand(program[0] as string, all);
        assert.equal(code, 0, stderr);
      }
    },
    backup,
    /** @returns the member's last words */
    async refusal(member: TestMember): Promise<string> {
      const files = (): string[] => [
        ...readdirSync(join(member.dataDir, 'member/snap')).filter((name) => name.includes('.snap')),
        ...segmentsIn(walOf(member)),
      ];
      const [before, logged] = [files(), member.log.length];
      start(member);
      await member.child.waitFor('a refusal', async () => !member.running || (await member.isHealthy()));
      assert.ok(!member.running, 'the member serves with the WAL of another store');
      await member.ended();
      assert.deepEqual(files(), before);
      return member.log.slice(logged);
    },
    followAdvice(log: string): void {
      const [, old = '', from = '', to = ''] =
        /belongs to another store.*Move the \.wal files in (\S+) away, move those in (\S+) to (\S+), and start/.exec(
          log,
        ) ?? assert.fail(log);
      moveSegments(old, scratch(t));
      moveSegments(from, to);
    },
    async expectBackup(some = members): Promise<void> {
      for (const member of some) {
        const { kvs } = await member.call('kv/range', { key: btoa('counter') });
        assert.deepEqual(
          [await member.get('kept'), (kvs as { version: string }[])[0]?.version],
          ['yes', '12'],
        );
      }
    },
  };
}

type Site = Awaited<ReturnType<typeof site>>;

async function expectCure({ members, refusal, followAdvice, serve, expectBackup }: Site): Promise<void> {
  for (const member of members) followAdvice(await refusal(member));
  await serve();
  await expectBackup();
}

for (const [size, ...args] of [[1], [1, '--snapshot-count=5', '--self-heal'], [3, '--self-heal']] as const) {
  test(`a restore of ${size} without --wal-dir is refused and cured, twice in a row ${args.join(' ')}`, async (t) => {
    const place = await site(t, size, args);
    // The second time, the old WAL begins exactly as the new one.
    for (let round = 0; round < 2; round++) {
      await place.deleteKept();
      await place.restore();
      await expectCure(place);
    }
  });
}

test('so is a restore from the archive, and etcdutl does not combine the two either', async (t) => {
  const url = `file://${scratch(t)}`;
  const place = await site(t, 1, [`--archive-url=${url}`]);
  const { first } = place;
  const { revision } = await first.status();
  await place.deleteKept();
  await archived(url, first);
  await place.restore({
    program: [process.execPath, command('etcdutl'), 'archive', 'restore', url, `--revision=${revision}`],
  });
  for (const words of [['verify'], ['recover', '--yes']])
    assert.match(
      await run('etcdutl', [...words, `--data-dir=${first.dataDir}`, `--wal-dir=${walOf(first)}`], 1),
      /belongs to another store/,
    );
  await expectCure(place);
});

const otherTools = [
  ['Go etcd 3.4', GO_ETCDCTL],
  [`Quorate ${LAST_RELEASE}`, released('bin/etcdutl')],
] as [string, string][];
for (const [name, path] of otherTools) {
  test(`so is a restore by ${name}`, { skip: missing(path) }, async (t) => {
    const place = await site(t, 1);
    await place.deleteKept();
    await place.restore({ program: [path, 'snapshot', 'restore', place.backup] });
    await expectCure(place);
  });
}

test('a restore into another --wal-dir is refused', async (t) => {
  const place = await site(t, 1);
  const { first } = place;
  await place.restore({ flags: () => [`--wal-dir=${scratch(t)}`] });
  assert.match(await place.refusal(first), /belongs to another store.*Set --wal-dir to the directory/);
});

for (const [name, size, args, program] of [
  ['etcdutl', 3, ['--self-heal'], undefined],
  ...otherTools.map(([tool, path]) => [tool, 1, [], path] as const),
] as const) {
  const skip = program !== undefined && missing(program);
  test(`a restore by ${name} without --wal-dir serves if the old WAL was moved aside`, {
    skip,
  }, async (t) => {
    const place = await site(t, size, args);
    await place.deleteKept();
    await place.restore(
      program === undefined ? {} : { program: [program, 'snapshot', 'restore', place.backup] },
    );
    for (const member of place.members) {
      if (member === place.first) renameSync(walOf(member), join(scratch(t), 'old'));
      else moveSegments(walOf(member), scratch(t));
    }
    await place.serve();
    await place.first.put('later', 'yes');
    await place.stop();
    await place.serve();
    await place.expectBackup();
    assert.equal(await place.first.get('later'), 'yes');
  });
}

test('members that were each restored as a cluster of one do not serve apart from an empty --wal-dir', async (t) => {
  const place = await site(t, 2);
  await place.restore({ flags: ({ name, peerURL }) => [`--initial-cluster=${name}=${peerURL}`] });
  for (const member of place.members) {
    moveSegments(walOf(member), scratch(t));
    assert.match(
      await place.refusal(member),
      /restore it again with --wal-dir and the full --initial-cluster/,
    );
  }
  await place.restore({ flags: (member) => [`--wal-dir=${walOf(member)}`] });
  await place.serve();
  await place.expectBackup();
});

test('the old WAL is refused if its volume is mounted only after the restored member has run', async (t) => {
  const place = await site(t, 1);
  const { first } = place;
  const [volume, beneath] = [scratch(t), scratch(t)];
  await place.deleteKept();
  await place.restore();
  moveSegments(walOf(first), volume);
  await place.serve();
  await first.put('later', 'yes');
  await place.stop();
  moveSegments(walOf(first), beneath);
  moveSegments(volume, walOf(first));
  assert.match(await place.refusal(first), /belongs to another store.*beneath the mount point/);
  moveSegments(walOf(first), volume);
  moveSegments(beneath, walOf(first));
  await place.serve();
  await place.expectBackup();
  assert.equal(await first.get('later'), 'yes');
});

for (const wal of ['a copy of the restored WAL', 'a WAL that it began in the empty --wal-dir']) {
  test(`Go etcd may have run on ${wal} without writing a key`, {
    skip: missing(GO_ETCD, GO_ETCDCTL),
  }, async (t) => {
    const place = await site(t, 1);
    const { first } = place;
    await place.restore({ program: [GO_ETCDCTL, 'snapshot', 'restore', place.backup] });
    moveSegments(walOf(first), scratch(t));
    if (wal.includes('copy')) cpSync(defaultWalOf(first), walOf(first), { recursive: true });
    first.program = [GO_ETCD];
    await place.serve();
    await first.call('lease/grant', { TTL: 600 });
    await first.end('SIGTERM');
    first.program = undefined;
    await place.serve();
    await place.expectBackup();
  });
}

test('a restored WAL beside the old data directory is refused', async (t) => {
  const place = await site(t, 1, ['--self-heal']);
  const { first } = place;
  const [old, restored] = [join(scratch(t), 'old'), join(scratch(t), 'restored')];
  await place.deleteKept();
  await first.end('SIGTERM');
  cpSync(first.dataDir, old, { recursive: true });
  moveSegments(walOf(first), scratch(t));
  await place.restore({ flags: (member) => [`--wal-dir=${walOf(member)}`] });
  renameSync(first.dataDir, restored);
  renameSync(old, first.dataDir);
  assert.match(
    await place.refusal(first),
    /belongs to another store.*Set --data-dir to the directory that the restore wrote/,
  );
  first.start([...initialCluster([first]), `--data-dir=${restored}`, `--wal-dir=${walOf(first)}`]);
  await first.healthy();
  await place.expectBackup();
});

test('a WAL that was copied to --wal-dir after the restore is used, also after a crash, and is not replaced while it is absent', async (t) => {
  const place = await site(t, 1);
  const { first } = place;
  await place.restore();
  moveSegments(walOf(first), scratch(t));
  cpSync(defaultWalOf(first), walOf(first), { recursive: true });
  await place.serve();
  await first.put('later', 'yes');
  await place.stop();
  const volume = scratch(t);
  moveSegments(walOf(first), volume);
  assert.match(await place.refusal(first), /there is no WAL in/);
  moveSegments(volume, walOf(first));
  await place.serve();
  await place.expectBackup();
  assert.equal(await first.get('later'), 'yes');
});

test('a copy that was recovered is refused on the WAL that its original went on writing', async (t) => {
  const place = await site(t, 2);
  const { first } = place;
  const copy = join(scratch(t), 'copy');
  await place.stop();
  cpSync(first.dataDir, copy, { recursive: true });
  cpSync(walOf(first), join(copy, 'member/wal'), { recursive: true });
  await place.serve();
  await place.deleteKept();
  await place.stop();
  await run('etcdutl', ['recover', `--data-dir=${copy}`, '--yes']);
  renameSync(first.dataDir, join(scratch(t), 'old'));
  renameSync(copy, first.dataDir);
  const advice = await place.refusal(first);
  const elsewhere = scratch(t);
  moveSegments(defaultWalOf(first), elsewhere);
  assert.match(await place.refusal(first), /belongs to another store: a recovery.*Set --wal-dir/);
  moveSegments(elsewhere, defaultWalOf(first));
  place.followAdvice(advice);
  await place.serve([first]);
  await place.expectBackup([first]);
});
