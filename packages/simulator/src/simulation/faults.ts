// Draws faults one by one. Each fault has a number, which determines all of its parameters.

import { DeleteRangeRequest } from '@quorate/proto';
import { addressOf, machineAt } from './addresses.ts';
import { Draw } from './draw.ts';
import { Floods } from './floods.ts';
import type { Moment } from './moments.ts';
import { afterActivity } from './phases.ts';
import { op } from './requests.ts';
import type { FaultKind } from './settings.ts';
import type { SimNode } from './sim-node.ts';
import type { World } from './world.ts';

/** How often, and how long, a chain of leader changes looks for the next leader. */
const SUCCESSOR_POLL_MS = 100;
const SUCCESSOR_TIMEOUT_MS = 8000;
/**
 * How long only a returning leader's vote requests are delivered. It needs one campaign to learn the term and another to ask for
 * votes, so a rival would otherwise always win first.
 */
const HEAD_START_MS = 4500;
/** A disk hang cannot be ended early, so it must be short enough to leave time for recovery. */
const MAX_HANG_MS = 12_000;

export class Faults {
  /** Machines in a minority partition that half of the clients are confined to; empty when there is none. */
  pinned: readonly SimNode[] = [];
  /** The fault that waits for each state change. A later one replaces it. */
  readonly #waiting = new Map<Moment, (node: SimNode) => void>();
  readonly #world: World;
  readonly #floods: Floods;
  #number = 0;
  #over = false;

  constructor(world: World) {
    this.#world = world;
    this.#floods = new Floods(world);
  }

  start(): void {
    this.#next(new Draw(this.#world.seed, 'fault times'));
  }

  /** Releases the fault that waits for this state change. */
  reached(node: SimNode, moment: Moment): void {
    this.#waiting.get(moment)?.(node);
    this.#waiting.delete(moment);
  }

  /** Stops injecting faults, and ends the active ones. */
  stop(): void {
    this.#over = true;
    this.#waiting.clear();
    const { network } = this.#world;
    network.calm();
    for (const node of this.#world.machines) {
      node.syncFactor = 1;
      node.scriptedSyncMs = undefined;
      node.diskFault = undefined;
      node.disk.crashAt = 0;
      node.disk.fill(undefined);
    }
  }

  #next(times: Draw): void {
    const { scheduler, settings } = this.#world;
    const atMs = afterActivity(settings, scheduler.nowMs, times.exponential(settings.faultMeanMs));
    scheduler.at(atMs, undefined, () => {
      if (this.#over) return;
      const number = this.#number++;
      if (!settings.skipFaults.includes(number)) this.#strike(number);
      this.#next(times);
    });
  }

