// What a pair with a witness must get done, and when it must wait. Drawn runs check the rules, but always bring members back.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors, utf8Bytes } from '@quorate/base';
import { combinations } from '@quorate/base/testing';
import { MessageType } from '@quorate/raft';
import type { RaftOp } from '@quorate/server/internal';
import { copyImage } from '../healing/copy-image.ts';
import { op } from '../requests.ts';
import type { SimNode } from '../sim-node.ts';
import { type Pair, runPair } from './pair.ts';
import { runScenario } from './scenario.ts';

const SNAPSHOTS = { settings: { snapshotCount: 10, snapshotCatchUpEntries: 1 } };

async function writeMany(pair: Pair, node: SimNode): Promise<void> {
  for (let left = 30; left > 0; left--) await pair.expectWrite(node);
}

function ask({ scenario }: Pair, node: SimNode, request: RaftOp): Promise<unknown> {
  return new Promise((resolve) =>
    scenario.world.onNode(node, () =>
      node.member?.propose(request, { cancelled: false, done: () => resolve(undefined), failed: resolve }),
    ),
  );
}

/** Starts a stopped member on a copy of its data. */
async function startOnCopy(pair: Pair, node: SimNode): Promise<void> {
  node.mount(await copyImage(node.image(), node));
  pair.start(node);
}

for (const { victim, fault, preVote } of combinations({
  victim: ['first', 'second'] as const,
  fault: ['killed', 'switched off', 'frozen'] as const,
  preVote: [true, false],
})) {
  test(`writes resume within 3 s after the ${victim} member is ${fault} (pre-vote: ${preVote})`, () =>
    runPair({ settings: { preVote } }, async (pair) => {
      const [lost, left] = victim === 'first' ? [pair.first, pair.second] : [pair.second, pair.first];
      pair.witness.faults = { ...pair.witness.faults, meanMs: 25 };
      if (fault === 'killed') pair.kill(lost);
      else if (fault === 'frozen') lost.clock.standStill(8000);
      else pair.scenario.powerOff(lost);
      await pair.expectWrite(left);
      assert.ok(await pair.scenario.request(left, 'read'));
      if (fault === 'killed') pair.start(lost);
      else if (fault === 'frozen') await pair.scenario.sleep(8000);
      else pair.scenario.powerOn(lost);
      await pair.untilProtected();
    }));
}

test('a partition leaves the leader in place, and the follower says why it waits', () =>
  runPair({}, async (pair) => {
    const { term } = pair.scenario;
    const mend = pair.cutLink();
    await pair.expectWrite(pair.first);
    await pair.expectWaiting(pair.second, { state: 'peer-is-holder' });
    assert.equal(await pair.scenario.request(pair.second, 'read'), false);
    mend();
    await pair.untilProtected();
    assert.deepEqual([pair.scenario.leader, pair.scenario.term], [pair.first, term]);
  }));

test('the follower goes on if the leader reaches neither it nor the witness', () =>
  runPair({}, async (pair) => {
    pair.witness.cutOff.add(pair.first);
    pair.cutLink();
    await pair.expectWrite(pair.second);
  }));

for (const victim of ['first', 'second'] as const) {
  test(`a hung disk of the ${victim} member is left out and sick as soon as among three members`, () =>
    runPair({}, async (pair) => {
      const [hung, other] = victim === 'first' ? [pair.first, pair.second] : [pair.second, pair.first];
      hung.hungUntilMs = pair.scenario.nowMs + 30_000;
      await pair.expectWrite(other, 1400);
      await pair.scenario.sleep(200);
      const { cause, othersServe } = hung.member?.fitness.sickness ?? {};
      assert.deepEqual([cause, othersServe], ['disk-stalled', 'likely']);
    }));
}

for (const [firstMs, secondMs] of [
  [1300, 1300],
  [1650, 1500],
  [1900, 2300],
  [4000, 4000],
] as const) {
  test(`neither member goes on alone after their disks have hung together, for ${firstMs} and ${secondMs} ms`, () =>
    runPair({}, async ({ first, second, scenario, witness }) => {
      const { term } = scenario;
      for (let round = 0; round < 3; round++) {
        first.hungUntilMs = scenario.nowMs + firstMs;
        second.hungUntilMs = scenario.nowMs + secondMs;
        for (let left = 150; left > 0; left--) {
          void scenario.request(first, 'write');
          await scenario.sleep(53);
          assert.equal(witness.record?.holder, undefined);
        }
      }
      assert.equal(scenario.term, term);
    }));
}

