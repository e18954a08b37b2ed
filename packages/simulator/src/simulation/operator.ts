// The simulated operator. It adds, removes and replaces machines, one task at a time, and retries each task until it is done. If
// a request gets no response, it looks up the outcome instead of assuming one.
import { coverageMark, type EtcdError, errors } from '@quorate/base';
import { AlarmType } from '@quorate/proto';
import type { ClusterMember, RaftOp } from '@quorate/server/internal';
import { addressOf, machineAt } from './addresses.ts';
import { hasAlarm } from './checkers/quota.ts';
import type { Draw } from './draw.ts';
import { deletion, op } from './requests.ts';
import { rotSomewhere, sendAstray, zeroSector } from './rot.ts';
import type { SimNode } from './sim-node.ts';
import type { World } from './world.ts';

const RETRY_MS = 400;
const ANSWER_TIMEOUT_MS = 12_000;
/** The maximum number of members to which a cluster grows. */
const MAX_MEMBERS = 6;
/** A removed member that can reach one of the others stops by itself within this time. */
const REMOVED_STOP_MS = 20_000;

export class Operator {
  /** Members whose removal was asked for. */
  readonly removals = new Set<bigint>();
  readonly #world: World;
  #errand: string | undefined;
  #calm = false;
  /** An index by which the last member to join had become a voter. */
  #joinedIndex = 0;
  #known: readonly ClusterMember[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  /** The operator's current task, if any. */
  get errand(): string | undefined {
    return this.#errand;
  }

