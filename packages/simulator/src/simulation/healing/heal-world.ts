// A run with the setting `selfHeal`: five machines with fixed command lines, one writing client, and incidents. Unlike `World`,
// it may hold several Raft logs one after the other, so its checkers belong to a `Lineage`. A runbook uses the same machines,
// without incidents.

import { AssertionError, utf8Bytes } from '@quorate/base';
import { crc32c } from '@quorate/host';
import type { Message } from '@quorate/raft';
import type { PeerReceiver, PeerTransport, TransportCluster } from '@quorate/server/internal';
import { SimCrash, type SimDisk } from '../../sim-disk.ts';
import { machineAt } from '../addresses.ts';
import { Draw } from '../draw.ts';
import { drainMicrotasks } from '../microtasks.ts';
import { keyOfRecord, op, put, range } from '../requests.ts';
import { Scheduler } from '../scheduler.ts';
import type { SimSettings } from '../settings.ts';
import { SimNetwork } from '../sim-network.ts';
import type { NodeWorld, SimNode } from '../sim-node.ts';
import { SimTransport, type TransportWorld } from '../sim-transport.ts';
import type { SimWitness } from '../sim-witness.ts';
import type { Report, Violation } from '../violation.ts';
import type { SimResult } from '../world.ts';
import { Incidents } from './incidents.ts';
import type { Lineage } from './lineage.ts';
import { Machine } from './machine.ts';
import { HOSTS } from './runbooks/steps.ts';
import { Troubles } from './troubles.ts';

const MACHINES = 5;
/** Virtual time within which a cluster without faults must have healed. */
const TIMEOUT_MS = 90_000;
const POLL_MS = 250;
const WRITE_MEAN_MS = 200;
/** As often as the real transport redials. */
const DIAL_MS = 500;
const TRACE_LINES = 4000;

export class HealWorld implements NodeWorld, TransportWorld {
  readonly seed: number;
  readonly settings: SimSettings;
  readonly scheduler = new Scheduler();
  readonly draw: Draw;
  readonly network: SimNetwork;
  readonly machines: readonly Machine[];
  /** Everybody's --initial-cluster. */
  readonly founders: ReadonlyMap<string, readonly string[]>;
  /** Members that the operator has added to --initial-cluster for the duration of an incident. */
  readonly laterSeeds = new Map<string, readonly string[]>();
  /** The log to which each member ID was added. */
  readonly addedTo = new Map<bigint, Lineage>();
  /** Undefined for a runbook, which is judged from outside. */
  readonly incidents: Incidents | undefined;
  /** What identifies the data directory on each disk. */
  readonly volumes = new Map<SimDisk, number>();
  readonly troubles: Troubles;
  readonly log = { attach: (): void => {} };
  readonly initialCluster = '';
  readonly archive = undefined;
  isWriting = true;
  readonly #owners = new Map<bigint, SimNode>();
  readonly #counts = new Map<string, number>();
  readonly #timeline: string[] = [];
  readonly #onTrace: ((line: string) => void) | undefined;
  #violation: Violation | undefined;
  #isUnsettled = false;
  delaysFirstPoll = false;
  /** If set, the members start with --witness-url. */
  witness: SimWitness | undefined;

  constructor(seed: number, drawn: SimSettings, onTrace?: (line: string) => void) {
    this.seed = seed;
    this.draw = new Draw(seed, 'self-heal');
    // Loss is capped, because requests here stand for TCP connections. Pre-vote is on, because founding relies on it; see
    // lifecycle/DESIGN.md.
    const fixed = { preVote: true, otherSettings: 0, quotaBytes: 0, loss: Math.min(drawn.loss, 0.01) };
    this.settings = { ...drawn, ...fixed };
    this.#onTrace = onTrace;
    // The incident `advice` needs one more machine, for a permanent learner.
    const length = drawn.runbook === '' ? MACHINES + Number(drawn.incidents.includes('advice')) : HOSTS;
    this.network = new SimNetwork(length, this.scheduler, new Draw(seed, 'network'), this.settings);
    this.machines = Array.from({ length }, (_, index) => new Machine(index, this));
    const founders = this.machines.slice(
      0,
      drawn.incidents.length > 0 ? drawn.members : this.draw.pick([1, 3, 3, 3, 5]),
    );
    this.founders = new Map(founders.map(({ node }) => [node.name, [node.url]]));
    this.incidents = drawn.runbook === '' ? new Incidents(this) : undefined;
    this.troubles = new Troubles(this);
  }

