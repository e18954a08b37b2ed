// An operator's mistakes on real processes with mutual TLS and auth: none may cost an acknowledged write or a member's place.
// TEST_SEED chooses their order and their victims.

import assert from 'node:assert/strict';
import { cpSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { seededRandom } from '@quorate/base';
import { commitSeed } from '@quorate/base/testing';
import { services } from '@quorate/proto';
import { passwordOf, prefix } from '../auth/session.ts';
import { Child } from '../harness/child.ts';
import { eventually, type TestMember } from '../harness/cluster.ts';
import { freePort, projectRoot } from '../harness/process.ts';
import { recordOf } from '../harness/record.ts';
import { utl } from '../snapshot/tools.ts';
import { enableAuth, JOINED, logs, READY, setUp } from './healing-cluster.ts';

const SEED = commitSeed();

type Incident = (a: TestMember, b: TestMember, c: TestMember) => Promise<void>;

function copy(from: string, to: string): void {
  rmSync(to, { recursive: true, force: true });
  cpSync(from, to, { recursive: true });
}

/** Runs a command as an operator who pastes it. */
function paste(command: string, env: Record<string, string> = {}): Child {
  const PATH = `${join(projectRoot, 'bin')}:${dirname(process.execPath)}:${process.env['PATH']}`;
  return new Child(['bash', '-c', command], { env: { ...env, PATH } });
}

/** The commands that a member has quoted in its log, in order. */
function commandsIn({ log }: TestMember): string[] {
  return [...log.matchAll(/\\"((?:etcd|mkdir |env |ETCDCTL_)[^"]*)\\"/g)].map(([, command]) => command!);
}

const rootAt = ({ clientURL }: { clientURL: string }) => ({
  ETCDCTL_ENDPOINTS: clientURL,
  ETCDCTL_USER: `root:${passwordOf('root')}`,
});

const kill = (...members: TestMember[]) => Promise.all(members.map((member) => member.end('SIGKILL')));

test(`mistakes lose no acknowledged write (seed ${SEED})`, async (t) => {
  const { cluster, start, wipe, asRoot, roster, voters } = await setUp(t, Array(4).fill('ours'), {
    mutualTls: true,
  });
  const [members, spare] = [cluster.members.slice(0, 3), cluster.members[3]!];
  const random = seededRandom(SEED);
  const shuffled = <T>(items: readonly T[]): T[] =>
    items
      .map((item) => ({ item, rank: random.nextFloat() }))
      .sort((x, y) => x.rank - y.rank)
      .map(({ item }) => item);
  const acknowledged: string[] = [];
  const write = (member: TestMember, key: string) =>
    eventually('a write', 30_000, () => asRoot(member, (root) => root.put(key)).then(() => true));
  const run = async (...started: TestMember[]): Promise<void> => {
    for (const member of started) start(member);
    for (const member of started) await logs(member, READY);
  };
  const refuses = async (member: TestMember, reason: string): Promise<void> => {
    start(member);
    await logs(member, reason);
    await member.ended();
    assert.ok(!member.log.includes(READY));
  };
  const check = async (): Promise<void> => {
    for (const member of members) {
      await eventually(
        'three voters',
        60_000,
        async () => (await voters(member)) === 'm1,m2,m3' || undefined,
      );
      const { kvs } = await asRoot(member, (root) => root.call(services.KV.Range, prefix('kept/')));
      assert.deepEqual(
        kvs.map(({ key }) => Buffer.from(key).toString()),
        acknowledged.toSorted(),
      );
    }
  };
  const keep = async (member: TestMember): Promise<void> => {
    await write(member, `kept/${acknowledged.length}`);
    acknowledged.push(`kept/${acknowledged.length}`);
  };
  /** Leaves all stopped, and `a` and `b` on their disks from before `work`. */
  const revert = async (a: TestMember, b: TestMember, work: () => Promise<unknown>): Promise<void> => {
    await kill(...members);
    for (const { dataDir } of [a, b]) copy(dataDir, `${dataDir}.image`);
    await run(...members);
    await work();
    // The read makes each member apply the writes, and a graceful stop persists that.
    await check();
    await Promise.all(members.map((member) => member.end('SIGTERM')));
    for (const { dataDir } of [a, b]) copy(`${dataDir}.image`, dataDir);
  };

  const incidents: Record<string, Incident> = {
    'a copied directory heals instead of running as its source': async (a, _b, c) => {
      await kill(a, c);
      copy(a.dataDir, c.dataDir);
      start(c);
      await logs(c, 'has no quorum');
      assert.match(c.log, /belongs to member/);
      await run(a);
      await logs(c, JOINED);
      assert.doesNotMatch(a.log, /new identity/);
      assert.doesNotMatch(c.log, /member remove/);
    },
    'a namesake leaves a restarting member its place, and says so on /readyz': async (a) => {
      const probes = `http://127.0.0.1:${await freePort()}`;
      await kill(a);
      const list = members.flatMap((member) => (member === a ? [] : `${member.name}=${member.peerURL}`));
      start(spare, `--name=${a.name}`, `--initial-cluster=${list}`, `--listen-metrics-urls=${probes}`);
      await logs(spare, 'may only be restarting');
      assert.match(
        await (await fetch(`${probes}/readyz?verbose`)).text(),
        /^lifecycle: waiting: member \w+ has this/m,
      );
      assert.match(
        await (await fetch(`${probes}/metrics`)).text(),
        /quorate_lifecycle_state\{state="waiting"\} 1/,
      );
      await run(a);
      await wipe(spare);
      assert.doesNotMatch(a.log, /new identity/);
    },
    'a mistaken recovery stays refused, and can be undone': async (a, b, c) => {
      await kill(a);
      assert.match(await utl('recover', '--data-dir', a.dataDir, '--yes'), /could not check whether/);
      await keep(b);
      await refuses(a, 'a majority of its former cluster is running');
      await kill(b, c);
      await refuses(a, 'To undo the recovery');
      const [, present, earlier] = /move (\S+) aside and put (\S+) in its place/.exec(a.log)!;
      renameSync(present!, join(a.dataDir, 'mistake'));
      renameSync(earlier!, present!);
      await run(a, b, c);
    },
    'a reverted pair follows the member that has applied more': async (a, b, c) => {
      await revert(a, b, () => keep(c));
      start(c, '--election-timeout=4000', '--initial-election-tick-advance=false');
      await logs(c, 'has not caught up with a leader');
      await run(a, b);
      await logs(c, READY);
    },
    'a member that finds a fork serves nothing, and keeps the only copy': async (a, b, c) => {
      await revert(a, b, () => write(c, 'only-here'));
      await run(a, b);
      for (let n = 0; n < 10; n++) await keep(a);
      await refuses(c, 'may have the only copy');
      await refuses(c, '--clear refusal" instead');
      assert.match(await utl('dump-logs', c.dataDir), /only-here/);
      cluster.wipe(c);
      await run(c);
    },
    'a fork is found after both logs were compacted, and the printed commands save its writes': async (
      a,
      b,
      c,
    ) => {
      await revert(a, b, () => write(c, 'only-there'));
      for (const member of [a, b]) start(member, '--snapshot-count=2', '--snapshot-catchup-entries=1');
      await logs(a, READY);
      for (let n = 0; n < 10; n++) await keep(a);
      a.log = b.log = '';
      await eventually('both to compact their logs', 60_000, async () => {
        await keep(a);
        return [a, b].every(({ log }) => log.includes('saved snapshot')) || undefined;
      });
      await kill(a, b);
      await run(a, b);
      start(c);
      await eventually(
        'a verdict',
        60_000,
        async () => /only copy|applying snapshot/.test(c.log) || undefined,
      );
      assert.doesNotMatch(c.log, /applying snapshot/);
      await c.ended();
      const [compare, duplicate, serve, read] = commandsIn(c).map((command) =>
        command.replaceAll('http://127.0.0.1:23790', spare.clientURL),
      );
      assert.match(await paste(compare!).exited, /only-there/);
      assert.equal(await paste(duplicate!).ended, 0);
      assert.notEqual(await paste(duplicate!).ended, 0, 'a second copy must not be merged into the first');
      // The operator's shell has the service's settings, which name the original.
      const settings = { ETCD_DATA_DIR: c.dataDir, ETCD_WAL_DIR: join(c.dataDir, 'member/wal') };
      const rescued = paste(serve!, settings);
      t.after(rescued.kill);
      await rescued.prints(READY);
      assert.match(await paste(read!, rootAt(a)).exited, /^only-there$/m);
      await keep(a);
      await rescued.kill();
      rmSync(duplicate!.split(' ').at(-1)!, { recursive: true });
      renameSync(join(c.dataDir, 'member'), join(c.dataDir, 'forked'));
      await run(c);
      // It has joined through a snapshot, and must be able to recognize the next fork all the same.
      const firstTerm = (member: TestMember) => recordOf(member).terms?.starts.split(',')[0];
      await eventually(
        'the earlier terms',
        30_000,
        async () => (firstTerm(c) !== undefined && firstTerm(c) === firstTerm(a)) || undefined,
      );
    },
    "a copy with its source's name leaves the restarting source its place": async (a, b) => {
      await kill(a);
      copy(a.dataDir, spare.dataDir);
      start(spare, `--name=${a.name}`, `--initial-cluster=${b.name}=${b.peerURL}`);
      await eventually(
        'a verdict',
        60_000,
        async () => /member update|ready to serve/.test(spare.log) || undefined,
      );
      await keep(b);
      await run(a);
      assert.ok(!spare.log.includes(READY));
      await wipe(spare);
      assert.doesNotMatch(a.log, /new identity/);
    },
    'survivors that were recovered apart form one cluster when they meet': async (a, b, c) => {
      await kill(a);
      await keep(b);
      await kill(b, c);
      cluster.wipe(c);
      for (const survivor of [a, b]) {
        await kill(a);
        await utl('recover', '--data-dir', survivor.dataDir, '--yes');
        await run(survivor);
      }
      await keep(b);
      start(a);
      await logs(a, JOINED);
      assert.match(a.log, /set the old data aside/);
      await run(c);
    },
    'two recovered survivors form one cluster': async (a, b, c) => {
      await kill(...members);
      cluster.wipe(c);
      for (const { dataDir } of [a, b]) await utl('recover', '--data-dir', dataDir, '--yes');
      for (const member of [a, b]) start(member);
      const loser = await eventually('one to give way', 60_000, async () =>
        [a, b].find(({ log }) => log.includes('another survivor was recovered too')),
      );
      await logs(loser, JOINED);
      await run(c);
    },
  };

  await run(...members);
  await enableAuth(members[0]!);
  for (const [name, incident] of shuffled(Object.entries(incidents))) {
    let isBroken = false;
    await t.test(name, async () => {
      isBroken = true;
      await keep(members[0]!);
      await check();
      await incident(...(shuffled(members) as Parameters<Incident>));
      await check();
      isBroken = false;
    });
    if (isBroken) return;
  }

  await t.test('a member that moves with its disk keeps its ID, and gets the new peer URL', async () => {
    const [a, b] = members as [TestMember, TestMember];
    const { ID } = (await roster(b)).find(({ name }) => name === a.name)!;
    await kill(a);
    start(a, `--listen-peer-urls=${spare.peerURL}`, `--initial-advertise-peer-urls=${spare.peerURL}`);
    await logs(a, 'changed the peer URL');
    assert.deepEqual((await roster(b)).find((member) => member.ID === ID)?.peerURLs, [spare.peerURL]);
    await check();
  });

  await t.test('a copy takes over once the printed command has said that the member has moved', async () => {
    const [a, b] = members as [TestMember, TestMember];
    const { ID } = (await roster(b)).find(({ name }) => name === a.name)!;
    await kill(a);
    copy(a.dataDir, spare.dataDir);
    copy(spare.dataDir, a.dataDir);
    start(a);
    await logs(a, 'member update');
    assert.equal(await paste(commandsIn(a).at(-1)!, rootAt(b)).ended, 0);
    await logs(a, READY);
    assert.deepEqual((await roster(b)).find((member) => member.ID === ID)?.peerURLs, [a.peerURL]);
    await check();
  });
});

test('a refused member whose separate WAL was left in place joins, instead of serving alone', async (t) => {
  const { cluster, start, asRoot, voters } = await setUp(t, Array(3).fill('ours'), { mutualTls: true });
  const [a, b, c] = cluster.members as [TestMember, TestMember, TestMember];
  const walDir = `--wal-dir=${a.dataDir}.wal`;
  start(a, walDir);
  for (const member of [b, c]) start(member);
  for (const member of cluster.members) await logs(member, READY);
  await enableAuth(a);
  await kill(a);
  await utl('recover', '--data-dir', a.dataDir, walDir, '--yes');
  await eventually('a write', 30_000, () => asRoot(b, (root) => root.put('later')).then(() => true));
  start(a, walDir);
  await logs(a, 'a majority of its former cluster is running');
  await a.ended();
  const refusal = a.log;
  renameSync(join(a.dataDir, 'member'), join(a.dataDir, 'mistake'));
  start(a, walDir);
  await logs(a, READY);
  assert.match(a.log, /set the old data aside/);
  await logs(a, JOINED);
  assert.equal(await voters(a), 'm1,m2,m3');
  assert.match(refusal, /To keep their data, move \S+ and the WAL files in \S+\.wal aside/);
});

test('a survivor with newer writes waits after the stale one was recovered, until they are given up', async (t) => {
  const { cluster, start, wipe } = await setUp(t, Array(3).fill('ours'));
  const [stale, newer, lost] = cluster.members as [TestMember, TestMember, TestMember];
  for (const member of cluster.members) start(member);
  for (const member of cluster.members) await logs(member, 'recorded the cluster history');
  await stale.end('SIGTERM');
  await eventually('a write', 30_000, () => newer.put('late', '1').then(() => true));
  await wipe(lost);
  await newer.end('SIGTERM');
  await utl('recover', '--data-dir', stale.dataDir, '--yes');
  for (const member of [stale, lost]) start(member);
  await logs(lost, JOINED);
  const pointsOf = (member: TestMember) => recordOf(member).recoveryPoints;
  assert.deepEqual(
    await eventually('the recovery point', 30_000, async () => pointsOf(lost)),
    pointsOf(stale),
  );

  start(newer, '--self-heal=false');
  await newer.ended();
  assert.match(newer.log, /It has applied writes up to index \d+.*only copy.*To rejoin/);
  start(newer);
  await logs(newer, 'It keeps its data');
  const doctor = new Child([
    join(projectRoot, 'bin/etcdctl'),
    'doctor',
    `--endpoints=${stale.clientURL},${newer.peerURL}`,
  ]);
  assert.match(
    await doctor.exited,
    /The former member at \S+ has applied writes that this cluster's recovery lacks/,
  );
  await newer.end('SIGTERM');
  assert.match(await utl('dump-logs', newer.dataDir), /late/);
  assert.equal(await paste(/\\"(mv [^"]*)\\"/.exec(newer.log)![1]!).ended, 0);
  start(newer);
  await logs(newer, JOINED);
});
