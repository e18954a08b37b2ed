import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { seededRandom, sleep } from '@quorate/base';
import { FakeClock } from '@quorate/base/testing';
import { AlarmType } from '@quorate/proto';
import type { Standing } from '../../contracts/healing.ts';
import { silentLogger } from '../../contracts/logger.ts';
import { AutoDefrag, type DefragMember } from './auto-defrag.ts';

const MIB = 2 ** 20;
/** Sizes are in MiB, and the quota is 100. */
const USUAL = {
  file: 100,
  used: 10,
  slack: 0,
  disk: 1000,
  alarm: 0,
  leader: 1n,
  causes: [] as string[],
  peer: {},
  /** What the third member responds. It then defragments nothing itself. */
  faultyPeer: undefined as object | undefined,
  isLearner: false,
  hasLostFiles: false,
  outcome: 'shrinks',
};

/** Three members whose requests take 100 ms each way, and whose defragmentations take 10 s. */
function cluster(given: Partial<typeof USUAL>) {
  const [clock, random] = [new FakeClock(), seededRandom(1)];
  const wait = (delayMs: number) => sleep(clock, delayMs);
  const states = [0, 1, 2].map(() => ({ ...USUAL, ...given }));
  const counts = { runs: 0, running: 0, mostAtOnce: 0, measurements: 0 };
  const waits: (string | undefined)[] = [];
  const members = states.map((state, at) => ({
    memberId: BigInt(at),
    membership: {
      members: () =>
        states.map((_, id) => ({ id: BigInt(id), peerURLs: [String(id)], isLearner: state.isLearner })),
    },
    defragmentations: 0,
    waits: { note: (_: string, reason: string | undefined) => (waits[at] = reason) },
    kv: { compacting: false, compactRevision: 1 },
    get fitness() {
      return {
        causes: state.causes,
        hasLostFiles: state.hasLostFiles,
        space: { freeBytes: state.disk * MIB, totalBytes: 2000 * MIB },
      };
    },
    alarms: () => [{ alarm: state.alarm }],
    leaderId: () => state.leader,
    isStopping: () => false,
    status: () => ({ dbSizeQuota: 100 * MIB }),
    backend: {
      size: () => ({ bytes: state.file * MIB, bytesInUse: state.used * MIB, quotaBytes: state.used * MIB }),
      async slackBytes() {
        counts.measurements++;
        return state.slack * MIB;
      },
      async defragment({ mergesPages = false, isAutomatic = false }) {
        assert.ok(isAutomatic);
        counts.runs++;
        counts.mostAtOnce = Math.max(counts.mostAtOnce, ++counts.running);
        await wait(10_000);
        counts.running--;
        if (state.outcome === 'fails') throw new Error('I/O error');
        if (state.outcome !== 'shrinks') return;
        const merged = mergesPages || state.slack > 0.1 * state.used ? state.slack : 0;
        state.file = state.used -= merged;
        state.slack -= merged;
      },
    },
  }));
  const ask = async ([url]: readonly string[]): Promise<Standing> => {
    await wait(100);
    const isDefragmenting = members[Number(url)]?.defragmentations !== 0;
    await wait(100);
    return {
      kind: 'member',
      hasQuorum: true,
      isDefragmenting,
      ...states[Number(url)]?.peer,
      ...(url === '2' && given.faultyPeer),
    } as Standing;
  };
  const options = { clock, random, logger: silentLogger, ask };
  for (const member of members.slice(0, given.faultyPeer ? 2 : 3))
    new AutoDefrag({ ...options, member: member as unknown as DefragMember });
  return {
    counts,
    waits,
    compact(): void {
      for (const { kv } of members) kv.compactRevision++;
    },
    /** @returns how many runs there have been */
    async after(minutes: number, change: Partial<typeof USUAL> = {}): Promise<number> {
      for (const state of states) Object.assign(state, change);
      await clock.advanceTo(clock.nowMs() + minutes * 60_000, () => nextTurn());
      return counts.runs;
    },
  };
}

test('members with mostly free files defragment once each, and one at a time', async () => {
  const { after, counts } = cluster({});
  for (let round = 1; round <= 20; round++) assert.equal(await after(2, USUAL), 3 * round);
  assert.equal(counts.mostAtOnce, 1);
});

for (const [name, state] of Object.entries({
  'half of the file is in use': { used: 50 },
  'the file is tiny': { file: 0.5, used: 0.1 },
  'the disk lacks room': { disk: 12 },
  'there is no leader': { leader: 0n },
  'the member is sick': { causes: ['disk-stalled'] },
  'CORRUPT is raised': { alarm: AlarmType.CORRUPT },
  'a peer is silent': { peer: { kind: 'silent' } },
  'a peer cannot read': { peer: { hasQuorum: false } },
  'a peer is sick': { peer: { isSick: true } },
})) {
  test(`nothing is defragmented while ${name}`, async () => {
    const { after, waits } = cluster(state);
    assert.deepEqual([await after(2), waits.every(Boolean)], [0, !('used' in state)]);
    assert.deepEqual([await after(2, USUAL), waits.some(Boolean)], [3, false]);
  });
}

test('NOSPACE leads to a run only if that clears it', async () => {
  const { after, counts } = cluster({ alarm: AlarmType.NOSPACE, used: 100, slack: 4 });
  assert.deepEqual([await after(2), counts.measurements], [0, 3]);
  assert.equal(await after(2, { used: 99, slack: 6 }), 3);
});

test('a run that gained nothing is not repeated until there is twice as much to gain', async () => {
  const { after } = cluster({ outcome: 'stays' });
  assert.deepEqual(
    [await after(30), await after(2, { file: 150 }), await after(2, { file: 200 })],
    [3, 3, 6],
  );
});

test('a run that failed is repeated after an hour', async () => {
  const { after } = cluster({ outcome: 'fails' });
  assert.deepEqual([await after(59), await after(5)], [3, 6]);
});

test('a learner that does not respond delays nothing', async () => {
  assert.equal(await cluster({ isLearner: true, peer: { kind: 'silent' } }).after(2), 3);
});

for (const [name, refusal] of Object.entries({
  NOSPACE: { alarm: AlarmType.NOSPACE, used: 100, slack: 30 },
  'a full disk with free pages': { causes: ['disk-full'], used: 70 },
  'a full disk with partly empty pages': { causes: ['disk-full'], used: 100, slack: 80, disk: 30 },
})) {
  test(`under ${name}, only the guards of the data apply`, async () => {
    for (const guard of [{ leader: 0n }, { peer: { kind: 'silent' } }, { peer: { isSick: true } }])
      assert.equal(await cluster({ ...refusal, ...guard }).after(1), 3);
    for (const guard of [{ disk: 12 }, { alarm: AlarmType.CORRUPT }, { hasLostFiles: true }])
      assert.equal(await cluster({ ...refusal, ...guard }).after(1), 0);
  });

  test(`under ${name}, an earlier run that failed or gained nothing is no reason to wait`, async () => {
    for (const outcome of ['fails', 'stays']) {
      const { after } = cluster({ outcome });
      assert.deepEqual([await after(2), await after(1, { ...USUAL, ...refusal })], [3, 6]);
    }
  });
}

test('under NOSPACE, the tombstones of expiring leases are no reason to read the store again', async () => {
  const { after, counts, compact } = cluster({ alarm: AlarmType.NOSPACE, used: 100 });
  for (const used of [100, 100.01, 100.02]) await after(1, { used });
  assert.equal(counts.measurements, 3);
  compact();
  assert.equal(await after(1, { slack: 6 }), 3);
});
