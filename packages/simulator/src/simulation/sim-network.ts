// The network between simulated machines. Raft messages travel as bytes, and are delayed, lost, duplicated, reordered or
// partitioned, for each link and direction. Forwarded proposals are never duplicated, because Raft would append each copy. A
// partition drops its messages, or holds them for as long as a connection survives, as TCP retransmits them.
import { MessageType } from '@quorate/raft';
import type { Draw } from './draw.ts';
import type { Scheduler } from './scheduler.ts';

export interface NetworkSettings {
  readonly networkMinMs: number;
  readonly networkMeanMs: number;
  readonly loss: number;
  readonly duplication: number;
  readonly reordering: boolean;
  /** Whether the messages that a short partition held back arrive after it. */
  readonly cutsHold: boolean;
}

interface HeldLetter {
  readonly sinceMs: number;
  readonly arrive: () => void;
}

/** A connection that delivers nothing for longer than this is closed, and its messages in flight are lost. */
const CONNECTION_LIVES_MS = 5000;
/** The mean time until TCP retransmits after a link has recovered. */
const RESEND_MEAN_MS = 300;

export class SimNetwork {
  /** Counters for the report. */
  sent = 0;
  lost = 0;
  cutOff = 0;
  late = 0;
  duplicated = 0;
  /** The machine that should win an election: until `untilMs`, the vote requests of all other machines are lost. */
  favourite: { readonly machine: number; readonly untilMs: number } | undefined;
  /** A scenario's extra delay for a message, which is lost if that is infinite. Requests outside Raft have a negative type. */
  delayMs: ((from: number, to: number, type: number, bytes: number) => number) | undefined;
  readonly #size: number;
  readonly #scheduler: Scheduler;
  readonly #draw: Draw;
  #settings: NetworkSettings;
  /** Links that are down, by from * size + to, with the number of faults that hold them down. */
  readonly #down: Int32Array;
  /** When the last message on a link arrives. Without reordering, no later message arrives before it. */
  readonly #lastArrivalMs: Float64Array;
  readonly #upSinceMs: Float64Array;
  /** The messages that partitions are holding back, by link, in order. */
  readonly #held = new Map<number, HeldLetter[]>();

  constructor(size: number, scheduler: Scheduler, draw: Draw, settings: NetworkSettings) {
    this.#size = size;
    this.#scheduler = scheduler;
    this.#draw = draw;
    this.#settings = settings;
    this.#down = new Int32Array(size * size);
    this.#lastArrivalMs = new Float64Array(size * size);
    this.#upSinceMs = new Float64Array(size * size);
  }

  /** From now on the network is well-behaved. */
  calm(): void {
    this.#settings = { ...this.#settings, loss: 0, duplication: 0 };
    this.#down.fill(0);
    this.favourite = undefined;
    this.delayMs = undefined;
    this.#held.clear();
  }

  cut(from: number, to: number): void {
    this.#down[from * this.#size + to]!++;
  }

  /** Cuts both directions. @returns the function that mends them */
  cutBetween(one: number, other: number): () => void {
    this.cut(one, other);
    this.cut(other, one);
    return () => {
      this.mend(one, other);
      this.mend(other, one);
    };
  }

  mend(from: number, to: number): void {
    const link = from * this.#size + to;
    if (this.#down[link] === 0) return;
    this.#down[link]!--;
    if (this.#down[link] !== 0) return;
    this.#upSinceMs[link] = this.#scheduler.nowMs;
    this.#letGo(link);
  }

  #hold(link: number, arrive: () => void): void {
    const letter = { sinceMs: this.#scheduler.nowMs, arrive };
    const held = this.#held.get(link);
    if (held === undefined) this.#held.set(link, [letter]);
    else held.push(letter);
  }

  #letGo(link: number): void {
    const [first, ...others] = this.#held.get(link) ?? [];
    this.#held.delete(link);
    const { nowMs } = this.#scheduler;
    if (first === undefined || nowMs - first.sinceMs > CONNECTION_LIVES_MS) return;
    let atMs = nowMs + this.#draw.exponential(RESEND_MEAN_MS);
    for (const { arrive } of [first, ...others]) {
      this.late++;
      this.#scheduler.at(atMs, undefined, arrive);
      atMs += this.#draw.exponential(1);
    }
    this.#lastArrivalMs[link] = Math.max(this.#lastArrivalMs[link] as number, atMs);
  }

  isCut(from: number, to: number): boolean {
    return (this.#down[from * this.#size + to] as number) > 0;
  }

  /** World time since which both directions are up; undefined while one is not. */
  upSinceMs(a: number, b: number): number | undefined {
    if (this.isCut(a, b) || this.isCut(b, a)) return undefined;
    return Math.max(
      this.#upSinceMs[a * this.#size + b] as number,
      this.#upSinceMs[b * this.#size + a] as number,
    );
  }

  /**
   * Carries something from one machine to another. `arrive` runs at the far end, as an event of the world, once, twice or never.
   * @returns false if delivery is known at once to be impossible
   */
  carry(from: number, to: number, sentMs: number, type: number, arrive: () => void, bytes = 0): boolean {
    const delayMs = this.delayMs?.(from, to, type, bytes) ?? 0;
    if (delayMs === 0) return this.#transmit(from, to, sentMs, type, arrive);
    const atMs = sentMs + delayMs;
    if (atMs < Infinity)
      this.#scheduler.at(atMs, undefined, () => this.#transmit(from, to, atMs, type, arrive));
    return true;
  }

  #transmit(from: number, to: number, sentMs: number, type: number, arrive: () => void): boolean {
    this.sent++;
    const link = from * this.#size + to;
    const draw = this.#draw;
    if (this.isCut(from, to)) {
      this.cutOff++;
      if (!this.#settings.cutsHold || type < 0 || type === MessageType.MsgSnap) return false;
      this.#hold(link, arrive);
      return true;
    }
    const { loss, duplication } = this.#settings;
    if (this.#isRivalCampaign(from, type) || (loss > 0 && draw.chance(loss))) {
      this.lost++;
      return true;
    }
    this.#schedule(link, from, to, sentMs, arrive);
    if (
      duplication > 0 &&
      type !== MessageType.MsgProp &&
      type !== MessageType.MsgSnap &&
      draw.chance(duplication)
    ) {
      this.duplicated++;
      this.#schedule(link, from, to, sentMs + draw.exponential(50), arrive);
    }
    return true;
  }

  #isRivalCampaign(from: number, type: number): boolean {
    const { favourite } = this;
    if (favourite === undefined || from === favourite.machine || this.#scheduler.nowMs >= favourite.untilMs)
      return false;
    return type === MessageType.MsgPreVote || type === MessageType.MsgVote;
  }

  #schedule(link: number, from: number, to: number, sentMs: number, arrive: () => void): void {
    const { networkMinMs, networkMeanMs, reordering } = this.#settings;
    let atMs = sentMs + networkMinMs + this.#draw.exponential(networkMeanMs);
    if (reordering) {
      if (this.#draw.chance(0.01)) atMs += this.#draw.exponential(1000);
    } else {
      atMs = Math.max(atMs, this.#lastArrivalMs[link] as number);
      this.#lastArrivalMs[link] = atMs;
    }
    this.#scheduler.at(atMs, undefined, () => {
      if (!this.isCut(from, to)) return arrive();
      this.cutOff++;
      if (this.#settings.cutsHold) this.#hold(link, arrive);
    });
  }
}
