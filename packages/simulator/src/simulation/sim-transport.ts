// A member's connections to its peers over the simulated network. Messages travel encoded, as they do in the real one.

import { type Clock, coverageMark, errors } from '@quorate/base';
import { RaftMessage } from '@quorate/proto';
import { type Message, MessageType, payloadBytes, type Snapshot } from '@quorate/raft';
import type { PeerReport, PeerSoftware } from '@quorate/server/internal';
import { type PeerReceiver, type PeerTransport, removedFromCluster } from '@quorate/server/internal';
import { type BucketName, bucketNames, compareHistories, MemoryBackend } from '@quorate/storage';
import type { ReadChecker } from './checkers/raft/reads.ts';
import type { Scheduler } from './scheduler.ts';
import type { SimNetwork } from './sim-network.ts';
import type { SimNode } from './sim-node.ts';

/** What the transport needs of the world. */
export interface TransportWorld {
  readonly network: SimNetwork;
  readonly settings: { readonly snapshotStallMs: number };
  /** Whether a poll that a starting member sends is delayed until it has a route. Otherwise it times out. */
  readonly delaysFirstPoll?: boolean;
  readonly scheduler: Scheduler;
  /** The machine of a member. */
  /** @param way `request`: it goes to the listed URL, and never over a stream */
  nodeOf(memberId: bigint, way?: 'request'): SimNode | undefined;
  /** Runs as an event of the machine, unless it is down. */
  onNode(node: SimNode, run: () => void): void;
  /** An outgoing message, for the checkers to inspect. */
  sending(from: SimNode, message: Message): void;
  /** An incoming message. The checkers inspect it, and call `deliver`. */
  receiving?(to: SimNode, message: Message, deliver: () => void): void;
  readChecker?(node: SimNode): ReadChecker | undefined;
  after(delayMs: number, run: () => void): void;
}

type Question<T> = (target: SimNode, resolve: (answer: T) => void, reject: (error: Error) => void) => void;

/** The message type for anything that is not a Raft message. */
const QUESTION = -1;
const QUESTION_TIMEOUT_MS = 1000;
const DIAL_MS = 1000;
const SNAPSHOT_TIMEOUT_MS = 5000;

export class SimTransport implements PeerTransport {
  readonly #world: TransportWorld;
  readonly #node: SimNode;
  readonly #stalled: (() => void)[] = [];
  readonly #receiver: PeerReceiver;
  readonly #life: number;
  readonly #peers = new Set<bigint>();
  readonly #admittedBy = new WeakSet<PeerReceiver>();
  /**
   * The members that are dialled even without messages to send: the initial remotes until the log names a peer, and all peers
   * once this member has been removed.
   */
  #remotes: readonly bigint[];

  /** @param remotes members that can be reached before the log names them */
  constructor(world: TransportWorld, node: SimNode, receiver: PeerReceiver, remotes: readonly bigint[]) {
    this.#world = world;
    this.#node = node;
    this.#receiver = receiver;
    this.#life = node.life;
    this.#remotes = remotes;
    for (const id of remotes) this.#peers.add(id);
    this.#dial();
  }

