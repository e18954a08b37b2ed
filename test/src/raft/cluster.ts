// Hosts on a faulty network, advanced in rounds. Every choice comes from one random source, so a run replays.
import { emptyBytes, type Random } from '@quorate/base';
import {
  ConfChange,
  ConfChangeType,
  EntryType,
  RaftMessage,
  RaftMessageTypeNames,
  RaftMessageType as Type,
} from '@quorate/proto';
import { History } from './history.ts';
import { Host } from './host.ts';
import { ELECTION_TICKS, type Implementation, type Output } from './node.ts';
import { Safety } from './safety.ts';

const ROUNDS_PER_TICK = 2;
export const ELECTION_ROUNDS = ELECTION_TICKS * ROUNDS_PER_TICK;
export const MAX_DELAY_ROUNDS = 3 * ELECTION_ROUNDS;

/** Probabilities for each message. */
export const RELIABLE = { loss: 0, duplication: 0, delay: 0 };

export interface ClusterOptions {
  /** New members take these in turn. */
  readonly implementations: readonly Implementation[];
  /** Receives every input and output. */
  readonly trace?: ((line: string) => void) | undefined;
  /** Collects the kinds of message that were delivered, as `Go to Quorate: MsgApp`. */
  readonly seen?: Set<string>;
}

interface Packet {
  /** Not the message's `from`, if it was forwarded. */
  readonly sender: Host;
  readonly bytes: Uint8Array;
  readonly dueRound: number;
}

export class Cluster {
  readonly hosts: Host[] = [];
  readonly history = new History();
  readonly safety = new Safety(this.history, (id) => this.host(id).disk);
  round = 0;
  network = RELIABLE;
  isCut: (from: Host, to: Host) => boolean = () => false;
  readonly #options: ClusterOptions;
  readonly #random: Random;
  readonly #preVoteShare: number;
  readonly #firstImplementation: number;
  /** Whether Go nodes send and read the rejection hints of etcd 3.4. */
  readonly #oldHints: boolean;
  #packets: Packet[] = [];

  constructor(random: Random, options: ClusterOptions) {
    this.#random = random;
    this.#options = options;
    this.#preVoteShare = this.pick([0, 0.5, 1, 1]);
    this.#firstImplementation = random.nextBelow(options.implementations.length);
    this.#oldHints = this.chance(0.25);
    const entries = Array.from({ length: this.pick([1, 2, 3, 3, 3, 4, 5]) }, (_, at) => {
      const change = ConfChange.create({ type: ConfChangeType.ConfChangeAddNode, nodeID: this.addHost().id });
      return { type: EntryType.EntryConfChange, term: 1, index: at + 1, data: ConfChange.encode(change) };
    });
    for (const entry of entries) this.history.append(entry);
    for (const host of this.hosts) {
      host.disk.write({
        hardState: { term: 1, vote: 0n, commit: entries.length },
        snapshot: undefined,
        entries,
      });
      host.start();
    }
  }

  chance(probability: number): boolean {
    return this.#random.nextFloat() < probability;
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.#random.nextBelow(choices.length)] as T;
  }

  host(id: bigint): Host {
    return this.hosts[Number(id) - 1] as Host;
  }

  /** The hosts of the newest committed configuration. */
  members(): Host[] {
    const { voters, learners } = this.history.members();
    return [...voters, ...learners].map((id) => this.host(id));
  }