for (const syncMs of [1300, 1800]) {
  test(`neither member goes on alone if both disks suddenly take ${syncMs} ms to sync`, () =>
    runPair({}, async ({ first, second, scenario, witness }) => {
      const { term } = scenario;
      first.scriptedSyncMs = () => syncMs;
      second.scriptedSyncMs = () => syncMs + 100;
      for (let left = 200; left > 0; left--) {
        void scenario.request(first, 'write');
        await scenario.sleep(100);
        assert.equal(witness.record?.holder, undefined);
      }
      assert.equal(scenario.term, term);
    }));
}

test('a member waits for a holder that is down, and may go on alone only once it has caught up', () =>
  runPair(SNAPSHOTS, async (pair) => {
    const { first, second } = pair;
    pair.kill(second);
    await writeMany(pair, first);
    pair.kill(first);
    pair.start(second);
    await pair.expectWaiting(second, { state: 'peer-is-holder' });
    pair.kill(second);
    // The holder's registration is in a snapshot by now, and so will the peer's be.
    pair.start(first);
    await pair.expectWrite(first);
    pair.start(second);
    await pair.untilProtected();
    pair.kill(first);
    pair.kill(second);
    pair.start(second);
    await pair.expectWrite(second);
    pair.start(first);
  }));

test('a holder that restarts takes the record again, so that writes do not wait for a snapshot', () =>
  runPair({ settings: { ...SNAPSHOTS.settings, snapshotStallMs: 20_000 } }, async (pair) => {
    const { first, second, scenario } = pair;
    pair.kill(second);
    await writeMany(pair, first);
    await scenario.sleep(1000);
    pair.kill(first);
    for (const node of [first, second]) pair.start(node);
    await scenario.until('a leader', 3000, () => first.member?.isLeader() === true);
    await pair.expectWrite(first, 500);
  }));

test('a holder that restarts with a full disk takes the record again, because nobody else could', () =>
  runPair({}, async (pair) => {
    const { first, second, scenario } = pair;
    pair.kill(second);
    await pair.expectWrite(first);
    pair.kill(first);
    const space = first.disk.space.bind(first.disk);
    first.disk.space = (path) => ({ ...space(path), freeBytes: 12 * 1024 });
    pair.start(first);
    await scenario.until('a leader', 5000, () => first.member?.isLeader() === true);
    assert.deepEqual(first.member?.fitness.causes, ['disk-full']);
    first.disk.space = space;
    pair.start(second);
  }));

test('a member that took a snapshot without the flag cannot tell whether the record is current', () =>
  runPair(SNAPSHOTS, async (pair) => {
    const { first, second } = pair;
    pair.kill(second);
    pair.scenario.world.employ(second);
    second.start({ witnessUrl: undefined });
    await writeMany(pair, first);
    await pair.scenario.sleep(3000);
    assert.equal(pair.statusOf(first)?.problem, 'peer-without-witness');
    pair.kill(first);
    pair.kill(second);
    pair.start(second);
    await pair.expectWaiting(second, { problem: 'unregistered' });
    pair.start(first);
    await pair.untilProtected();
  }));

test('a healthy pair makes at most ten calls in any minute, and never waits for the witness', () =>
  runPair({}, async (pair) => {
    const { scenario, witness } = pair;
    const counts: number[] = [];
    for (let second = 0; second < 300; second++) {
      await pair.expectWrite(pair.second, 20);
      await scenario.sleep(1000);
      counts.push(witness.calls);
    }
    assert.equal(Math.max(...counts.slice(60).map((count, at) => count - counts[at]!)), 10);
    for (const node of scenario.world.nodes) witness.cutOff.add(node);
    for (let second = 0; second < 60; second++) {
      await pair.expectWrite(pair.second, 20);
      await scenario.sleep(1000);
    }
    assert.equal(pair.statusOf(pair.first)?.problem, 'unreachable');
  }));

test('a disk that went back beyond the floor does not take the record', () =>
  runPair({}, async (pair) => {
    const { first, second, scenario, witness } = pair;
    pair.kill(second);
    const old = await copyImage(second.image(), second);
    witness.volumes.set(old.disk, witness.directoryOf(second));
    pair.start(second);
    await pair.untilProtected();
    await writeMany(pair, first);
    await scenario.sleep(45_000);
    pair.kill(first);
    pair.kill(second);
    const present = second.image();
    second.mount(old);
    pair.start(second);
    await pair.expectWaiting(second, { problem: 'behind' });
    pair.kill(second);
    second.mount(present);
    for (const node of [first, second]) pair.start(node);
  }));

test('a copied directory takes the record only after it has run with its peer', () =>
  runPair({}, async (pair) => {
    const { first, second } = pair;
    pair.kill(first);
    pair.kill(second);
    await startOnCopy(pair, second);
    await pair.expectWaiting(second, { problem: 'copy' });
    pair.start(first);
    await pair.untilProtected();
    pair.kill(first);
    await pair.expectWrite(second);
    pair.start(first);
  }));

