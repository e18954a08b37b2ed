// --join against a scripted cluster: whom it adds and removes, and when it deletes what it has received.

import assert from 'node:assert/strict';
import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { combinations } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import { type ClusterMember, Wal } from '@quorate/storage';
import { clientTls } from '@quorate/tls';
import type { JoinSettings } from '../../config/join-settings.ts';
import type { RosterChange } from '../../contracts/healing.ts';
import { hasStore } from '../../datadir/data-dir.ts';
import type { RunningInstance } from '../instance/instance.ts';
import { RetryPacer } from '../retry-pacer.ts';
import type { Attempt } from '../route.ts';
import { historyOf, memberOf, peerUrlsOf, standingOf, testProcess } from '../testing/fixtures.ts';
import { RealHealNetwork } from './heal-network.ts';
import { JoinClient } from './join-client.ts';
import { readJoinRecord, writeJoinRecord } from './join-record.ts';
import { joinRoute } from './join-route.ts';

const RECORD = { clusterId: 9n, memberId: 7n };
const learner = (fields: Partial<ClusterMember> = {}): ClusterMember =>
  memberOf(7, { name: '', peerURLs: peerUrlsOf(1), isLearner: true, ...fields });

function setUp(t: TestContext, ...listed: ClusterMember[]) {
  const own = testProcess(t);
  const cluster = {
    clusterId: 9n,
    members: [memberOf(2), ...listed],
    changes: [] as string[],
    isDown: false,
    dials: true,
  };
  t.mock.reset();
  t.mock.method(nodeDisk, 'syncDirectory', () => {});
  t.mock.method(RetryPacer.prototype, 'pause', () => own.pass());
  t.mock.method(JoinClient.prototype, 'list', async () => (cluster.isDown ? assert.fail('down') : cluster));
  t.mock.method(JoinClient.prototype, 'change', async ({ kind }: RosterChange) => {
    cluster.changes.push(kind);
    cluster.members = [memberOf(2), ...(kind === 'remove' ? [] : [learner()])];
    return cluster.members;
  });
  t.mock.method(JoinClient.prototype, 'promote', async () => {
    if (cluster.isDown) throw new Error('down');
    cluster.members[1] = learner({ isLearner: false });
  });
  const instance = {
    member: {
      memberId: 7n,
      leaderId: () => 2n,
      isLearner: () => cluster.members[1]?.isLearner,
      membership: { members: () => cluster.members, member: () => memberOf(2) },
    },
    wasDialled: () => cluster.dials,
    wasDialledBy: () => cluster.dials,
  } as unknown as RunningInstance;
  const failures: unknown[] = [];
  const settings = { endpoints: ['http://127.0.0.1:1'], timeoutMs: 60_000 } as unknown as JoinSettings;
  const config = { join: settings, initialAdvertisePeerUrls: own.peerURLs };
  const network = new RealHealNetwork({ config, tls: { toPeers: clientTls({}) } } as never);
  Object.assign(network, { ask: own.ask, listen: async () => () => {} });
  own.standings.set(2, standingOf(cluster.members, { clusterVersion: '3.7.0' }));
  const permits = { mayReplace: false, mayFound: false, archiveHoldsData: undefined };
  const route = () => joinRoute({ ...own, ...permits, network }, settings);
  return {
    ...own,
    route,
    cluster,
    instance,
    failures,
    async begin(failure?: Error): Promise<Attempt> {
      const attempt = await route()!.next({
        failure,
        hasServed: false,
        signal: t.signal,
        fail: (error) => failures.push(error),
        instance: () => instance,
      });
      t.after(() => attempt.end?.());
      return attempt;
    },
    receive(): void {
      own.writeWal(7n);
      own.setHistory(historyOf(1));
      writeFileSync(own.paths.boltPath, '');
    },
    kept: (): boolean[] => [
      Wal.exists(own.disk, own.paths.walDir),
      hasStore(own.disk, own.paths),
      own.record().history !== undefined,
    ],
  };
}

test('a join refuses a cluster version that it does not support, also if its learner is already listed', async (t) => {
  for (const listed of [[], [learner()]]) {
    const { begin, cluster, standings, paths } = setUp(t, ...listed);
    standings.set(2, standingOf(cluster.members, { clusterVersion: '9.0.0' }));
    await assert.rejects(begin(), /incompatible with current running cluster/);
    assert.deepEqual([cluster.changes, readJoinRecord(paths)], [[], undefined]);
  }
});

test('a join adds a learner, or takes the one that it added before a crash, and is recorded until the promotion', async (t) => {
  for (const listed of [[], [learner()]]) {
    const { begin, cluster, paths, state, instance } = setUp(t, ...listed);
    const attempt = await begin();
    assert.deepEqual(attempt.settings.origin?.identity, {
      ...RECORD,
      founding: undefined,
      remotes: cluster.members,
    });
    assert.deepEqual(
      [readJoinRecord(paths), cluster.changes.length, state.name, state.reason],
      [RECORD, 1 - listed.length, 'joining', 'catching up as the learner 7'],
    );
    await attempt.complete(instance);
    assert.deepEqual([readJoinRecord(paths), instance.member.isLearner()], [undefined, false]);
    await assert.rejects(begin(new Error('failed')), /cannot join .*: failed/);
  }
});