  /** Frees space in full stores by compacting, and also by deleting keys once the clients have stopped. */
  watchSpace(draw: Draw): void {
    const world = this.#world;
    if (world.settings.quotaBytes === 0) return;
    const look = async (): Promise<void> => {
      if (!world.nodes.some((node) => hasAlarm(node, AlarmType.NOSPACE))) return;
      if (this.#calm) {
        if (world.history.operations.some(({ outcome }) => outcome === 'pending'))
          coverageMark('all keys are deleted while requests are under way');
        const cleared = world.history.clearing();
        if ((await this.#ask(op('deleteRange', deletion('e', 'f')), draw)) === undefined) cleared();
      }
      world.compaction.asked = world.log.last;
      await this.#ask(op('compaction', { revision: world.log.last, physical: true }), draw);
      world.count('room was made');
    };
    const again = (): void => {
      world.scheduler.after(draw.between(1000, 6000), () => {
        look().then(again, (error: unknown) => world.report('exception', String(error)));
      });
    };
    again();
  }

  /** The faults have stopped, so the guarantees for a healthy network apply from now on. */
  calm(): void {
    this.#calm = true;
  }

  /** Adds a machine, as a voter or as a learner that is then promoted. */
  grow(draw: Draw): void {
    // With a witness, the cluster stays close to being a pair.
    if (this.#members().length >= (this.#world.settings.witness ? 3 : MAX_MEMBERS)) return;
    this.#run('growing', async () => {
      const node = this.#world.addMachine();
      if (node !== undefined) await this.#join(node, draw);
    });
  }

  /** Removes a member and retires its machine. */
  shrink(node: SimNode, draw: Draw): void {
    if (this.#world.nodes.length < 3) return;
    this.#run(`removing ${node.name}`, async () => {
      if (!(await this.#remove(node, draw))) return;
      await this.#gone(node, draw);
      this.#world.retire(node);
    });
  }

  /** Removes a member, and adds another in its place, on the emptied machine or on a new one. */
  replace(node: SimNode, draw: Draw): void {
    if (this.#world.nodes.length < 2) return;
    this.#run(`replacing ${node.name}`, async () => {
      if (!(await this.#remove(node, draw))) return;
      await this.#gone(node, draw);
      const fresh = draw.chance(0.5) ? this.#world.addMachine() : undefined;
      if (fresh !== undefined) this.#world.retire(node);
      await this.#join(fresh ?? node, draw);
    });
  }

  /** Corrupts a disk. The member's process eventually hits the damage, and the machine then gets another disk. */
  rot(node: SimNode, draw: Draw, kind: 'rot' | 'zeroedSector'): void {
    const world = this.#world;
    if (world.nodes.length < 3 || this.#calm || !node.isUp) return;
    // A survivor that still counts two voters needs this member's vote, so the cluster cannot survive the loss of this disk yet.
    const knowsThird = (other: SimNode): boolean =>
      other !== node && (other.member?.appliedIndex() ?? 0) >= this.#joinedIndex;
    if (world.nodes.length === 3 && this.#joinedIndex > 0 && !world.nodes.some(knowsThird)) return;
    this.#run(`rot on ${node.name}`, async () => {
      const hasStrayed = kind === 'rot' && draw.chance(0.3);
      if (hasStrayed) sendAstray(node.disk, draw);
      else if (kind === 'zeroedSector') zeroSector(node.disk);
      else if (rotSomewhere(node.disk, draw) === undefined) return;
      node.isRotten = true;
      if (hasStrayed) await this.#pause(draw.between(100, 3000));
      if (draw.chance(0.5)) node.kill();
      else if (node.state !== 'down') node.losePower();
      const deadlineMs = world.scheduler.nowMs + draw.between(2000, 20_000);
      while (node.inService && world.scheduler.nowMs < deadlineMs) await this.#pause(RETRY_MS);
      world.count(node.inService ? 'rot was not met with' : 'rot ended a process');
      while (!(await this.#remove(node, draw))) await this.#pause(RETRY_MS);
      await this.#gone(node, draw);
      await this.#join(node, draw);
    });
  }

  #run(errand: string, work: () => Promise<void>): void {
    if (this.#errand !== undefined) return;
    this.#errand = errand;
    this.#world.count(`errand: ${errand.split(' ')[0]}`);
    this.#world.trace('operator', errand);
    work().then(
      () => {
        this.#world.trace('operator', `done: ${errand}`);
        this.#world.count('errands done');
        this.#errand = undefined;
      },
      (error: unknown) => {
        this.#world.report('exception', `${errand}: ${error instanceof Error ? error.stack : String(error)}`);
      },
    );
  }

  // -------------------------------------------------------------------------------------------------------- steps

  /** @returns false if the cluster refuses because too few working members would remain */
  async #remove(node: SimNode, draw: Draw): Promise<boolean> {
    const id = node.memberId;
    if (id === 0n) return false;
    let mayBeDone = false;
    for (;;) {
      if (this.#isRemoved(id)) return true;
      this.removals.add(id);
      const answer = await this.#ask(op('memberRemove', { id }), draw);
      if (answer === undefined || answer === errors.memberNotFound) return true;
      const isRefusal = answer === errors.unhealthy || answer === errors.memberNotEnoughStarted;
      if (isRefusal && !mayBeDone) {
        this.removals.delete(id);
        return false;
      }
      if (!isRefusal) mayBeDone = true;
      await this.#pause(RETRY_MS);
    }
  }

  /** Waits for a removed member to stop by itself, and stops it after a timeout. */
  async #gone(node: SimNode, draw: Draw): Promise<void> {
    const { scheduler } = this.#world;
    let deadlineMs = scheduler.nowMs + draw.between(500, 30_000);
    let wasCalm = false;
    while (node.inService) {
      if (this.#calm && !wasCalm) {
        wasCalm = true;
        deadlineMs = scheduler.nowMs + REMOVED_STOP_MS;
      }
      if (scheduler.nowMs > deadlineMs) {
        if (wasCalm && this.#knowsMembers(node))
          this.#world.report('removed-stops', `${node.name} was removed and goes on`);
        break;
      }
      await this.#pause(RETRY_MS);
    }
    node.inService = false;
    node.kill();
    this.#world.trace('operator', `${node.name} is off`);
  }

  /** Whether any member that this machine knows of is still in the cluster. */
  #knowsMembers(node: SimNode): boolean {
    const known = node.member?.membership.members() ?? [];
    const present = new Set(this.#members().map(({ id }) => id));
    return known.some(({ id }) => id !== node.memberId && present.has(id));
  }

  async #join(node: SimNode, draw: Draw): Promise<void> {
    const asLearner = draw.chance(0.5);
    const url = addressOf(node.index, draw.whole(0, 1));
    const mine = (): ClusterMember | undefined =>
      this.#members().find(
        // Lagging members still list the removed member.
        ({ id, peerURLs }) => !this.removals.has(id) && peerURLs.some((one) => machineAt(one) === node.index),
      );
    while (mine() === undefined) {
      const answer = await this.#ask(op('memberAdd', { peerURLs: [url], isLearner: asLearner }), draw);
      if (answer === errors.tooManyLearners) await this.#dismissStranger(draw);
      await this.#pause(RETRY_MS);
    }
    if (draw.chance(0.3)) await this.#pause(draw.exponential(3000));
    const begin = (): void => {
      node.wipe();
      this.#world.employ(node);
      node.start();
    };
    node.joining = () => this.#initialCluster(node);
    begin();
    for (let wasUp = false; ; await this.#pause(RETRY_MS)) {
      // Start again if the process has exited as removed: the peer that it asked had not seen the addition, and gave it its
      // predecessor's ID.
      if (node.state === 'down' && !node.inService) begin();
      wasUp ||= node.isUp;
      if (!wasUp) continue;
      const self = mine();
      if (self?.isLearner === false) {
        this.#joinedIndex = this.#freshest()?.member?.appliedIndex() ?? this.#joinedIndex;
        return;
      }
      // Even the member that has applied the most may not have applied the addition yet.
      if (self === undefined) continue;
      const answer = await this.#ask(op('memberPromote', { id: self.id }), draw);
      this.#world.count(answer === undefined ? 'promoted' : `not promoted: ${answer.message}`);
    }
  }

  /** Removes a learner that has no machine, because it never starts and counts against the limit on learners. */
  async #dismissStranger(draw: Draw): Promise<void> {
    const stranger = this.#members().find(
      (member) => member.isLearner && this.#machineOf(member) === undefined,
    );
    if (stranger === undefined) return;
    this.removals.add(stranger.id);
    await this.#ask(op('memberRemove', { id: stranger.id }), draw);
  }

  /** `--initial-cluster` of a machine that joins, as `etcdctl member add` prints it. */
  #initialCluster(node: SimNode): string {
    return this.#members()
      .flatMap(({ id, name, peerURLs }) => {
        const isIt = peerURLs.some((url) => machineAt(url) === node.index);
        return peerURLs.map((url) => `${isIt ? node.name : name === '' ? id.toString(16) : name}=${url}`);
      })
      .join();
  }

