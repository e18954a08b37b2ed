// A whole cluster, its clients and its faults under one seed, in one synchronous call. Every event runs to its end, promise
// continuations included, before the next one; nothing depends on real time.
import { AssertionError, coverageMark } from '@quorate/base';
import { AlarmType } from '@quorate/proto';
import type { Message } from '@quorate/raft';
import type { TransportCluster } from '@quorate/server/internal';
import { type PeerReceiver, type PeerTransport, REMOVED_TEXT } from '@quorate/server/internal';
import { SimCrash } from '../sim-disk.ts';
import { ageOf } from './age.ts';
import { ArchiveChecker } from './checkers/archive.ts';
import { ElectionChecker } from './checkers/elections.ts';
import { LeaderCompletenessChecker } from './checkers/leader-completeness.ts';
import { LeaseChecker } from './checkers/leases.ts';
import { ModelChecker } from './checkers/model/responses.ts';
import { OrderChecker } from './checkers/order.ts';
import { backlogOf } from './checkers/queues.ts';
import { hasAlarm, QuotaChecker } from './checkers/quota.ts';
import { RaftChecker } from './checkers/raft/cluster.ts';
import type { Arrival, LeaseCheck, ReadChecker } from './checkers/raft/reads.ts';
import { checkRegisters } from './checkers/registers.ts';
import { StateChecker } from './checkers/states.ts';
import { checkWrites } from './checkers/writes.ts';
import { Clients } from './clients.ts';
import type { Connection } from './connection.ts';
import { Draw } from './draw.ts';
import { Faults } from './faults.ts';
import { History } from './history.ts';
import { drainMicrotasks } from './microtasks.ts';
import { Operator } from './operator.ts';
import { PairRun } from './pair-run.ts';
import { RevisionLog } from './revision-log.ts';
import { Scheduler } from './scheduler.ts';
import type { SimSettings } from './settings.ts';
import { SimClock } from './sim-clock.ts';
import type { InquirerWorld } from './sim-inquirer.ts';
import { SimNetwork } from './sim-network.ts';
import { type NodeWorld, SimNode } from './sim-node.ts';
import { SimTransport, type TransportWorld } from './sim-transport.ts';
import type { SimWitness } from './sim-witness.ts';
import { Tenants } from './tenants.ts';
import { V2Watchers } from './v2-watchers.ts';
import type { Report, Violation } from './violation.ts';
import { Watcher } from './watchers.ts';

/** The virtual time within which a cluster must recover once the faults have stopped. */
const RECOVERY_MS = 60_000;
/** The same for the survivor of a pair. The longest drawn election timeout is 3 s. */
const SURVIVAL_MS = 8000;
const REGISTRATION_MS = 2500;
/** How often recovery is checked. The interval is chosen not to coincide with the members' periodic proposals. */
const RECOVERY_LOOK_MS = 470;
/** The maximum factor by which a supervisor's restart delay grows. */
const MAX_RESTART_BACKOFF = 64;
/** A client notices a loss of power after this time. */
const KEEPALIVE_TIMEOUT_MS = 2000;
const TRACE_LINES = 4000;
const MAX_EVENTS = 20_000_000;
/** The message type for anything that is not a Raft message. */
const CONNECTION = -1;
/** The maximum number of machines in a run, including those that members have left. */
const MAX_MACHINES = 24;

export interface SimResult {
  readonly seed: number;
  readonly violation: Violation | undefined;
  /** Virtual time of the run. */
  readonly virtualMs: number;
  readonly events: number;
  readonly counts: ReadonlyMap<string, number>;
  /** A checksum of everything that happened: equal for equal seeds and settings. */
  readonly digest: number;
  readonly timeline: readonly string[];
}