  /** Dials the peers periodically, as the real transport does to open its streams. A removed member learns of its removal this way. */
  #dial(): void {
    if (this.#isDead) return;
    const { network } = this.#world;
    // Without a leader, dial every peer, because a member that abstains from elections sends nothing else. With a leader, its
    // streams are already open.
    for (const id of this.#node.member?.leaderId() === 0n ? this.#peers : this.#remotes) {
      const target = this.#world.nodeOf(id);
      if (target === undefined) continue;
      network.carry(this.#node.index, target.index, this.#node.clock.worldMs, QUESTION, () => {
        this.#world.onNode(target, () => {
          const isThere = target.memberId === id;
          if (!isThere || this.#isDead || target.receiver?.isRemoved(this.#node.memberId) !== true) return;
          if (this.#isAdmitted(target, this.#reportFor(target))) this.#refuseRemoved(target);
        });
      });
    }
    this.#node.clock.setTimer(DIAL_MS, () => this.#dial());
  }

  get #isDead(): boolean {
    return this.#life !== this.#node.life || this.#node.disk.crashed;
  }

  send(messages: readonly Message[]): void {
    if (this.#isDead) return;
    for (const message of messages) {
      this.#world.sending(this.#node, message);
      if (!this.#peers.has(message.to) && !this.#node.heard.has(message.to)) continue;
      const target = this.#world.nodeOf(message.to);
      if (target === undefined) {
        this.#unreachable(message);
        continue;
      }
      if (message.type === MessageType.MsgSnap) this.#sendSnapshot(target, message);
      else this.#sendTo(target, message);
    }
  }

  /**
   * Sends the current state instead of the snapshot in the message, as the real sender does: first the store, then the Raft
   * message.
   */
  #sendSnapshot(target: SimNode, message: Message) {
    const receiver = this.#receiver;
    const { network } = this.#world;
    let reported = false;
    const report = (succeeded: boolean): void => {
      if (reported || this.#isDead) return;
      reported = true;
      receiver.reportSnapshot(message.to, succeeded);
    };
    this.#node.clock.setTimer(SNAPSHOT_TIMEOUT_MS, () => report(false));
    wholeState(receiver, this.#node.clock).then(
      ({ snapshot, store }) => {
        if (this.#isDead) return;
        const bytes = RaftMessage.encode({ ...message, snapshot });
        const { index } = snapshot.metadata;
        const sender = receiver.report();
        const finish = (): void => {
          this.#world.onNode(target, () => {
            if (target.receiver === undefined || target.memberId !== message.to) return;
            if (!this.#isAdmitted(target, sender)) return;
            target.heard.add(message.from);
            const taken = target.receiver.takesSnapshots();
            if (taken) {
              target.stage(index, store);
              this.#deliver(target, RaftMessage.decode(bytes));
            }
            network.carry(target.index, this.#node.index, target.clock.worldMs, QUESTION, () => {
              if (!this.#isDead) this.#world.onNode(this.#node, () => report(taken));
            });
          });
        };
        const arrive = (): void => this.#afterStall(finish);
        const sentMs = this.#node.clock.worldMs + 5;
        if (!network.carry(this.#node.index, target.index, sentMs, message.type, arrive))
          this.#later(() => report(false));
      },
      () => this.#later(() => report(false)),
    );
  }

  #afterStall(finish: () => void): void {
    const { scheduler, settings } = this.#world;
    if (scheduler.nowMs >= settings.snapshotStallMs) finish();
    else {
      this.#stalled.push(finish);
      // A retry ends first, so that the older snapshot arrives while the newer one is pending.
      scheduler.at(settings.snapshotStallMs, undefined, () => this.#stalled.pop()?.());
    }
  }

  #sendTo(target: SimNode, message: Message): void {
    const { network } = this.#world;
    const open = sealed(message);
    const sender = this.#reportFor(target);
    const arrive = (): void => {
      if (target.receiver === undefined) {
        this.#later(() => this.#unreachable(message));
        return;
      }
      this.#world.onNode(target, () => {
        // Another member may be at the target address by now.
        if (target.memberId !== message.to || !this.#isAdmitted(target, sender)) return;
        if (target.receiver?.isRemoved(this.#node.memberId) === true) return this.#refuseRemoved(target);
        target.heard.add(message.from);
        this.#deliver(target, open());
      });
    };
    const sentMs = this.#node.clock.worldMs;
    const bytes = payloadBytes(message.entries);
    if (!network.carry(this.#node.index, target.index, sentMs, message.type, arrive, bytes))
      this.#unreachable(message);
  }

  #deliver(target: SimNode, message: Message): void {
    if (message.from !== this.#node.memberId && target.receiver?.isRemoved(message.from) === true)
      coverageMark('a request of a removed member is passed on');
    const deliver = (): void => target.receiver?.step(message);
    if (this.#world.receiving === undefined) deliver();
    else this.#world.receiving(target, message, deliver);
  }

  /**
   * The sender's report, for the target to check, or the target's receiver if that has already admitted the sender. As with a
   * real stream, the report is checked only until the target's current process has admitted it once.
   */
  #reportFor(target: SimNode): PeerReport | SimNode['receiver'] {
    const { receiver } = target;
    return receiver !== undefined && this.#admittedBy.has(receiver) ? receiver : this.#receiver.report();
  }

  #isAdmitted({ receiver }: SimNode, sender: PeerReport | SimNode['receiver']): boolean {
    if (receiver === undefined || sender === undefined) return false;
    // A stream ends with the process that admitted it.
    if (!('instance' in sender)) return sender === receiver;
    if (this.#isFromEarlierCluster(receiver, sender) || receiver.admit(sender) !== undefined) return false;
    this.#admittedBy.add(receiver);
    return true;
  }

  /**
   * Whether the message is from a dead process and has reached a member of an unrelated history. It must then be dropped, because
   * the receiver would take it as proof that the sender is running. Over TCP that is true: only a live process can connect to a
   * member that started later.
   */
  #isFromEarlierCluster(receiver: PeerReceiver, sender: PeerReport): boolean {
    return this.#isDead && compareHistories(receiver.report().history, sender.history) === 'unrelated';
  }

  // The simulated network has no streams, and forwards each renewal by itself.
  readonly isPostingProposal = (): boolean => false;
  readonly streamEndedMs = (): undefined => undefined;
  readonly batchesOverLongLink = (): boolean => false;

  askReport(id: bigint, timeoutMs: number, done: (report: PeerReport | undefined) => void): void {
    const { network } = this.#world;
    const node = this.#node;
    // A member polls its peers while it is being created, but `HealWorld` finds their addresses only through the finished member.
    const isEarly = this.#world.delaysFirstPoll === true && node.member === undefined;
    if (isEarly && this.#world.nodeOf(id, 'request') === undefined && !this.#isDead) {
      node.clock.setTimer(1, () => this.askReport(id, timeoutMs, done));
      return;
    }
    let isDone = false;
    const finish = (report: PeerReport | undefined): void => {
      if (isDone || this.#isDead) return;
      isDone = true;
      timer.cancel();
      done(report);
    };
    const timer = node.clock.setTimer(timeoutMs, () => finish(undefined));
    const target = this.#world.nodeOf(id, 'request');
    if (target === undefined || this.#isDead) return;
    const sender = this.#receiver.report();
    network.carry(node.index, target.index, node.clock.worldMs, QUESTION, () => {
      this.#world.onNode(target, () => {
        const receiver = target.member?.receiver;
        if (receiver !== undefined && this.#isFromEarlierCluster(receiver, sender)) return;
        const report = receiver && { rejection: receiver.admit(sender), ...receiver.report(sender) };
        network.carry(target.index, node.index, target.clock.worldMs, QUESTION, () => {
          if (!this.#isDead) this.#world.onNode(node, () => finish(report));
        });
      });
    });
  }

  /** `target` knows that this member was removed, and says so. */
  #refuseRemoved(target: SimNode): void {
    this.#world.network.carry(target.index, this.#node.index, target.clock.worldMs, QUESTION, () => {
      if (!this.#isDead)
        this.#world.onNode(this.#node, () => this.#receiver.reportFailure(removedFromCluster()));
    });
  }

  #unreachable(message: Message): void {
    this.#later(() => {
      this.#receiver.reportUnreachable(message.to);
      if (message.type === MessageType.MsgSnap) this.#receiver.reportSnapshot(message.to, false);
    });
  }

  /** Runs in a later turn, because Raft must not be called from within a send. */
  #later(run: () => void): void {
    if (!this.#isDead) this.#node.clock.defer(run);
  }

  addPeer(id: bigint): void {
    this.#remotes = [];
    this.#peers.add(id);
  }

  removePeer(id: bigint): void {
    this.#peers.delete(id);
    if (id !== this.#node.memberId) return;
    this.#remotes = [...this.#peers];
    this.#dial();
  }

  updatePeer(): void {}

  activeSinceMs(id: bigint): number | undefined {
    const target = this.#world.nodeOf(id);
    if (target === undefined || !target.isUp) return undefined;
    const upSinceMs = this.#world.network.upSinceMs(this.#node.index, target.index);
    if (upSinceMs === undefined) return undefined;
    return this.#node.clock.localMs(Math.max(upSinceMs, target.upSinceMs, this.#node.upSinceMs));
  }

  versionOf(id: bigint): string | undefined {
    return this.#world.nodeOf(id) === undefined ? undefined : '3.7.0';
  }

  softwareOf(id: bigint): PeerSoftware | undefined {
    return this.#world.nodeOf(id) === undefined ? undefined : { version: '3.7.0', isOurs: true };
  }

  renewLease(leader: bigint, leaseId: bigint, term = 0): Promise<number> {
    const forwarder = { memberId: this.#node.memberId, term };
    return this.#askAboutLease(leader, leaseId, (target, resolve, reject) => {
      target.member?.lease.keepAlive(
        leaseId,
        { cancelled: false, renewed: resolve, failed: reject },
        undefined,
        forwarder,
      );
    });
  }

  leaseTimeToLive(
    leader: bigint,
    leaseId: bigint,
    withKeys: boolean,
    term = 0,
  ): Promise<{ ttl: number; grantedTtl: number; keyFields: Uint8Array } | undefined> {
    const forwarder = { memberId: this.#node.memberId, term };
    return this.#askAboutLease(leader, leaseId, (target, resolve, reject) => {
      target.member?.lease.timeToLive(
        leaseId,
        withKeys,
        {
          cancelled: false,
          answered: (ttl, grantedTtl, keyFields) =>
            resolve(ttl < 0 ? undefined : { ttl, grantedTtl, keyFields }),
          failed: reject,
        },
        forwarder,
      );
    });
  }

  promoteMember(leader: bigint, id: bigint): Promise<void> {
    return this.#ask(leader, (target, resolve, reject) => {
      target.member?.propose(
        { kind: 'memberPromote', request: { id }, raw: undefined, requester: undefined },
        { cancelled: false, done: () => resolve(), failed: reject },
      );
    });
  }

  async stop(): Promise<void> {
    this.#peers.clear();
  }

  #askAboutLease<T>(leader: bigint, leaseId: bigint, put: Question<T>): Promise<T> {
    const { member } = this.#node;
    if (member !== undefined && member.appliedIndex() < member.committedIndex())
      coverageMark('a follower whose apply lags forwards a lease request');
    const forwarding = this.#world.readChecker?.(this.#node)?.forwardLeaseRequest(leaseId);
    return this.#ask(leader, (target, resolve, reject) => {
      const check = this.#world.readChecker?.(target)?.leaseRequest(leaseId, forwarding);
      const respond = (response: T): void => {
        check?.({ isRenewal: typeof response === 'number', isFound: Boolean(response) });
        forwarding?.served();
        resolve(response);
      };
      put(target, respond, reject);
    });
  }

  /** A request to the leader and its response, both over the network. */
  #ask<T>(leader: bigint, put: Question<T>): Promise<T> {
    const { network } = this.#world;
    const node = this.#node;
    return new Promise<T>((resolve, reject) => {
      const target = this.#world.nodeOf(leader);
      const fail = (): void => reject(errors.timeout);
      node.clock.setTimer(QUESTION_TIMEOUT_MS, fail);
      if (target === undefined || this.#isDead) return fail();
      const answer = (give: () => void): void => {
        network.carry(target.index, node.index, target.clock.worldMs, QUESTION, () => {
          if (!this.#isDead) this.#world.onNode(node, give);
        });
      };
      const reached = network.carry(node.index, target.index, node.clock.worldMs, QUESTION, () => {
        this.#world.onNode(target, () => {
          if (target.member?.isLeader() !== true) answer(fail);
          else
            put(
              target,
              (value) => answer(() => resolve(value)),
              () => answer(fail),
            );
        });
      });
      if (!reached) fail();
    });
  }
}

