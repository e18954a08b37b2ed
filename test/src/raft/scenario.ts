// One seeded run: periods of requests under faults, after each of which the repaired cluster must make progress.
import { assert, equalBytes, seededRandom, utf8Bytes } from '@quorate/base';
import { ConfChange, ConfChangeType } from '@quorate/proto';
import { Cluster, type ClusterOptions, ELECTION_ROUNDS, MAX_DELAY_ROUNDS, RELIABLE } from './cluster.ts';
import type { Host } from './host.ts';

const PERIODS = 2;
const FAULT_ROUNDS = 25 * ELECTION_ROUNDS;
const RECOVERY_ROUNDS = 40 * ELECTION_ROUNDS;
const MAX_MEMBERS = 5;

/** @throws Error that names the seed, if a node crashes or breaks a rule */
export async function runSeed(seed: number, options: ClusterOptions): Promise<Cluster> {
  const cluster = new Cluster(seededRandom(seed), options);
  try {
    for (let period = 0; period < PERIODS; period++) {
      const faultRate = cluster.pick([0.02, 0.05, 0.15]);
      for (let round = 0; round < FAULT_ROUNDS; round++) {
        if (cluster.chance(faultRate)) injectFault(cluster);
        operate(cluster);
        await cluster.step();
      }
      await recover(cluster);
      await requireService(cluster);
    }
  } catch (cause) {
    throw new Error(`TEST_SEED=${seed} TEST_ROUNDS=1, round ${cluster.round}: ${(cause as Error).message}`, {
      cause,
    });
  }
  return cluster;
}

function injectFault(cluster: Cluster): void {
  const { leader } = cluster.safety;
  const victim =
    leader !== undefined && cluster.chance(0.4) ? cluster.host(leader) : cluster.pick(cluster.members());
  const side = new Set([victim, cluster.pick(cluster.members())]);
  const faults = {
    crash: () => victim.crash(),
    restart: () => {
      victim.crash();
      victim.start();
    },
    isolate: () => {
      cluster.isCut = (from, to) => from === victim || to === victim;
    },
    split: () => {
      cluster.isCut = (from, to) => side.has(from) !== side.has(to);
    },
    oneWay: () => {
      cluster.isCut = cluster.chance(0.5) ? (from) => from === victim : (_, to) => to === victim;
    },
    network: () => {
      const rate = (): number => cluster.pick([0, 0.05, 0.25]);
      cluster.network = { loss: rate(), duplication: rate(), delay: rate() };
    },
    speed: () => {
      victim.speed = { disk: cluster.pick([0.05, 0.3, 1]), apply: cluster.pick([0.05, 0.3, 1]) };
    },
    campaign: () => {
      for (const host of side) host.give({ kind: 'campaign' });
    },
    transfer: () => victim.give({ kind: 'transfer', id: cluster.pick(cluster.members()).id }),
  };
  const [fault, inject] = cluster.pick(Object.entries(faults));
  cluster.note(victim.id, { fault });
  inject();
}

/** What clients and operators do in one round. A removed member runs on for a while. */
function operate(cluster: Cluster): void {
  if (cluster.chance(0.02)) cluster.isCut = () => false;
  const members = cluster.members();
  for (const host of cluster.hosts) {
    if (!members.includes(host) && cluster.chance(0.02)) host.crash();
    if (members.includes(host) && cluster.chance(0.04)) host.start();
    if (!host.isUp) continue;
    if (cluster.chance(0.06)) host.give({ kind: 'propose', data: utf8Bytes(`${host.id}@${cluster.round}`) });
    if (cluster.chance(0.05)) host.give({ kind: 'read', context: cluster.safety.startRead(host.id) });
    if (cluster.chance(0.01)) host.compact();
    for (let rate = 0.004; cluster.chance(rate); rate = 0.4)
      host.give({ kind: 'change', change: drawChange(cluster) });
  }
}

function drawChange(cluster: Cluster): ConfChange {
  const { ConfChangeAddNode, ConfChangeAddLearnerNode, ConfChangeRemoveNode, ConfChangeUpdateNode } =
    ConfChangeType;
  const { learners, removed } = cluster.history.members();
  const members = cluster.members();
  if (learners.length > 0 && cluster.chance(0.3))
    return ConfChange.create({ type: ConfChangeAddNode, nodeID: cluster.pick(learners) });
  if (members.length < MAX_MEMBERS && cluster.chance(0.6)) {
    const unused = cluster.hosts.find((host) => !members.includes(host) && !removed.includes(host.id));
    return ConfChange.create({
      type: cluster.pick([ConfChangeAddNode, ConfChangeAddLearnerNode]),
      nodeID: (unused ?? cluster.addHost()).id,
    });
  }
  return ConfChange.create({
    type: cluster.chance(0.8) ? ConfChangeRemoveNode : ConfChangeUpdateNode,
    nodeID: cluster.pick(members).id,
  });
}

/** Ends the faults. With no new request to prompt them, all members must reach the same log under one lasting leader. */
async function recover(cluster: Cluster): Promise<void> {
  cluster.network = RELIABLE;
  cluster.isCut = () => false;
  const { history } = cluster;
  const isLevel = ({ applied, disk }: Host): boolean =>
    applied === history.lastIndex &&
    disk.lastIndex === applied &&
    disk.hardState.term === history.at(applied).entry.term &&
    disk.hardState.term > 1;
  let calmRounds = 0;
  await within(cluster, RECOVERY_ROUNDS, 'the members did not converge', () => {
    const members = cluster.members();
    for (const host of cluster.hosts) {
      host.speed = { disk: 1, apply: 1 };
      if (members.includes(host)) host.start();
      else host.crash();
    }
    calmRounds = members.every(isLevel) ? calmRounds + 1 : 0;
    return calmRounds > MAX_DELAY_ROUNDS + ELECTION_ROUNDS;
  });
}

/** A healthy cluster serves every member's write and read, and a transfer, at the first attempt. */
async function requireService(cluster: Cluster): Promise<void> {
  const { history, safety } = cluster;
  for (const host of cluster.members()) {
    const data = utf8Bytes(`${host.id}@${cluster.round}`);
    host.give({ kind: 'propose', data });
    await within(cluster, ELECTION_ROUNDS, `node ${host.id} did not apply its proposal`, () =>
      equalBytes(history.at(host.applied).entry.data, data),
    );
    host.give({ kind: 'read', context: safety.startRead(host.id) });
    await within(
      cluster,
      ELECTION_ROUNDS,
      `node ${host.id} did not confirm its read`,
      () => host.readIndex === history.lastIndex,
    );
  }
  const id = cluster.pick(history.members().voters);
  if (safety.leader === undefined || safety.leader === id) return;
  cluster.host(cluster.pick([id, safety.leader])).give({ kind: 'transfer', id });
  await within(cluster, ELECTION_ROUNDS, `node ${id} did not take over`, () => safety.leader === id);
}

async function within(
  cluster: Cluster,
  rounds: number,
  failure: string,
  isDone: () => boolean,
): Promise<void> {
  for (let round = 0; !isDone(); round++) {
    assert(round < rounds, `no progress: ${failure}`);
    await cluster.step();
  }
}
