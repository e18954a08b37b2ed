// A member that an operator has added, from its search to its log, and one that exited while its WAL was still empty.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { MIN_CLUSTER_VERSION } from '@quorate/base';
import { Wal } from '@quorate/storage';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import { type MemberStanding, UnusableData } from '../../contracts/healing.ts';
import { noPeers } from '../../member/testing/bare-member.ts';
import { TestPlace } from '../../member/testing/fixtures.ts';
import { findPlace } from '../join/find-place.ts';
import { DISTANT_PEER_TIMEOUT_MS, PATIENCE_MS } from '../limits.ts';
import type { HealNetwork, Reception } from '../parts.ts';
import { LifecycleState } from '../state.ts';
import { memberOf, outcomeOf, peerUrlsOf, standingOf, testProcess } from '../testing/fixtures.ts';

const others = [memberOf(2), memberOf(3)];
const added = memberOf(7, { name: '', peerURLs: peerUrlsOf(1), clientURLs: [] });
const started = { ...added, clientURLs: ['client'] };
const listing = (members: ClusterMember[], fields: Partial<MemberStanding> = {}) =>
  standingOf(members, { clusterVersion: '3.4.0', ...fields });

function setUp(t: TestContext, { configured = [2, 3], clusterVersionLimit = '' } = {}) {
  const own = testProcess(t);
  const place = new TestPlace({ ...own, directory: own.paths.dataDir });
  const timeouts = new Set<number | undefined>();
  const world = {
    aliases: [] as string[],
    names: [] as string[],
    reception: undefined as Reception | undefined,
  };
  const network: HealNetwork = {
    seeds: async () => ({ ownUrls: peerUrlsOf(1), others: configured.map(peerUrlsOf), plan: 'added' }),
    async ask(urls, timeoutMs) {
      timeouts.add(timeoutMs);
      return world.aliases.includes(String(urls)) ? world.reception!.standing() : own.ask(urls);
    },
    sameAddresses: async (urls) => world.names.includes(String(urls)),
    change: () => assert.fail('it changes no membership'),
    async listen(reception) {
      world.reception = reception;
      return () => {};
    },
    disconnect() {},
  };
  const search = () => {
    const permits = { mayReplace: false, mayFound: false, archiveHoldsData: undefined };
    const parts = { ...own, ...permits, network, clusterVersionLimit, state: new LifecycleState(own.logger) };
    const blank = Wal.exists(own.disk, own.paths.walDir) ? new UnusableData('blank', '') : undefined;
    return findPlace(parts, blank, t.signal);
  };
  async function finish<T>(work: Promise<T>, stepMs = 1000): Promise<T> {
    for (const outcome = outcomeOf(work); !outcome.isSettled;) await own.pass(stepMs);
    return work;
  }
  return {
    ...own,
    world,
    timeouts,
    search,
    respond(...standings: (MemberStanding | undefined)[]): void {
      own.standings.clear();
      for (const [at, standing] of standings.entries()) if (standing) own.standings.set(2 + at, standing);
    },
    found: async () => (await finish(search()))?.identity?.memberId,
    /** @returns the members that the transport was told of before the log names any */
    async start(): Promise<readonly bigint[]> {
      let remotes: readonly ClusterMember[] = [];
      const member = await place.start({
        origin: await finish(search()),
        walSegmentBytes: 2 ** 15,
        createTransport: (_receiver, joined) => {
          remotes = joined.remotes;
          return noPeers;
        },
      });
      assert.deepEqual([member.memberId, member.clusterId], [7n, 9n]);
      await finish(member.stop(), 10);
      return remotes.map(({ id }) => id);
    },
  };
}

test('a member joins as the one that the cluster has at its peer URLs, even if its flags are outdated', async (t) => {
  const { start, respond } = setUp(t, { configured: [2] });
  respond(listing([...others, added], { hasQuorum: false }));
  assert.deepEqual(await start(), [2n, 3n, 7n]);
});

test('a member without a log is refused by a cluster that does not have it', async (t) => {
  const { found, respond, clock } = setUp(t);
  respond(listing(others));
  await assert.rejects(found(), /error validating peerURLs .*: no member has the peer URLs of "m1"/);
  assert.ok(clock.nowMs() < PATIENCE_MS);
});