test("a join takes nobody's name, URL or data", async (t) => {
  for (const fields of [{ name: 'other' }, { isLearner: false }, { peerURLs: [1, 4].flatMap(peerUrlsOf) }])
    await assert.rejects(setUp(t, learner(fields)).begin(), /member 7 already has this --initial-advertise/);
  await assert.rejects(setUp(t, memberOf(7, { name: 'm1' })).begin(), /member 7 already has this --name/);
  const sole = setUp(t);
  sole.cluster.members = [memberOf(2, { peerURLs: peerUrlsOf(1) })];
  await assert.rejects(sole.begin(), /member 2 already has this --initial-advertise/);
  const { begin, route, paths, receive, kept, cluster } = setUp(t);
  writeFileSync(paths.boltPath, '');
  await assert.rejects(begin(), /holds data without a WAL/);
  receive();
  assert.equal(route(), undefined);
  assert.deepEqual([kept(), cluster.changes], [[true, true, true], []]);
});

test('a join adds no learner to a cluster whose peer ports are closed, or whose version it cannot run', async (t) => {
  const { begin, standings, cluster } = setUp(t);
  standings.set(2, { kind: 'silent', reason: 'closed', sign: 'refused' });
  await assert.rejects(begin(), /cannot fetch cluster info from peer urls/);
  standings.set(2, standingOf(cluster.members, { clusterVersion: '2.3.0' }));
  await assert.rejects(begin(), /incompatible with current running cluster/);
  assert.deepEqual(cluster.changes, []);
});

test('an unfinished join is discarded only if its own cluster says that it no longer lists the member', async (t) => {
  for (const { isListed, response } of combinations({
    isListed: [false, true],
    response: ['own', 'foreign', 'none'],
  })) {
    const { begin, paths, receive, kept, cluster, logged } = setUp(t, ...(isListed ? [learner()] : []));
    writeJoinRecord(paths, RECORD);
    Object.assign(cluster, { isDown: response === 'none', clusterId: response === 'own' ? 9n : 8n });
    if (cluster.isDown) await assert.rejects(begin(), /down/);
    receive();
    const others = [join(paths.walDir, 'notes'), join(paths.snapDir, 'lock')];
    for (const path of others) writeFileSync(path, '');
    if (response === 'foreign') await assert.rejects(begin(), /unfinished join of cluster 9, not 8/);
    else assert.equal((await begin()).settings.origin?.identity?.remotes.length === 0, cluster.isDown);
    const stays = isListed || response !== 'own';
    assert.deepEqual([...kept(), logged(/evidence discard/) === 0], [stays, stays, stays, stays]);
    assert.ok(others.every(existsSync));
  }
});

test('a rollback removes only a learner, deletes only after that, and stops no serving member that may vote', async (t) => {
  for (const { found, isServing } of combinations({
    found: ['learner', 'nobody', 'voter', 'another cluster', 'silence', 'silence after a promotion'],
    isServing: [false, true],
  })) {
    const { begin, paths, receive, kept, cluster, instance, logged } = setUp(t, learner());
    const attempt = await begin();
    receive();
    if (found === 'nobody') cluster.members.pop();
    if (found === 'voter') cluster.members[1] = learner({ isLearner: false });
    if (found === 'another cluster') cluster.clusterId = 8n;
    cluster.isDown = found.startsWith('silence');
    if (found.endsWith('promotion')) await assert.rejects(attempt.complete(instance), /down/);
    let isStopped = false;
    const stop = async (): Promise<void> => {
      if (!isStopped) assert.equal(cluster.changes.length, Number(isServing && found === 'learner'));
      isStopped = true;
    };
    const rollback = attempt.rollBack!(new Error('failed'), { isServing, stop });
    const stays = found !== 'learner' && found !== 'nobody';
    const goesOn = isServing && /voter|promotion/.test(found);
    await (goesOn ? rollback : assert.rejects(rollback, stays ? /still registered/ : /removed again/));
    assert.deepEqual(
      [kept(), isStopped, cluster.changes],
      [[stays, stays, stays], !goesOn, found === 'learner' ? ['remove'] : []],
      found,
    );
    assert.equal(readJoinRecord(paths) !== undefined, stays && !(goesOn && found === 'voter'), found);
    assert.equal(logged(/evidence/), Number(!stays) + cluster.changes.length);
  }
});

test('a join that nobody dials fails early unless it may vote, and a timeout says what was missing', async (t) => {
  for (const { dials, resumes } of combinations({ dials: [false, true], resumes: [false, true] })) {
    const { begin, paths, receive, cluster, failures } = setUp(t, learner());
    t.mock.timers.enable({ apis: ['setTimeout'] });
    cluster.dials = dials;
    writeJoinRecord(paths, RECORD);
    if (resumes) receive();
    (await begin()).end?.();
    await begin();
    t.mock.timers.tick(59_999);
    assert.equal(failures.splice(0).length, Number(!dials && !resumes));
    t.mock.timers.tick(1);
    assert.match(
      String(failures),
      dials ? /expired: this member has not caught up/ : /expired: .* have not connected/,
    );
  }
});