export class World implements NodeWorld, TransportWorld, InquirerWorld {
  readonly seed: number;
  readonly settings: SimSettings;
  readonly scheduler = new Scheduler();
  readonly log: RevisionLog;
  readonly history = new History();
  readonly network: SimNetwork;
  /** The machines of the cluster. */
  readonly nodes: SimNode[] = [];
  /** All machines that there have been, by their index. */
  readonly machines: SimNode[] = [];
  readonly leases: LeaseChecker;
  readonly quota: QuotaChecker;
  /** The highest revision for which a compaction was requested. */
  readonly compaction = { asked: 0 };
  readonly initialCluster: string;
  readonly archive: ArchiveChecker | undefined;
  /** Undefined unless the members have `--witness-url`. */
  readonly pair: PairRun | undefined;
  readonly counts = new Map<string, number>();
  /** Set by a scenario to begin the recovery before `durationMs`. */
  isScriptOver = false;
  readonly #elections: ElectionChecker;
  readonly #completeness: LeaderCompletenessChecker;
  readonly raft: RaftChecker;
  readonly model: ModelChecker | undefined;
  readonly order: OrderChecker;
  /** The clients' connections to running processes. */
  readonly connections = new Set<Connection>();
  readonly #states: StateChecker;
  readonly #clients: Clients;
  readonly #tenants = new Tenants(this);
  readonly faults: Faults;
  readonly operator: Operator;
  readonly #restarts: Draw;
  #watchers: Watcher[] = [];
  #v2Watchers: V2Watchers | undefined;
  #violation: Violation | undefined;
  #calm = false;
  /** Some machine may need a call of `settle` after the current event. */
  #unsettled = false;
  #timeline: string[] = [];
  #digest = 0x811c9dc5;
  readonly #onTrace: ((line: string) => void) | undefined;