/**
 * Encodes a message, as the real network does, and returns a function that decodes it at each arrival. A heartbeat without a
 * context is copied instead, which is equivalent, and such heartbeats are most of an idle cluster's traffic.
 */
function sealed(message: Message): () => Message {
  const { type, context } = message;
  const isHeartbeat = type === MessageType.MsgHeartbeat || type === MessageType.MsgHeartbeatResp;
  if (isHeartbeat && (context === undefined || context.length === 0))
    return () => ({ ...message, entries: [] });
  const bytes = RaftMessage.encode(message);
  return () => RaftMessage.decode(bytes);
}

/** The member's whole applied state as of one entry, with a separate copy of the store. */
async function wholeState(
  receiver: PeerReceiver,
  clock: Clock,
): Promise<{ readonly snapshot: Snapshot; readonly store: MemoryBackend }> {
  // Commit first. With no commit in flight, the commit that the snapshot triggers records the applied index that matches its data.
  await receiver.appliedState().backend.forceCommit();
  const { backend, v2, index, term, confState } = receiver.appliedState();
  const snapshot = { data: v2.save(), metadata: { index, term, confState } };
  const view = await backend.snapshot();
  const store = new MemoryBackend({ clock, onError: () => {} });
  for (const bucket of bucketNames as readonly BucketName[]) {
    for (const { key, value } of view.read(bucket, undefined, Number.POSITIVE_INFINITY)) {
      store.put(bucket, key, value);
    }
  }
  view.close();
  await store.forceCommit();
  return { snapshot, store };
}
