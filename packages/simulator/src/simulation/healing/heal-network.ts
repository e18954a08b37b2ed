// What a process that runs --self-heal sees of the simulated network. Its peers respond with the product's own code.
import type { ClusterMember } from '@quorate/server/internal';
import {
  changeRoster,
  type HealNetwork,
  lockDataDir,
  parseInitialCluster,
  type Reception,
  type RosterChange,
  type RunningPeer,
  type Seeds,
  type Standing,
  standingOf,
  survivorPosition,
} from '@quorate/server/internal';
import { foundCluster } from '@quorate/storage';
import { machineAt } from '../addresses.ts';
import type { HealWorld } from './heal-world.ts';
import type { Machine } from './machine.ts';

/** The message type for anything that is not a Raft message. */
const REQUEST = -1;
const STANDING_TIMEOUT_MS = 2000;
const CHANGE_TIMEOUT_MS = 10_000;

export class SimHealNetwork implements HealNetwork {
  readonly #world: HealWorld;
  readonly #machine: Machine;

  constructor(world: HealWorld, machine: Machine) {
    this.#world = world;
    this.#machine = machine;
  }

  async seeds(): Promise<Seeds> {
    const { node, url, unit } = this.#machine;
    const { name } = unit ?? node;
    const { laterSeeds } = this.#world;
    const founders = unit === undefined ? this.#world.founders : parseInitialCluster(unit.initialCluster);
    const others = [...founders, ...laterSeeds].flatMap(([other, urls]) => (other === name ? [] : [urls]));
    const plan = founders.has(name)
      ? foundCluster(founders, 'simulation', name)
      : 'this member is not listed';
    return { ownUrls: [url], others, plan };
  }

  ask(peerURLs: readonly string[]): Promise<Standing> {
    return this.#request<Standing>(
      peerURLs,
      STANDING_TIMEOUT_MS,
      async ({ reception, node, foundedWith, paths }) => {
        if (reception !== undefined) return reception.standing();
        const recovery =
          node.state === 'down' || node.disk.crashed ? undefined : survivorPosition(node.disk, paths);
        if (node.member === undefined && recovery !== undefined)
          return { kind: 'waiting', token: '', founds: undefined, recovery };
        if (node.member === undefined && node.announcesRestore)
          return { kind: 'waiting', token: node.name, founds: undefined, isRestored: true };
        if (node.member === undefined) throw new Error('connection refused');
        const processToken = `${node.index}/${node.clock.life}`;
        return standingOf(
          { member: node.member, foundedWith, recovery, processToken, acceptsChanges: true, maxLearners: 1 },
          node.clock,
        );
      },
    ).catch((error: Error) => ({ kind: 'silent', reason: error.message }));
  }

  change(via: RunningPeer, change: RosterChange): Promise<readonly ClusterMember[]> {
    const world = this.#world;
    world.incidents?.changing(this.#machine, change);
    return this.#request(via.urls, CHANGE_TIMEOUT_MS, async ({ node, lineage }) => {
      if (node.member === undefined) throw new Error('connection refused');
      const members = await changeRoster(node.member, change);
      for (const { id } of members) if (lineage !== undefined) world.addedTo.set(id, lineage);
      return members;
    });
  }

  async listen(reception: Reception): Promise<() => void> {
    const machine = this.#machine;
    const lock = lockDataDir(machine.node.disk, machine.paths);
    machine.reception = reception;
    return () => {
      machine.reception = undefined;
      lock.release();
    };
  }

  disconnect(): void {}

  #request<T>(
    urls: readonly string[],
    timeoutMs: number,
    serve: (target: Machine) => Promise<T>,
  ): Promise<T> {
    const { network, scheduler, machines } = this.#world;
    const { clock, node } = this.#machine;
    const { life } = clock;
    const target = machines[machineAt(urls[0]!) ?? node.index]!;
    return new Promise((resolve, reject) => {
      const timer = clock.setTimer(timeoutMs, () => reject(new Error('no response')));
      const respond = (deliver: () => void): void => {
        network.carry(target.node.index, node.index, scheduler.nowMs, REQUEST, () => {
          timer.cancel();
          if (clock.life === life) clock.defer(deliver);
        });
      };
      // A request, unlike a Raft message, is not duplicated.
      let hasArrived = false;
      network.carry(node.index, target.node.index, scheduler.nowMs, REQUEST, () => {
        if (hasArrived) return;
        hasArrived = true;
        this.#world.onNode(target.node, () => {
          const served = urls.includes(target.url)
            ? serve(target)
            : Promise.reject(new Error('connection refused'));
          served.then(
            (value) => respond(() => resolve(value)),
            (error: Error) => respond(() => reject(error)),
          );
        });
      });
    });
  }
}