  /** Adds a stopped host with an empty disk. */
  addHost(): Host {
    const { implementations } = this.#options;
    const implementation = implementations[
      (this.#firstImplementation + this.hosts.length) % implementations.length
    ] as Implementation;
    const settings = {
      id: BigInt(this.hosts.length + 1),
      preVote: this.chance(this.#preVoteShare),
      maxAppendBytes: this.pick([1, 100, 1 << 20]),
      maxAppendsInFlight: this.pick([2, 8, 512]),
    };
    const host = new Host(implementation, settings, this.#random, this.history);
    this.hosts.push(host);
    return host;
  }

  readonly note = (id: bigint, event: object): void => {
    this.#options.trace?.(
      `${this.round} ${this.host(id).implementation.name} ${id} ${JSON.stringify(event, abridge)}`,
    );
  };

  async step(): Promise<void> {
    this.round++;
    for (const host of this.hosts) {
      this.#blame(host, () => host.work());
      if (this.round % ROUNDS_PER_TICK === 0) host.give({ kind: 'tick' });
    }
    for (const packet of this.#packets.splice(0)) {
      if (packet.dueRound <= this.round) this.#deliver(packet);
      else this.#packets.push(packet);
    }
    // Go nodes go last, so that a node that throws leaves no request to them unawaited.
    const running = this.hosts.filter((host) => host.isUp).sort((a, b) => Number(a.isGo) - Number(b.isGo));
    const outputs = await Promise.all(running.map((host) => host.turn(this.note)));
    for (const [at, host] of running.entries())
      this.#blame(host, () => this.#accept(host, outputs[at] as Output));
  }

  #blame(host: Host, action: () => void): void {
    try {
      action();
    } catch (cause) {
      throw new Error(`${host.implementation.name} node ${host.id}: ${(cause as Error).message}`, { cause });
    }
  }

  #accept(host: Host, output: Output): void {
    if (Object.values(output).every((list) => list.length === 0)) return;
    this.note(host.id, output);
    host.accept(output);
    for (const entry of output.committed) this.safety.committed(host, entry);
    for (const { context, index } of output.reads) {
      this.safety.finishRead(host.id, context, index);
      host.readIndex = index;
    }
    for (const message of output.messages) {
      this.safety.sent(host, message);
      const bytes = RaftMessage.encode(this.#onTheWire(host, message));
      do {
        const limit = this.chance(this.network.delay) ? this.pick([4, 12, MAX_DELAY_ROUNDS]) : 1;
        this.#packets.push({ sender: host, bytes, dueRound: this.round + 1 + this.#random.nextBelow(limit) });
      } while (this.chance(this.network.duplication));
    }
  }

  #onTheWire(sender: Host, message: RaftMessage): RaftMessage {
    // Both servers send their present state, whichever snapshot the node named.
    if (message.type === Type.MsgSnap)
      return { ...message, snapshot: { data: emptyBytes, metadata: this.history.snapshot(sender.applied) } };
    if (!this.#oldHints || message.type !== Type.MsgAppResp || !message.reject) return message;
    if (sender.isGo) return { ...message, logTerm: 0, rejectHint: sender.disk.lastIndex };
    return this.host(message.to).isGo ? { ...message, logTerm: 0 } : message;
  }

  #deliver({ sender, bytes }: Packet): void {
    const message = RaftMessage.decode(bytes);
    const recipient = this.host(message.to);
    const isSnapshot = message.type === Type.MsgSnap;
    // The Go library would apply a waiting membership change on top of the snapshot's newer members.
    const isBusy = isSnapshot && recipient.isGo && recipient.applied < recipient.committed;
    const delivered =
      recipient.isUp && !isBusy && !this.isCut(sender, recipient) && !this.chance(this.network.loss);
    if (isSnapshot) sender.give({ kind: 'snapshotSent', id: recipient.id, delivered });
    if (!delivered) {
      if (this.chance(0.1)) sender.give({ kind: 'unreachable', id: recipient.id });
      return;
    }
    recipient.give({ kind: 'receive', message });
    this.#options.seen?.add(
      `${sender.implementation.name} to ${recipient.implementation.name}: ${RaftMessageTypeNames[message.type]}`,
    );
  }
}

/** A JSON replacer that names message types and omits empty fields. */
function abridge(this: Record<string, unknown>, key: string, value: unknown): unknown {
  const original = this[key];
  if (original instanceof Uint8Array) return Buffer.from(original).toString('latin1') || undefined;
  if (key === 'type' && 'to' in this) return RaftMessageTypeNames[value as number];
  if (key === 'snapshot' && 'to' in this && this['type'] !== Type.MsgSnap) return undefined;
  if (!value || (Array.isArray(value) && value.length === 0)) return undefined;
  return typeof value === 'bigint' ? Number(value) : value;
}