test('closed ports end the start at once, and distant peers get more time', async (t) => {
  const { found, search, standings, pass, timeouts } = setUp(t);
  const waiting = outcomeOf(search());
  await pass(PATIENCE_MS - 3000);
  assert.ok(!waiting.isSettled && timeouts.has(DISTANT_PEER_TIMEOUT_MS));
  await pass(6000);
  assert.match(
    String(waiting.error),
    /cannot fetch cluster info from peer urls: .*0\.2:2380 does not respond/,
  );
  timeouts.clear();
  for (const id of [2, 3]) standings.set(id, { kind: 'silent', reason: 'closed', sign: 'refused' });
  await assert.rejects(found(), /cannot fetch cluster info from peer urls/);
  assert.deepEqual([...timeouts], [undefined]);
  await assert.rejects(setUp(t, { configured: [] }).found(), /names no other member/);
});

test('a place under another name is taken once that name leads to this process', async (t) => {
  const { search, respond, world, pass } = setUp(t);
  respond(listing([...others, { ...added, peerURLs: peerUrlsOf(9) }]));
  const outcome = outcomeOf(search());
  await pass(5000);
  assert.equal(outcome.isSettled, false);
  world.aliases = peerUrlsOf(9);
  await pass(1000);
  assert.equal(outcome.value?.identity?.memberId, 7n);
});

test('a place is not taken while another process responds at its URL', async (t) => {
  const { search, respond, standings, pass } = setUp(t);
  respond(listing([...others, started]), listing([...others, started]));
  standings.set(1, listing([...others, started]));
  const outcome = outcomeOf(search());
  await pass(2 * PATIENCE_MS);
  assert.equal(outcome.isSettled, false);
});

test('a member with an empty WAL resumes its join, whatever member list it gets, but not in another cluster', async (t) => {
  const { start, respond } = setUp(t);
  respond(listing([...others, added]));
  await start();
  // The list of a peer that has not replayed the last changes yet.
  respond(listing(others));
  assert.deepEqual(await start(), [2n, 3n]);
  respond(listing([...others, added, memberOf(4)]));
  assert.equal((await start()).length, 4);
  respond();
  assert.deepEqual(await start(), []);
  respond(listing([...others, added], { clusterId: 8n }));
  await assert.rejects(start(), /WAL belongs to cluster 9, but the initial cluster is 8/);
});

test('a member does not take its ID from a lagging peer that lists a removed member with the same peer URLs', async (t) => {
  const { found, respond } = setUp(t);
  const stale = listing([...others, { ...started, id: 0xbefn }]);
  respond(stale, listing([...others, added]));
  assert.equal(await found(), 7n);
  respond(listing([...others, { ...added, id: 6n }]), listing([...others, added], { removed: [6n] }));
  assert.equal(await found(), 7n);
  respond(stale);
  await assert.rejects(
    found(),
    /member bef has been started before, and only 1 of the 2 required peers confirmed its membership/,
  );
});

test('a member that lost its data is not told to remove itself from a cluster without a quorum', async (t) => {
  const { found, respond } = setUp(t);
  respond(listing([...others, started], { hasQuorum: false }));
  await assert.rejects(
    found(),
    /has no quorum.*etcdutl recover.*Once it has a quorum, start this member again/,
  );
});

test('a member that lost its data asks the listed Go members before it says that they have no quorum', async (t) => {
  const { found, respond } = setUp(t, { configured: [2] });
  const go = listing([...others, started], { hasQuorum: undefined });
  respond(go, go);
  await assert.rejects(found(), /only 1 of the 2 required peers.* otherwise replace it/);
  respond(go);
  await assert.rejects(found(), /has no quorum/);
});

