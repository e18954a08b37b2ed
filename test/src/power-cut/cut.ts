// One power cut under load, aimed at an activity.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '@quorate/base/testing';
import { EtcdClient } from '@quorate/client';
import { startLoad } from '../durability/load.ts';
import type { TestMember } from '../harness/cluster.ts';
import { random } from '../harness/random.ts';
import { ACTIVITIES, type ActivityName, type Scene, WAIT_MS } from './activities.ts';
import type { Site } from './site.ts';

/** A cut after an activity finds a result that was not synced, although later writes rely on it. */
export type Cut = readonly [when: 'during' | 'after', activity: ActivityName];

const MAX_ATTEMPTS = 8;
/** More than the load has in flight, so that some of these were also sent during the wait. */
const SOME_WRITES = 40;

/** Cuts the power until a cut falls where it should. The data is verified after every cut, and a loss is never retried. */
export async function cutPower(site: Site, cut: Cut): Promise<void> {
  for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
    const leader = await site.cluster.leader();
    const delayMs = (random() * ACTIVITIES[cut[1]].windowMs) / 4 ** attempt;
    const isHit = await killUnderLoad(site, leader, cut, delayMs);
    console.log(
      `${isHit ? 'cut' : 'missed'} ${cut.join(' ')}: ${site.ledger.acknowledged} writes acknowledged`,
    );
    await site.restart(leader);
    if (isHit) return;
  }
  assert.fail(`none of ${MAX_ATTEMPTS} cuts fell ${cut.join(' ')}`);
}

/** @returns whether the members died at the moment that `cut` names */
async function killUnderLoad(
  site: Site,
  leader: TestMember,
  [when, activity]: Cut,
  delayMs: number,
): Promise<boolean> {
  const { ledger, cluster } = site;
  const member = cluster.members[Math.floor(random() * cluster.members.length)] as TestMember;
  const client = new EtcdClient({ endpoints: [member.clientURL] });
  const load = await startLoad(member.clientPort, ledger, { isMaintained: false });
  let isCut = false;
  const scene: Scene = {
    site,
    leader,
    member,
    client,
    async repeat(request) {
      try {
        while (!isCut) await request();
      } catch (error) {
        if (!isCut) throw error;
      }
    },
    writes(count) {
      const revision = ledger.highestRevision + count;
      return until(() => ledger.highestRevision >= revision, WAIT_MS);
    },
  };
  try {
    await scene.writes(SOME_WRITES);
    const isUnderWay = await ACTIVITIES[activity].provoke(scene);
    // On a busy machine, an activity can pass between two looks. The cut then counts as missed.
    const isSeen = await until(isUnderWay, WAIT_MS).then(
      () => true,
      () => false,
    );
    if (when === 'during') await sleep(delayMs);
    else {
      await until(() => !isUnderWay(), WAIT_MS);
      await scene.writes(SOME_WRITES);
    }
    isCut = true;
    await site.kill();
    await load.finished;
    return when === 'after' ? isSeen : isUnderWay();
  } finally {
    isCut = true;
    client.close();
  }
}