test('copies of both members serve, but leave the record to their originals until it is deleted', () =>
  runPair({}, async (pair) => {
    const { first, second, witness, scenario } = pair;
    for (const node of [first, second]) pair.kill(node);
    const name = witness.recordName!;
    const before = witness.objects().get(name);
    await startOnCopy(pair, first);
    // Members that start in the same instant both hold their votes back until the same instant, and split the election.
    await scenario.sleep(100);
    await startOnCopy(pair, second);
    await pair.expectWrite(first);
    await scenario.sleep(60_000);
    assert.equal(witness.objects().get(name), before);
    assert.equal(pair.statusOf(first)?.problem, 'copy');
    witness.objects().delete(name);
    await pair.untilProtected();
  }));

test('a member does not take a copy of the record at another URL', () =>
  runPair({}, async (pair) => {
    const { first, second, witness, scenario } = pair;
    const witnessUrl = 'file:///copy';
    for (const [name, object] of witness.objects()) witness.objects(witnessUrl).set(name, object);
    for (const node of [first, second]) pair.kill(node);
    scenario.world.employ(second);
    second.start({ witnessUrl });
    await pair.expectWaiting(second, { problem: 'unverified' });
    pair.start(first);
    await scenario.until('an error', 15_000, () => pair.statusOf(first)?.problem === 'not-shared');
    pair.kill(second);
    pair.start(second);
  }));

for (const isSameUrl of [false, true]) {
  test(`neither member takes the record once one uses a copy of the store (same URL: ${isSameUrl})`, () =>
    runPair({}, async (pair) => {
      const { first, second, witness, scenario } = pair;
      const copy = 'file:///copy';
      pair.kill(second);
      pair.kill(first);
      for (const [name, object] of witness.objects()) witness.objects(copy).set(name, object);
      const open = witness.open.bind(witness);
      if (isSameUrl) witness.open = (node, url) => open(node, node === second ? copy : url);
      witness.cutOff.add(second);
      pair.start(first);
      scenario.world.employ(second);
      second.start(isSameUrl ? {} : { witnessUrl: copy });
      // The copy has the first member's present probe.
      await scenario.sleep(1000);
      for (const [name, object] of witness.objects()) witness.objects(copy).set(name, object);
      witness.cutOff.clear();
      await scenario.sleep(20_000);
      const mend = pair.cutLink();
      await pair.expectWaiting(first, { isAlone: false });
      await pair.expectWaiting(second, { isAlone: false });
      mend();
      witness.open = open;
      pair.kill(second);
      pair.start(second);
    }));
}

test('after both members move to an outdated copy of the store, one that lags does not take its record', () =>
  runPair({}, async (pair) => {
    const { first, second, witness, scenario } = pair;
    const witnessUrl = 'file:///copy';
    for (const [name, object] of witness.objects()) witness.objects(witnessUrl).set(name, object);
    pair.kill(second);
    await pair.expectWrite(first);
    pair.kill(first);
    scenario.world.network.delayMs = (_from, _to, type) => (type === MessageType.MsgApp ? Infinity : 0);
    first.flags = second.flags = { witnessUrl };
    for (const node of [first, second]) pair.start(node);
    await scenario.sleep(1000);
    for (const node of [first, second]) pair.kill(node);
    scenario.world.network.delayMs = undefined;
    pair.start(second);
    await pair.expectWaiting(second, { problem: 'unverified' });
    pair.kill(second);
    first.flags = second.flags = {};
    for (const node of [first, second]) pair.start(node);
  }));

test('a damaged record is neither taken nor overwritten, and the pair registers again once it is deleted', () =>
  runPair({}, async (pair) => {
    const { first, second, witness, scenario } = pair;
    const name = witness.recordName!;
    const damaged = { bytes: utf8Bytes('damaged'), version: 'damaged' };
    witness.objects().set(name, damaged);
    pair.kill(second);
    await pair.expectWaiting(first, { problem: 'damaged' });
    pair.start(second);
    await scenario.sleep(60_000);
    await pair.expectWrite(second);
    assert.equal(witness.objects().get(name), damaged);
    witness.objects().delete(name);
    await pair.untilProtected();
  }));

test('a holder goes on if the record is deleted, and its peer does not create another', () =>
  runPair({}, async (pair) => {
    const mend = pair.cutLink();
    await pair.expectWrite(pair.first);
    pair.witness.objects().delete(pair.witness.recordName!);
    await pair.expectWaiting(pair.second, { problem: 'unregistered' });
    await pair.expectWrite(pair.first, 20);
    mend();
    await pair.untilProtected();
  }));