test('a member that lost its data gives each peer that starts the time to elect a leader', async (t) => {
  const { search, respond, pass } = setUp(t, { configured: [2] });
  const electing = listing([...others, started], { hasQuorum: false });
  const searching = search();
  const outcome = outcomeOf(searching);
  for (const peers of [[electing], [electing, electing]]) {
    respond(...peers);
    for (let ms = 5000; ms < PATIENCE_MS; ms += 1000) await pass(1000);
    assert.ok(!outcome.isSettled);
  }
  respond(listing([...others, started]));
  await pass(3000);
  await assert.rejects(searching, /otherwise replace it/);
});

test('a member that lost its data waits through the silence of its peer, and rejoins once a majority confirms it', async (t) => {
  const { search, respond, pass } = setUp(t);
  const electing = listing([...others, started], { hasQuorum: false });
  respond(electing);
  const outcome = outcomeOf(search());
  for (const peers of [[electing], [], [electing, electing]]) {
    assert.ok(!outcome.isSettled);
    respond(...peers);
    await pass(3000);
  }
  assert.equal(outcome.value?.identity?.memberId, 7n);
});

test('a peer that keeps restarting does not make a member that lost its data wait for ever', async (t) => {
  const { search, respond, pass } = setUp(t, { configured: [2] });
  const electing = listing([...others, started], { hasQuorum: false });
  const searching = search();
  const outcome = outcomeOf(searching);
  for (let ms = 0; ms < PATIENCE_MS + 10_000; ms += 1000) {
    respond(electing, ms % 6000 < 3000 ? electing : undefined);
    await pass(1000);
  }
  assert.ok(outcome.isSettled);
  await assert.rejects(searching, /has no quorum/);
});

test('a member that lost its data may rejoin under its ID if a majority of the others confirms it', async (t) => {
  const { found, respond, logged } = setUp(t);
  respond(listing([...others, started]), listing([...others, started]));
  assert.deepEqual([await found(), logged(/has been started before/)], [7n, 1]);
  // A peer that has not seen it start is no proof that it never did.
  respond(listing([...others, started]), listing([...others, added]));
  assert.deepEqual([await found(), logged(/has been started before/)], [7n, 2]);
});

test('a member that cannot reach its own URL takes the place whose host name resolves to that URL', async (t) => {
  const { found, respond, world } = setUp(t);
  respond(listing([...others, { ...added, peerURLs: peerUrlsOf(8) }]));
  await assert.rejects(found(), /no member has the peer URLs/);
  world.names = peerUrlsOf(8);
  assert.equal(await found(), 7n);
});

test('a peer URL that leads back to this process is named as the reason why no peer responds', async (t) => {
  const { found, world } = setUp(t, { configured: [2] });
  world.aliases = peerUrlsOf(2);
  await assert.rejects(found(), new RegExp(`${peerUrlsOf(2)} leads to this process`));
});

test('learners do not count toward that majority', async (t) => {
  const { found, respond } = setUp(t);
  const answer = listing([memberOf(2), memberOf(3, { isLearner: true }), started]);
  respond(undefined, answer);
  await assert.rejects(found(), /only 0 of the 1 required peers/);
  respond(answer, answer);
  assert.equal(await found(), 7n);
});

test('a member joins only at a cluster version that it supports', async (t) => {
  const { found, respond } = setUp(t, { clusterVersionLimit: '3.5' });
  const joinAt = (versions: (string | undefined)[]) => {
    respond(...versions.map((clusterVersion) => listing([...others, added], { clusterVersion })));
    return found();
  };
  for (const versions of [
    [undefined, '3.5.0'],
    [MIN_CLUSTER_VERSION, 'not_decided'],
  ])
    assert.equal(await joinAt(versions), 7n);
  for (const versions of [[undefined], ['3.6.0', '3.5.0'], ['3.5.0', '2.3.0']])
    await assert.rejects(joinAt(versions), /incompatible/);
});

test('a WAL that appears while an empty member asks its peers keeps its record', async (t) => {
  const { search, respond, writeWal, setRecord, record, pass } = setUp(t);
  const outcome = outcomeOf(search());
  await pass(1000);
  writeWal();
  setRecord({ hasRun: true });
  respond(listing([...others, added]));
  await pass(1000);
  assert.deepEqual([outcome.isSettled, outcome.value, record().hasRun], [true, undefined, true]);
});