  constructor(seed: number, settings: SimSettings, onTrace?: (line: string) => void) {
    this.seed = seed;
    this.settings = settings;
    this.#onTrace = onTrace;
    this.log = new RevisionLog(this.report, () => this.scheduler.nowMs);
    this.network = new SimNetwork(MAX_MACHINES, this.scheduler, new Draw(seed, 'network'), settings);
    this.leases = new LeaseChecker(this.log, this.report, 'lease/', settings.clockDrift);
    this.quota = new QuotaChecker(
      this.log,
      this.report,
      settings.quotaBytes,
      () => this.scheduler.nowMs,
      (name) => this.machines.find((node) => node.name === name),
    );
    this.#elections = new ElectionChecker(this.report);
    this.#completeness = new LeaderCompletenessChecker(this.report);
    this.raft = new RaftChecker(settings.members, this.report);
    this.order = new OrderChecker(settings, this.report);
    this.#states = new StateChecker(this.report);
    this.model = settings.drawnShare > 0 ? new ModelChecker(this) : undefined;
    this.#states.onIndex = (node) => this.model?.replay.applied(node);
    this.archive = settings.archive ? new ArchiveChecker(seed, this.#states, this.report) : undefined;
    this.pair = settings.witness ? new PairRun(this) : undefined;
    this.#restarts = new Draw(seed, 'restarts');
    this.initialCluster = Array.from(
      { length: settings.members },
      (_, index) => `m${index}=http://10.0.0.${index + 1}:2380`,
    ).join();
    for (let index = 0; index < settings.members; index++) {
      const node = this.addMachine();
      if (node !== undefined) this.employ(node);
    }
    this.operator = new Operator(this);
    this.#clients = new Clients(this);
    this.faults = new Faults(this);
  }

  readonly report: Report = (checker, message) => {
    this.#violation ??= { checker, message, atMs: this.scheduler.nowMs };
  };

  get witness(): SimWitness | undefined {
    return this.pair?.witness;
  }

  /** Adds an empty machine; undefined if the run has had too many. */
  addMachine(): SimNode | undefined {
    if (this.machines.length === MAX_MACHINES) return undefined;
    const node = new SimNode(this.machines.length, this);
    this.machines.push(node);
    return node;
  }

  /** Adds the machine to the cluster, and keeps it running from now on. */
  employ(node: SimNode): void {
    node.inService = true;
    if (!this.nodes.includes(node)) this.nodes.push(node);
  }

  /** Takes the machine out of the cluster. */
  retire(node: SimNode): void {
    node.inService = false;
    const at = this.nodes.indexOf(node);
    if (at >= 0) this.nodes.splice(at, 1);
  }

  machine(index: number): SimNode | undefined {
    return this.machines[index];
  }

  count(name: string): void {
    this.counts.set(name, (this.counts.get(name) ?? 0) + 1);
  }

  trace(who: string, text: string): void {
    const line = `${this.scheduler.nowMs.toFixed(2).padStart(11)} ${who.padEnd(8)} ${text}`;
    this.#note(line);
    this.#onTrace?.(line);
    this.#timeline.push(line);
    if (this.#timeline.length > 2 * TRACE_LINES) this.#timeline = this.#timeline.slice(-TRACE_LINES);
  }

  // --------------------------------------------------------------------------------------------------------- run

  /** Runs to the end or to the first violation. To be called in a macrotask. */
  run(): SimResult {
    for (const node of this.nodes) this.scheduler.after(0, () => node.start());
    this.#clients.start();
    this.#tenants.start();
    // Most pairs get the time to register first, because one that has no record is plain Raft.
    if (this.pair === undefined || this.seed % 7 === 0) this.faults.start();
    else this.after(REGISTRATION_MS, () => this.faults.start());
    this.witness?.startIncidents(this.nodes);
    this.operator.watchSpace(new Draw(this.seed, 'space'));
    this.#watchers = Array.from({ length: this.settings.watchers }, (_, number) => new Watcher(this, number));
    this.#v2Watchers = new V2Watchers(this);
    this.#advance(this.settings.durationMs, () => this.isScriptOver);
    if (this.#violation === undefined) this.#recover();
    if (this.#violation === undefined) this.#judge();
    if (this.#violation === undefined) this.#surviveLoss();
    const { sent, lost, cutOff, late, duplicated } = this.network;
    for (const [name, count] of Object.entries({ sent, lost, cutOff, late, duplicated })) {
      this.counts.set(`messages ${name}`, count);
    }
    this.counts.set('terms', this.#elections.terms);
    this.counts.set('states compared', this.#states.compared);
    this.counts.set('revisions', this.log.last - ageOf(this).revision + 1);
    if (this.quota.refused > 0) this.counts.set('refused for want of space', this.quota.refused);
    this.counts.set('leases expired', this.leases.expired);
    return {
      seed: this.seed,
      violation: this.#violation,
      virtualMs: this.scheduler.nowMs,
      events: this.scheduler.executed,
      counts: this.counts,
      digest: this.#digest >>> 0,
      timeline: this.#timeline.slice(-TRACE_LINES),
    };
  }

  #advance(untilMs: number, isOver?: () => boolean): void {
    while (this.#violation === undefined && isOver?.() !== true) {
      const event = this.scheduler.next(untilMs);
      if (event === undefined) return;
      try {
        event.run();
        drainMicrotasks();
        this.model?.judgeWaiting();
      } catch (error) {
        this.#caught(error);
      }
      if (this.#unsettled) this.#settle();
      if (this.scheduler.executed > MAX_EVENTS) this.report('liveness', 'events without end');
    }
  }

  #settle(): void {
    this.#unsettled = false;
    for (const node of this.machines) if (node.needsSettling) node.settle();
  }

  #caught(error: unknown): void {
    if (error instanceof SimCrash) return;
    const name = error instanceof AssertionError ? 'assertion' : 'exception';
    this.report(name, error instanceof Error ? (error.stack ?? error.message) : String(error));
  }

  // ------------------------------------------------------------------------------------------- NodeWorld, machines

  createTransport(node: SimNode, receiver: PeerReceiver, cluster: TransportCluster): PeerTransport {
    node.memberId = cluster.memberId;
    this.raft.started(node, {
      appliedState: () => receiver.appliedState(),
      onMoment: (moment) => this.faults.reached(node, moment),
    });
    this.pair?.started(node);
    const remotes = cluster.remotes.filter(({ id }) => id !== cluster.memberId);
    return new SimTransport(
      this,
      node,
      receiver,
      remotes.map(({ id }) => id),
    );
  }

  /** A linearizable read arrives at a machine. @returns the check to run when the member responds */
  readArrived(node: SimNode): () => void {
    return this.#checkOfServer(node, (reads, arrival) => reads.clientRead(arrival));
  }

  /** The same for a request about a lease. */
  leaseRequestArrived(node: SimNode, lease: bigint): LeaseCheck {
    return this.#checkOfServer(node, (reads, arrival) => reads.leaseRequest(lease, undefined, arrival));
  }

  /**
   * Binds a check to the member instance that serves the request. If the request was held while a snapshot was installed, it
   * counts as the first arrival at the new instance.
   */
  #checkOfServer<Response = void>(
    node: SimNode,
    checkOf: (reads: ReadChecker, arrival?: Arrival) => (response: Response) => void,
  ): (response: Response) => void {
    const first = this.readChecker(node);
    const check = first && checkOf(first);
    return (response) => {
      // A response that takes several turns can end after its instance has stopped.
      const reads = this.readChecker(node);
      (reads === undefined || reads === first ? check : checkOf(reads, reads.firstArrival))?.(response);
    };
  }

  readChecker(node: SimNode): ReadChecker | undefined {
    return this.raft.of(node)?.reads;
  }

  unsettled(): void {
    this.#unsettled = true;
  }

  applied(node: SimNode): void {
    this.raft.of(node)?.applied();
    this.#states.applied(node);
    this.quota.applied(node);
    if (node.member?.alarms().some(({ alarm }) => alarm === AlarmType.CORRUPT))
      this.report('false-corruption', `${node.name} has the alarm CORRUPT, and nothing is corrupt`);
  }

  started(node: SimNode): void {
    this.count('start');
    if (node.joining !== undefined) this.faults.reached(node, 'joined');
    this.raft.of(node)?.applied();
    this.#states.follow(node);
    this.model?.replay.applied(node);
    this.#v2Watchers?.follow(node);
    if (
      this.nodes.length === 1 &&
      node.starts > 1 &&
      node.member!.term() < this.raft.of(node)!.view.wal.written.term
    )
      coverageMark('a sole voter is read before it has committed in its term');
    // Clients cannot connect yet, but the member's own services and an embedding program may read.
    const ready = this.readArrived(node);
    node.member?.readBarrier({ cancelled: false, ready, failed() {} });
    this.trace(
      node.name,
      `started, applied ${node.member?.appliedIndex()}, revision ${node.member?.revision()}`,
    );
    this.#connectionsMade(node);
  }

  ended(node: SimNode, error: unknown): void {
    const text = error instanceof Error ? error.message : String(error);
    this.trace(node.name, `ended: ${text}`);
    this.count(node.diskErrors > 0 ? 'ended by a disk error' : 'ended');
    if (error instanceof AssertionError) this.#caught(error);
    else if (text.includes(REMOVED_TEXT)) this.#removed(node);
    else if (node.isRotten && node.diskErrors === 0) this.#rotFound(node, text);
    else if (node.joining !== undefined && node.memberId === 0n)
      this.count(`could not join: ${text.slice(0, 60)}`);
    else if (node.diskErrors === 0) this.report('unexpected-end', `${node.name}: ${text}`);
  }

  /** The error must name the location of the damage, because an operator has to investigate it. */
  #rotFound(node: SimNode, text: string): void {
    node.inService = false;
    this.count('rot found');
    // These errors need no offset. They mean that the snapshot is unreadable, and so the log is unusable too: it starts after the
    // snapshot, or holds entries that the snapshot replaced.
    const isWithoutSnapshot = /no segment reaches back|open the log from that snapshot/.test(text);
    const saysWhere = text.includes('/data/member') && (isWithoutSnapshot || /offset \d+/.test(text));
    // What looked like a torn tail was truncated with a warning. Only a comparison with the store shows that more is missing.
    const isBehindItsStore = text.includes('the log has lost entries') && node.hasNamedDamage;
    if (isBehindItsStore) coverageMark('a damaged WAL is truncated behind its store');
    if (!saysWhere && !isBehindItsStore)
      this.report('rot-honesty', `${node.name} does not say what is wrong: ${text}`);
  }

  /** The process has exited successfully, so it is not restarted. */
  #removed(node: SimNode): void {
    node.inService = false;
    this.count('removed member has ended');
    if (!this.operator.removals.has(node.memberId))
      this.report('removed-by-mistake', `${node.name} has ended as removed; nobody asked for that`);
  }

  /** Tells the peers that the machine is reachable again. */
  #connectionsMade(node: SimNode): void {
    const { memberId } = node;
    for (const other of this.machines) {
      if (other === node || !other.isUp) continue;
      this.network.carry(node.index, other.index, node.clock.worldMs, CONNECTION, () => {
        this.onNode(other, () => other.receiver?.peerReachable(memberId));
      });
    }
  }

  /** The peers redial the process, and find its port closed. A power loss, by contrast, is silent. */
  connectionsBroke(node: SimNode): void {
    const { memberId } = node;
    if (memberId === 0n) return;
    for (const other of this.machines) {
      if (other === node || !other.isUp) continue;
      this.network.carry(node.index, other.index, node.clock.worldMs, CONNECTION, () => {
        if (node.state !== 'down') return;
        this.onNode(other, () => {
          this.raft.of(other)?.stability.excuse();
          // The real transport has closed its connections to a removed member, so it does not see the exit.
          if (other.receiver?.isRemoved(memberId) === false) other.receiver.peerGone(memberId);
        });
      });
    }
  }

  retired(node: SimNode): void {
    this.raft.stopped(node);
    this.trace(node.name, 'restarts on the snapshot');
  }

  /** Restarts a process that has exited, after a delay that grows while its disk keeps failing. */
  wentDown(node: SimNode): void {
    this.raft.stopped(node);
    for (const connection of this.connections) {
      if (connection.node !== node) continue;
      this.connections.delete(connection);
      this.after(node.disk.crashed ? KEEPALIVE_TIMEOUT_MS : 0, () => connection.break());
    }
    const backoff = Math.min(2 ** node.failedLives, MAX_RESTART_BACKOFF);
    const afterMs = this.#calm ? 100 : this.#restarts.exponential(this.settings.restartMeanMs) * backoff;
    const loss = this.#restarts.random.nextBelow(4);
    this.scheduler.after(afterMs, () => {
      if (node.state !== 'down' || !node.inService) return;
      if (node.disk.crashed) {
        node.reboot(loss === 0 ? 'lose-all' : loss === 1 ? 'keep-all' : 'random');
        this.count('reboot');
      }
      node.start();
    });
  }

  // ------------------------------------------------------------------------------------------------ TransportWorld

  nodeOf(memberId: bigint): SimNode | undefined {
    for (const node of this.machines) if (node.memberId === memberId) return node;
    return undefined;
  }

  onNode(node: SimNode, run: () => void, delayMs = 0): void {
    this.scheduler.at(Math.max(this.scheduler.nowMs + delayMs, node.clock.busyUntilMs), node.clock, run);
  }

  sending(from: SimNode, message: Message): void {
    this.raft.of(from)?.sending(message);
    this.#elections.sending(message);
    this.#completeness.sending(message);
  }

  receiving(to: SimNode, message: Message, deliver: () => void): void {
    this.raft.of(to)?.receive(message, deliver);
  }

  after(delayMs: number, run: () => void): void {
    this.scheduler.after(delayMs, run);
  }

  /** The member that leads in the highest term. */
  leader(): SimNode | undefined {
    const leaders = this.nodes.filter((node) => node.isUp && node.member?.isLeader() === true);
    return leaders.sort((a, b) => (b.member?.term() ?? 0) - (a.member?.term() ?? 0))[0];
  }

  // ------------------------------------------------------------------------------------------------------- the end

  /** Stops the faults. Every member must then recover in bounded time. */
  #recover(): void {
    this.#calm = true;
    if (this.archive !== undefined) this.archive.isCalm = true;
    this.trace('world', 'no more trouble');
    this.#clients.stop();
    this.#tenants.stop();
    this.faults.stop();
    this.operator.calm();
    this.witness?.calm();
    for (const node of this.nodes) if (node.state === 'down') this.wentDown(node);
    const deadlineMs = this.scheduler.nowMs + RECOVERY_MS;
    const served = new Set<SimNode>();
    let round = 0;
    while (this.#violation === undefined) {
      for (const node of this.nodes) {
        if (node.isUp && !served.has(node)) this.#clients.probe(node, round, () => served.add(node));
      }
      for (const watcher of this.#watchers) watcher.catchUp();
      for (const follower of this.#v2Watchers?.followers ?? []) follower.calm();
      round++;
      this.#advance(this.scheduler.nowMs + RECOVERY_LOOK_MS);
      const problem = this.#disorder(served);
      const [backlog] = this.nodes.flatMap((node) => backlogOf(node, this.connections) ?? []);
      const found = problem ?? backlog;
      if (found === undefined) return;
      if (this.scheduler.nowMs > deadlineMs)
        this.report(problem === undefined ? 'queues-drain' : 'liveness', found);
    }
  }

  #disorder(served: ReadonlySet<SimNode>): string | undefined {
    const errand = this.operator.errand;
    if (errand !== undefined) return `not done: ${errand}`;
    if (this.settings.quotaBytes > 0 && this.nodes.some((node) => hasAlarm(node, AlarmType.NOSPACE)))
      return 'the alarm NOSPACE is in force';
    const down = this.nodes.filter((node) => !node.isUp);
    if (down.length > 0) return `${down.map((node) => node.name).join()} not up`;
    const leaders = new Set(this.nodes.map((node) => node.member?.leaderId()));
    if (leaders.size > 1 || leaders.has(0n)) return 'no leader that all agree on';
    const mute = this.nodes.filter((node) => !served.has(node));
    if (mute.length > 0) return `${mute.map((node) => node.name).join()} serves no writes`;
    const indices = new Set(this.nodes.map((node) => node.member?.appliedIndex()));
    if (indices.size > 1) return `applied indices differ: ${[...indices].join()}`;
    if (this.nodes.some((node) => node.member?.kv.compacting === true)) return 'still compacting';
    const waiting = this.#watchers.filter(({ judge }) => !judge.isComplete);
    if (waiting.length > 0)
      return `${waiting.map(({ judge }) => `${judge.name} has not seen everything from ${judge.nextRevision} on`).join('; ')}`;
    const v2 = this.#v2Watchers?.disorder(this.leader());
    if (v2 !== undefined) return v2;
    const drawn = this.#clients.drawn?.outstanding();
    if (drawn !== undefined) return drawn;
    const leases = this.leader()?.member?.lease.leases() ?? [];
    if (leases.length > 0) return `leases that nobody keeps alive live on: ${leases.join()}`;
    return this.pair?.disorder();
  }

  /** A pair that calls itself protected must go on after it loses either member. */
  #surviveLoss(): void {
    if (this.pair === undefined || this.pair.disorder() !== undefined) return;
    const survivor = this.pair.loseOne();
    if (survivor === undefined) return;
    let isServed = false;
    const deadlineMs = this.scheduler.nowMs + SURVIVAL_MS;
    const probes = new Clients(this);
    while (!isServed && this.#violation === undefined) {
      probes.probe(survivor, 0, () => {
        isServed = true;
      });
      this.#advance(this.scheduler.nowMs + RECOVERY_LOOK_MS);
      if (!isServed && this.scheduler.nowMs > deadlineMs)
        this.report(
          'liveness',
          `${survivor.name} does not go on alone: ${survivor.member?.witnessStatus()?.text}`,
        );
    }
    this.count('pairs that survived a last loss');
  }