  // ---------------------------------------------------------------------------------------------------- questions

  /** The member list of the member that has applied the most, or the last known list while no member is up. */
  #members(): readonly ClusterMember[] {
    this.#known = this.#freshest()?.member?.membership.members() ?? this.#known;
    return this.#known;
  }

  #isRemoved(id: bigint): boolean {
    return this.#freshest()?.member?.membership.isRemoved(id) === true;
  }

  #freshest(): SimNode | undefined {
    const applied = (node: SimNode): number => node.member?.appliedIndex() ?? 0;
    let best: SimNode | undefined;
    for (const node of this.#world.machines) {
      if (node.isUp && (best === undefined || applied(node) > applied(best))) best = node;
    }
    return best;
  }

  #machineOf(member: ClusterMember): SimNode | undefined {
    const index = machineAt(member.peerURLs[0] ?? '');
    return index === undefined ? undefined : this.#world.machine(index);
  }

  /** Resolves with undefined on success. A request without a response may still have been applied. */
  #ask(request: RaftOp, draw: Draw): Promise<EtcdError | undefined> {
    const world = this.#world;
    return new Promise((resolve) => {
      const up = world.nodes.filter((node) => node.isUp);
      world.scheduler.after(ANSWER_TIMEOUT_MS, () => resolve(errors.timeout));
      if (up.length === 0) return;
      const node = draw.pick(up);
      world.onNode(node, () => {
        node.member?.propose(request, {
          cancelled: false,
          done: () => {
            if (!node.disk.crashed) resolve(undefined);
          },
          failed: (error) => {
            if (!node.disk.crashed) resolve(error);
          },
        });
      });
    });
  }

  #pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => {
      this.#world.scheduler.after(delayMs, () => resolve());
    });
  }
}