  readonly report: Report = (checker, message) => {
    this.#violation ??= { checker, message, atMs: this.scheduler.nowMs };
  };

  count(name: string): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + 1);
  }

  trace(who: string, text: string): void {
    const line = `${this.scheduler.nowMs.toFixed(2).padStart(11)} ${who.padEnd(8)} ${text}`;
    this.#onTrace?.(line);
    this.#timeline.push(line);
  }

  /** Runs to the end or to the first violation. To be called in a macrotask. */
  run(script = (): Promise<void> => this.incidents!.run()): SimResult {
    let isOver = false;
    this.after(0, () => {
      if (this.incidents !== undefined) this.#write(0);
      this.#dial();
      const end = (): void => {
        isOver = true;
      };
      script().then(end, (error: unknown) => this.#caught(error));
    });
    while (!isOver && this.#violation === undefined) {
      try {
        this.scheduler.next(Number.MAX_VALUE)?.run();
        drainMicrotasks();
      } catch (error) {
        if (!(error instanceof SimCrash)) this.#caught(error);
      }
      while (this.#isUnsettled) this.#settle();
    }
    return {
      seed: this.seed,
      violation: this.#violation,
      virtualMs: this.scheduler.nowMs,
      events: this.scheduler.executed,
      counts: this.#counts,
      digest: crc32c(utf8Bytes(this.#timeline.join('\n'))),
      timeline: this.#timeline.slice(-TRACE_LINES),
    };
  }

  volumeOf(disk: SimDisk): number {
    if (!this.volumes.has(disk)) this.volumes.set(disk, this.volumes.size + 1);
    return this.volumes.get(disk)!;
  }

  pause(delayMs: number): Promise<void> {
    return new Promise((resolve) => this.after(delayMs, resolve));
  }

  /** Waits until `problem` returns undefined. After the timeout, reports the problem under the name `checker`. */
  async until(checker: string, problem: () => string | undefined): Promise<void> {
    const deadlineMs = this.scheduler.nowMs + TIMEOUT_MS;
    for (let found = problem(); found !== undefined; found = problem()) {
      if (this.scheduler.nowMs > deadlineMs) this.report(checker, found);
      await this.pause(POLL_MS);
    }
  }

  /** Waits until every machine in service votes in the current log. @returns the acknowledged keys, which each of them has */
  async healthy(): Promise<readonly string[]> {
    const machines = this.machines.filter(({ isEnabled }) => isEnabled);
    const { lineage } = this.incidents!;
    const earlier = lineage.acknowledged.length;
    const disorder = (): string | undefined => {
      const odd = machines.find(({ isServing, lineage: own, node: { member } }) => {
        const members = member?.membership.members() ?? [];
        const isVoting = members.length === machines.length && members.every(({ isLearner }) => !isLearner);
        return !isServing || own !== lineage || !isVoting || member?.agreement.history()?.id === undefined;
      });
      if (odd !== undefined) return `${odd.node.name} has not healed: ${odd.lastWords}`;
      return lineage.acknowledged.length > earlier ? undefined : 'no write succeeds';
    };
    await this.until('liveness', disorder);
    const keys = [...lineage.acknowledged];
    const applied = ({ node }: Machine): number => node.member?.appliedIndex() ?? 0;
    const index = Math.max(...machines.map(applied));
    // The pause lets syncs complete.
    await this.pause(1000);
    await this.until(
      'liveness',
      () => disorder() ?? machines.find((one) => applied(one) < index)?.node.name.concat(' lags'),
    );
    for (const { node } of machines) {
      const stored = new Set(node.member?.range(range('key', 'kez')).kvs.map(keyOfRecord));
      const lost = keys.find((key) => !stored.has(key));
      if (lost !== undefined) this.report('acknowledged-lost', `${node.name} lacks ${lost}`);
    }
    return keys;
  }

  #write(number: number): void {
    this.after(this.draw.exponential(WRITE_MEAN_MS), () => this.#write(number + 1));
    const { node, isServing, hasClients, lineage } = this.draw.pick(this.machines);
    if (!isServing || !hasClients || !this.isWriting) return;
    const done = (): void => {
      if (node.disk.crashed) return;
      lineage?.acknowledged.push(`key${number}`);
      this.count('writes acknowledged');
    };
    this.onNode(node, () =>
      node.member?.propose(op('put', put(`key${number}`, '')), { cancelled: false, done, failed() {} }),
    );
  }

  /** Members dial the peers that they know, and so reveal their cluster to a process that waits there. */
  #dial(): void {
    this.after(DIAL_MS, () => this.#dial());
    for (const { node, url } of this.machines) {
      const { member } = node;
      for (const { peerURLs } of member?.membership.members() ?? []) {
        const target = this.machines.find((one) => peerURLs.includes(one.url));
        if (target !== undefined && !this.network.isCut(node.index, target.node.index))
          target.reception?.dialled(member!.clusterId, [url]);
      }
    }
  }

  #settle(): void {
    this.#isUnsettled = false;
    for (const machine of this.machines) {
      if (machine.node.disk.crashed) machine.kill();
      else if (machine.node.needsSettling) machine.node.settle();
    }
    drainMicrotasks();
  }

  #caught(error: unknown): void {
    this.report(error instanceof AssertionError ? 'assertion' : 'exception', String((error as Error).stack));
  }

  // ------------------------------------------------------------------------------------- NodeWorld, TransportWorld

  machine(index: number): SimNode | undefined {
    return this.machines[index]?.node;
  }

  createTransport(
    node: SimNode,
    receiver: PeerReceiver,
    { memberId, remotes }: TransportCluster,
  ): PeerTransport {
    node.memberId = memberId;
    this.#owners.set(memberId, node);
    const others = remotes.flatMap(({ id }) => (id === memberId ? [] : [id]));
    if (this.incidents !== undefined) return new SimTransport(this, node, receiver, others);
    const view: TransportWorld = {
      delaysFirstPoll: this.delaysFirstPoll,
      settings: this.settings,
      scheduler: this.scheduler,
      network: this.network,
      nodeOf: (id, way) => this.#route(node, id, remotes, way),
      onNode: (target, run) => this.onNode(target, run),
      after: (delayMs, run) => this.after(delayMs, run),
      sending() {},
    };
    return new SimTransport(view, node, receiver, others);
  }

  /** In a runbook, several machines may have one ID. A message goes over a stream that the peer has opened, or else to the listed URL. */
  #route(
    from: SimNode,
    id: bigint,
    remotes: TransportCluster['remotes'],
    way?: 'request',
  ): SimNode | undefined {
    const urls = (from.member?.membership.member(id) ?? remotes.find((one) => one.id === id))?.peerURLs;
    const listed = this.machines.find(({ url }) => urls?.includes(url))?.node;
    if (way === 'request') return listed;
    const ownUrl = this.machines[from.index]!.url;
    const callers = this.machines.filter(
      ({ node: { member } }) =>
        member?.memberId === id && member.membership.member(from.memberId)?.peerURLs.includes(ownUrl),
    );
    return callers.some(({ node }) => node === listed) ? listed : (callers[0]?.node ?? listed);
  }

  /** The machine at that member's peer URL, whatever runs there now. */
  nodeOf(memberId: bigint): SimNode | undefined {
    for (const { node } of this.#owners.has(memberId) ? [] : this.machines) {
      const url = node.member?.membership.member(memberId)?.peerURLs[0];
      if (url !== undefined) this.#owners.set(memberId, this.machines[machineAt(url)!]!.node);
    }
    return this.#owners.get(memberId);
  }

  onNode(node: SimNode, run: () => void): void {
    this.scheduler.at(node.clock.worldMs, node.clock, run);
  }

  after(delayMs: number, run: () => void): void {
    this.scheduler.after(delayMs, run);
  }

  sending({ index }: SimNode, message: Message): void {
    this.machines[index]!.lineage?.sending(message);
  }

  started(node: SimNode): void {
    const machine = this.machines[node.index]!;
    machine.lineage?.states.follow(node);
    machine.memberStarted();
  }

  applied(node: SimNode): void {
    this.machines[node.index]!.lineage?.states.applied(node);
  }

  wentDown({ index }: SimNode): void {
    this.machines[index]!.memberWentDown();
  }

  ended({ index }: SimNode, error: unknown): void {
    this.machines[index]!.memberFailed(error);
  }

  unsettled(): void {
    this.#isUnsettled = true;
  }

  connectionsBroke(): void {}
}
