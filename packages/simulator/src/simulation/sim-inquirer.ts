// How an empty machine without a supervisor finds its place. One that joins runs the product's search over the simulated network.
import { sleep } from '@quorate/base';
import type { MemberLogger } from '@quorate/server';
import {
  findPlace,
  foundingOrigin,
  type HealNetwork,
  LifecycleState,
  type MemberOrigin,
  parseInitialCluster,
  type ServerConfig,
  type Standing,
  standingOf,
  type UnusableData,
} from '@quorate/server/internal';
import { foundCluster } from '@quorate/storage';
import { machineAt } from './addresses.ts';
import { Draw } from './draw.ts';
import type { SimNetwork } from './sim-network.ts';
import type { SimNode } from './sim-node.ts';

export interface InquirerWorld {
  readonly seed: number;
  readonly network: SimNetwork;
  machine(index: number): SimNode | undefined;
  onNode(node: SimNode, run: () => void): void;
}

/** The message type for anything that is not a Raft message. */
const QUESTION = -1;
const STANDING_TIMEOUT_MS = 2000;

/** A founder's survey takes this long, and finds its peers empty. */
const FOUNDING_MS = 1000;

/** @param blank the failure of the start that has found no log entries */
export async function findSimPlace(
  world: InquirerWorld,
  node: SimNode,
  { name, initialCluster, initialClusterToken, initialClusterState }: ServerConfig,
  blank: UnusableData,
  logger: MemberLogger,
): Promise<MemberOrigin | undefined> {
  const listed = parseInitialCluster(initialCluster);
  if (initialClusterState === 'new') {
    if (listed.size > 1) await sleep(node.clock, FOUNDING_MS);
    return foundingOrigin(foundCluster(listed, initialClusterToken, name));
  }
  const others = [...listed].flatMap(([other, urls]) => (other === name ? [] : [urls]));
  const network: HealNetwork = {
    seeds: async () => ({ ownUrls: listed.get(name) ?? [node.url], others, plan: 'it was added' }),
    ask: (urls, timeoutMs = STANDING_TIMEOUT_MS) => askStanding(world, node, urls, timeoutMs),
    change: () => Promise.reject(new Error('this run does not simulate --self-heal')),
    listen: async () => () => {},
    disconnect() {},
  };
  const { disk, clock, paths } = node;
  const parts = {
    name,
    peerURLs: [node.url],
    mayReplace: false,
    mayFound: false,
    paths,
    disk,
    clock,
    random: new Draw(world.seed, `joiner ${name}`, node.starts).random,
    logger,
    state: new LifecycleState(logger),
    network,
    archiveHoldsData: undefined,
  };
  return findPlace(parts, blank, new AbortController().signal);
}

/** The first response from any of the URLs. It never settles if the asking process has ended. */
function askStanding(
  world: InquirerWorld,
  node: SimNode,
  urls: readonly string[],
  timeoutMs: number,
): Promise<Standing> {
  const { network } = world;
  const { life } = node.clock;
  return new Promise((resolve) => {
    for (const url of urls) {
      const index = machineAt(url);
      if (index === node.index) return resolve({ kind: 'silent', reason: 'it does not dial itself' });
      const target = index === undefined ? undefined : world.machine(index);
      if (target === undefined) continue;
      const respond = (standing: Standing): unknown =>
        network.carry(target.index, node.index, target.clock.worldMs, QUESTION, () =>
          world.onNode(node, () => node.clock.life === life && resolve(standing)),
        );
      network.carry(node.index, target.index, node.clock.worldMs, QUESTION, () =>
        world.onNode(target, () => {
          const { member, clock } = target;
          if (member !== undefined)
            void standingOf({ member, foundedWith: [], acceptsChanges: false }, clock).then(respond);
        }),
      );
    }
    node.clock.setTimer(timeoutMs, () => resolve({ kind: 'silent', reason: 'no response' }));
  });
}