  #strike(number: number): void {
    const { seed, settings, nodes } = this.#world;
    const draw = new Draw(seed, 'fault', number);
    const kind = draw.weighted(settings.faults);
    if (kind === undefined) return;
    const node = draw.pick(nodes);
    const durationMs = 200 + draw.exponential(settings.faultLengthMs);
    this.#world.count(`fault ${kind}`);
    const hit = (target: SimNode, when: string): void => {
      this.#world.trace('fault', `#${number} ${kind} ${target.name} ${durationMs.toFixed(0)} ms${when}`);
      this.#inflict(kind, target, durationMs, draw);
    };
    if (settings.moments.length === 0 || draw.chance(0.5)) {
      hit(node, '');
      return;
    }
    const moment = draw.pick(settings.moments);
    // The fault strikes before the state change's writes and messages, just after them, or while its messages are in flight.
    const delayMs = draw.pick([0, 0.05, settings.syncMeanMs + settings.networkMeanMs]) * draw.between(0.5, 2);
    this.#waiting.set(moment, (target) =>
      this.#later(delayMs, () => {
        if (!nodes.includes(target)) return;
        this.#world.count(`moment ${moment}`);
        hit(target, ` (${moment})`);
      }),
    );
  }

  #inflict(kind: FaultKind, node: SimNode, durationMs: number, draw: Draw) {
    const world = this.#world;
    const { nodes, log } = world;
    switch (kind) {
      case 'powerLoss':
        // Power is lost at one of the disk's next operations, or after two seconds if that operation has not come.
        node.disk.crashAt = node.disk.operations + draw.whole(1, 25);
        return this.#later(2000, () => {
          if (node.disk.crashAt > 0 && node.state !== 'down') node.losePower();
        });
      case 'kill':
        if (node.state !== 'down') node.kill();
        return;
      case 'stop':
        return node.stop();
      case 'restartAll': {
        const gapMs = draw.pick([0, 500, 3000]);
        for (const [at, one] of [...nodes].entries()) this.#later(at * gapMs, () => one.stop());
        return;
      }
      case 'blackout':
        for (const one of nodes) if (one.state !== 'down') one.losePower();
        return;
      case 'partition': {
        const side = nodes.map(() => draw.chance(0.5));
        return this.#cut(durationMs, (from, to) => side[from.index] !== side[to.index]);
      }
      case 'oneWay': {
        const inward = draw.chance(0.5);
        return this.#cut(durationMs, (from, to) => (inward ? to : from) === node);
      }
      case 'flapping': {
        const other = draw.pick(nodes);
        const untilMs = world.scheduler.nowMs + durationMs;
        const flap = (): void => {
          if (world.scheduler.nowMs >= untilMs) return;
          this.#cut(
            draw.between(50, 1000),
            (from, to) => from !== to && [node, other].includes(from) && [node, other].includes(to),
          );
          this.#later(draw.between(100, 2000), flap);
        };
        return flap();
      }
      case 'isolateLeader': {
        const leader = world.leader();
        if (leader !== undefined) this.#cut(durationMs, (from, to) => (from === leader) !== (to === leader));
        return;
      }
      case 'minority':
        return this.#confine(
          this.#withOthers(node, draw.whole(0, Math.max(0, (nodes.length - 3) >> 1)), draw),
          durationMs,
        );
      case 'pauseLeader': {
        const group = this.#withOthers(world.leader() ?? node, nodes.length < 5 ? 0 : 1, draw);
        const pauseMs = draw.between(2000, 6000);
        for (const one of group) one.clock.standStill(pauseMs);
        return this.#confine(group, pauseMs + draw.between(0, 2000));
      }
      case 'divergentLogs':
        return this.#diverge(draw.whole(2, 3), draw);
      case 'slowDisk':
        node.syncFactor = draw.pick([20, 200, 1000]);
        return this.#later(durationMs, () => {
          node.syncFactor = 1;
        });
      case 'failingDisk': {
        let left = draw.whole(1, 3);
        const kinds = draw.pick([
          ['write'],
          ['dataSync'],
          ['write', 'dataSync', 'create', 'rename', 'syncDirectory'],
        ]);
        node.diskFault = ({ kind: operation }) => {
          if (left === 0 || !kinds.includes(operation)) return undefined;
          left--;
          return 'EIO';
        };
        return this.#later(durationMs, () => {
          left = 0;
        });
      }
      case 'fullDisk':
        node.diskFault = ({ kind: operation }) =>
          operation === 'write' || operation === 'create' || operation === 'mkdir' ? 'ENOSPC' : undefined;
        return this.#later(durationMs, () => {
          node.diskFault = undefined;
        });
      case 'fillingDisk':
        world.quota.hasDiskFilled = true;
        node.disk.fill(draw.pick([0, 8192, 20_000]));
        return this.#later(durationMs, () => node.disk.fill(undefined));
      case 'hungDisk':
        node.hungUntilMs = world.scheduler.nowMs + Math.min(1500 + durationMs, MAX_HANG_MS);
        return;
      case 'flood':
        return this.#floods.start(node, draw);
      case 'pause':
        return this.#later(0, () =>
          node.clock.standStill(draw.pick([100, 1000, 5000]) * draw.between(0.2, 2)),
        );
      case 'wallJump':
        node.clock.jumpWall(draw.pick([-1, 1]) * draw.pick([500, 60_000, 86_400_000]) * draw.between(0.5, 2));
        return;
      case 'leaderTransfer': {
        const leader = world.leader();
        const target = draw.pick(nodes);
        if (leader === undefined || target.memberId === 0n) return;
        return world.onNode(leader, () => {
          world.raft.of(leader)?.stability.excuse();
          leader.member?.moveLeader(target.memberId).then(
            () => world.count('leader moved'),
            () => {},
          );
        });
      }
      case 'membership':
        return this.#membership(node, draw);
      case 'replaceMember':
        return world.operator.replace(node, draw);
      case 'rot':
      case 'zeroedSector':
        return world.operator.rot(node, draw, kind);
      case 'growCluster':
        return world.operator.grow(draw);
      case 'shrinkCluster':
        return world.operator.shrink(node, draw);
      case 'compaction': {
        const revision = log.last - draw.pick([0, 0, 5, 50]);
        if (revision < 2) return;
        world.compaction.asked = Math.max(world.compaction.asked, revision);
        return this.#propose(node, () => op('compaction', { revision, physical: draw.chance(0.5) }));
      }
    }
  }

  /**
   * Partitions the leader and fills its log. Once a successor has committed in its own term, the two change places, so that the
   * next election is between a long, old log and a short, new one (Raft paper, 5.4.1).
   */
  #diverge(rounds: number, draw: Draw): void {
    const world = this.#world;
    const leader = world.leader();
    if (leader?.member === undefined || world.nodes.length < 3) return;
    const term = leader.member.term();
    const reconnect = this.#disconnect((from, to) => (from === leader) !== (to === leader));
    const request = DeleteRangeRequest.create({ key: Buffer.from('never written') });
    for (let left = draw.pick([20, 50, 200]); left > 0; left--)
      this.#propose(leader, () => op('deleteRange', request));
    const untilMs = world.scheduler.nowMs + SUCCESSOR_TIMEOUT_MS;
    // The logs conflict only once a later leader has committed an entry.
    let hasSuccessor = false;
    const done = (): void => {
      hasSuccessor = true;
    };
    const poll = (): void => {
      if (!hasSuccessor && world.scheduler.nowMs < untilMs) {
        const next = world.leader();
        if (next !== undefined && (next.member?.term() ?? 0) > term)
          this.#propose(next, () => op('deleteRange', request), done);
        this.#later(SUCCESSOR_POLL_MS, poll);
        return;
      }
      reconnect();
      if (!hasSuccessor || rounds === 1) return;
      world.network.favourite = { machine: leader.index, untilMs: world.scheduler.nowMs + HEAD_START_MS };
      this.#diverge(rounds - 1, draw);
    };
    poll();
  }

  #membership(node: SimNode, draw: Draw) {
    const { operator } = this.#world;
    const stranger = node.member?.membership.members().find(({ peerURLs }) => !this.#isMachine(peerURLs));
    const number = draw.whole(100, 200);
    const what = draw.pick(['add', 'update', 'remove'] as const);
    if (what === 'add' && stranger !== undefined)
      return this.#propose(node, () =>
        op('memberUpdate', { id: stranger.id, peerURLs: [`http://10.0.2.${number}:2380`] }),
      );
    if (what === 'update' && node.memberId !== 0n) {
      const request = { id: node.memberId, peerURLs: [addressOf(node.index, draw.whole(0, 1))] };
      return this.#propose(node, () => op('memberUpdate', request));
    }
    if (stranger !== undefined) {
      operator.removals.add(stranger.id);
      return this.#propose(node, () => op('memberRemove', { id: stranger.id }));
    }
    return this.#propose(node, () =>
      op('memberAdd', { peerURLs: [`http://10.0.2.${number}:2380`], isLearner: true }),
    );
  }

  #isMachine(peerURLs: readonly string[]): boolean {
    const index = machineAt(peerURLs[0] ?? '');
    return index !== undefined && this.#world.machine(index) !== undefined;
  }

  #propose(node: SimNode, request: () => ReturnType<typeof op>, done?: () => void): void {
    const world = this.#world;
    world.onNode(node, () => {
      const made = request();
      node.member?.propose(made, {
        cancelled: false,
        done: () => {
          world.count(`${made.kind} done`);
          done?.();
        },
        failed: (error) => world.count(`${made.kind} failed: ${error.message}`),
      });
    });
  }

  #withOthers(node: SimNode, count: number, draw: Draw): SimNode[] {
    const group = [node];
    while (group.length <= count)
      group.push(draw.pick(this.#world.nodes.filter((one) => !group.includes(one))));
    return group;
  }

  /** Partitions a group from the other machines, and pins clients to it. */
  #confine(group: readonly SimNode[], durationMs: number): void {
    this.#cut(durationMs, (from, to) => group.includes(from) !== group.includes(to));
    this.pinned = group;
    this.#later(durationMs, () => {
      if (this.pinned === group) this.pinned = [];
    });
  }

  #cut(durationMs: number, isCut: (from: SimNode, to: SimNode) => boolean): void {
    this.#later(durationMs, this.#disconnect(isCut));
  }

  /** @returns a function that restores the links */
  #disconnect(isCut: (from: SimNode, to: SimNode) => boolean): () => void {
    const { nodes, network } = this.#world;
    const cut: [number, number][] = [];
    for (const from of nodes) {
      for (const to of nodes) if (from !== to && isCut(from, to)) cut.push([from.index, to.index]);
    }
    for (const [from, to] of cut) network.cut(from, to);
    return () => {
      for (const [from, to] of cut) network.mend(from, to);
    };
  }

  #later(delayMs: number, run: () => void): void {
    this.#world.scheduler.after(delayMs, () => {
      if (!this.#over) run();
    });
  }
}
