// Passes writes through the prefix quotas. A write that may not fit waits for a read index, because this member's state
// may lack a delete that made room, or the write that decides a compare.
import type { EtcdError } from '@quorate/base';
import type { ReadSink, ResultSink } from '../../contracts/member-api.ts';
import type { KeyWrite } from './effects.ts';
import type { PrefixQuotas, Quota } from './prefix-quotas.ts';

export interface GateHooks {
  propose(op: KeyWrite, sink: ResultSink): void;
  readBarrier(sink: ReadSink): void;
}

interface HeldWrite {
  readonly op: KeyWrite;
  readonly sink: ResultSink;
  readonly quotas: ReadonlySet<Quota>;
  hasReadIndex: boolean;
}

export class QuotaGate {
  readonly #quotas: PrefixQuotas;
  readonly #hooks: GateHooks;
  /** Oldest first. Later writes to their prefixes wait too, so that the writes to a prefix keep their order. */
  readonly #held = new Set<HeldWrite>();
  readonly #heldByQuota = new Map<Quota, number>();

  constructor(quotas: PrefixQuotas, hooks: GateHooks) {
    this.#quotas = quotas;
    this.#hooks = hooks;
  }

  propose(op: KeyWrite, sink: ResultSink): void {
    const quotas = this.#quotas;
    const mustQueue =
      this.#held.size > 0 && [...quotas.touchedBy(op)].some((quota) => this.#heldByQuota.get(quota));
    if (!mustQueue && quotas.admitIfSafe(op)) this.#hooks.propose(op, sink);
    else if (!quotas.isEnforced) this.#decide(op, sink);
    else {
      const write = { op, sink, quotas: quotas.touchedBy(op), hasReadIndex: false };
      this.#held.add(write);
      this.#count(write, 1);
      this.#awaitReadIndex(write);
    }
  }

  #awaitReadIndex(write: HeldWrite): void {
    const { sink } = write;
    write.hasReadIndex = false;
    this.#hooks.readBarrier({
      // A cancelled sink is never called, and the write would block its prefixes.
      cancelled: false,
      ready: () => {
        write.hasReadIndex = true;
        this.#drain();
      },
      shed: (sickness) => {
        if (sink.shed?.(sickness) !== true) return false;
        this.#remove(write);
        this.#drain();
        return true;
      },
      failed: (error: EtcdError) => {
        this.#remove(write);
        if (!sink.cancelled) sink.failed(error);
        this.#drain();
      },
    });
  }

  #drain(): void {
    for (const write of this.#held) {
      if (!write.hasReadIndex) return;
      if (!this.#quotas.isSettled) {
        this.#awaitReadIndex(write);
        return;
      }
      this.#remove(write);
      if (!write.sink.cancelled) this.#decide(write.op, write.sink);
    }
  }

  #decide(op: KeyWrite, sink: ResultSink): void {
    const refusal = this.#quotas.decide(op);
    if (refusal === undefined) this.#hooks.propose(op, sink);
    else sink.failed(refusal);
  }

  #remove(write: HeldWrite): void {
    this.#held.delete(write);
    this.#count(write, -1);
  }

  #count({ quotas }: HeldWrite, change: number): void {
    for (const quota of quotas) this.#heldByQuota.set(quota, (this.#heldByQuota.get(quota) ?? 0) + change);
  }
}