test('neither member counts as the holder after both have failed to take the record', () =>
  runPair({}, async (pair) => {
    const { scenario, witness } = pair;
    for (const node of scenario.world.nodes) witness.cutOff.add(node);
    const mend = pair.cutLink();
    await scenario.sleep(3000);
    mend();
    for (let second = 0; second < 30; second++) {
      await scenario.sleep(1000);
      for (const node of scenario.world.nodes) assert.notEqual(pair.statusOf(node)?.state, 'peer-is-holder');
    }
    await pair.expectWrite(pair.second);
  }));

test('a write to take the record that has failed cannot be applied once the peer is back', () =>
  runPair({}, async (pair) => {
    const { first, second, scenario, witness } = pair;
    const name = witness.recordName!;
    const { version } = witness.objects().get(name)!;
    witness.cutOff.add(first);
    pair.kill(second);
    await scenario.sleep(300);
    pair.start(second);
    await pair.expectWrite(first);
    witness.cutOff.clear();
    await scenario.until('another version', 15_000, () => witness.objects().get(name)?.version !== version);
    assert.equal(witness.record?.holder, undefined);
  }));

test('a member knows that its peer is the holder, even if that peer has restarted and cannot read the record', () =>
  runPair({}, async (pair) => {
    const { first, second, scenario, witness } = pair;
    pair.kill(second);
    await pair.expectWrite(first);
    pair.kill(first);
    witness.cutOff.add(first);
    for (const node of [first, second]) pair.start(node);
    await scenario.sleep(20_000);
    await pair.expectWrite(second);
    assert.equal(pair.statusOf(second)?.state, 'peer-is-holder');
  }));

for (const syncMs of [800, 1700]) {
  test(`a busy holder gives the record back to a peer whose syncs take ${syncMs} ms`, () =>
    runPair({}, async (pair) => {
      const { first, second, scenario, witness } = pair;
      pair.kill(second);
      await pair.expectWrite(first);
      pair.start(second);
      second.scriptedSyncMs = () => syncMs;
      for (let left = 300; left > 0; left--) {
        void scenario.request(first, 'write');
        await scenario.sleep(100);
      }
      assert.equal(witness.record?.holder, undefined);
    }));
}

test('a holder refuses a change of voters that would stop it, but may remove its peer', () =>
  runPair({ flags: [{ strictReconfigCheck: false }, { strictReconfigCheck: false }] }, async (pair) => {
    const { first, second, scenario, witness } = pair;
    pair.kill(second);
    await pair.expectWrite(first);
    const add = op('memberAdd', { peerURLs: ['http://10.0.2.1:2380'], isLearner: false });
    assert.equal(await ask(pair, first, add), errors.unhealthy);
    assert.equal(await ask(pair, first, op('memberRemove', { id: first.memberId })), errors.unhealthy);
    assert.equal(await ask(pair, first, op('memberRemove', { id: second.memberId })), undefined);
    const removedAt = first.member!.appliedIndex();
    await pair.expectWrite(first, 20);
    await scenario.sleep(1000);
    assert.equal(pair.statusOf(first)?.state, 'not-a-pair');
    const [, json = ''] = Buffer.from(witness.objects().get(witness.recordName!)!.bytes)
      .toString()
      .split('\n');
    assert.ok(JSON.parse(json).floor.index >= removedAt, 'an old disk image could take the record');
    const { calls } = witness;
    await scenario.sleep(120_000);
    assert.equal(witness.calls, calls);
  }));

test('a holder that is stopped gives the record back first, if its peer has returned', () =>
  runPair({}, async (pair) => {
    const { first, second, scenario, witness } = pair;
    pair.kill(second);
    await pair.expectWrite(first);
    witness.faults = { ...witness.faults, meanMs: 100 };
    pair.start(second);
    await scenario.until('contact', 3000, () => second.member?.leaderId() === first.memberId);
    assert.equal(witness.record?.holder, first.memberId);
    scenario.world.retire(first);
    first.stop();
    await pair.expectWrite(second, 5000);
    await scenario.until('the exit', 3000, () => first.state === 'down');
    await pair.expectWrite(second, 5000);
    pair.start(first);
  }));

test('a cluster of three makes no call, and says that it does not use the witness', () =>
  runScenario({ settings: { witness: true, members: 3 } }, async (scenario) => {
    await scenario.sleep(120_000);
    assert.equal(scenario.world.witness?.calls, 0);
    assert.equal(scenario.leader.member?.witnessStatus()?.state, 'not-a-pair');
  }));