  #judge(): void {
    const judgeHashes = this.#states.conclude(this.nodes);
    const appliedIndex = this.nodes[0]?.member?.appliedIndex() ?? 0;
    drainMicrotasks();
    this.#advance(this.scheduler.nowMs + 5000);
    judgeHashes();
    for (const node of this.nodes) this.raft.of(node)?.expectCommitWritten(appliedIndex);
    if (this.archive !== undefined) this.#judgeArchive(this.archive);
    this.#judgePosts();
    this.model?.conclude();
    this.order.conclude();
    this.counts.set('writes checked for order', this.order.checked);
    checkWrites(this.history.operations, this.log, this.report);
    checkRegisters(this.history, this.report, (verdict) => this.count(`key ${verdict}`));
  }

  #judgeArchive(archive: ArchiveChecker): void {
    const lastIndex = this.nodes[0]?.member?.appliedIndex() ?? 0;
    this.#advance(this.scheduler.nowMs + RECOVERY_MS);
    const judge = archive.conclude(lastIndex, new SimClock(this.scheduler, 1));
    drainMicrotasks();
    this.#advance(this.scheduler.nowMs + RECOVERY_MS);
    judge();
    this.counts.set('restores compared', archive.compared);
  }

  #judgePosts(): void {
    const queue = this.nodes[0]?.member?.v2.get('/1/queue', true, true, 0);
    const values =
      queue !== undefined && 'node' in queue ? (queue.node.nodes ?? []).map((node) => node.value) : [];
    const seen = new Set(values);
    if (seen.size !== values.length)
      this.report('applied-twice', `v2 posts are there twice: ${values.join()}`);
    for (const value of this.#clients.posted) {
      if (!seen.has(value))
        this.report('acknowledged-lost', `v2 post ${value} was acknowledged and is not there`);
    }
  }

  #note(line: string): void {
    for (let at = 0; at < line.length; at++) {
      this.#digest = Math.imul(this.#digest ^ line.charCodeAt(at), 0x01000193);
    }
  }
}
