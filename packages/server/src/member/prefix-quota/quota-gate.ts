// Passes writes through the prefix quotas. A write that may not fit waits for a read index, because this member's state
// may lack a delete that made room, or the write that decides a compare.
import type { RaftOp, ReadSink, ResultSink } from '../../contracts/member-api.ts';
import { isKeyWrite } from './effects.ts';
import type { PrefixQuotas } from './prefix-quotas.ts';

export interface GateHooks {
  propose(op: RaftOp, sink: ResultSink): void;
  readBarrier(sink: ReadSink): void;
}

interface HeldWrite {
  readonly op: RaftOp;
  readonly sink: ResultSink;
  readonly connection: unknown;
  hasReadIndex: boolean;
}

export class QuotaGate {
  readonly #quotas: PrefixQuotas;
  readonly #hooks: GateHooks;
  /** Oldest first. Later writes of their connections wait too, so that a connection's writes keep their order. */
  readonly #held = new Set<HeldWrite>();
  readonly #heldByConnection = new Map<unknown, number>();

  constructor(quotas: PrefixQuotas, hooks: GateHooks) {
    this.#quotas = quotas;
    this.#hooks = hooks;
  }

  get held(): number {
    return this.#held.size;
  }

  propose(op: RaftOp, sink: ResultSink, connection: unknown): void {
    const quotas = this.#quotas;
    const isBehindHeld = connection !== undefined && this.#heldByConnection.has(connection);
    if (!isBehindHeld && (!isKeyWrite(op) || quotas.admitIfSafe(op))) this.#hooks.propose(op, sink);
    else if (!quotas.isEnforced) this.#decide(op, sink);
    else {
      const write = { op, sink, connection, hasReadIndex: false };
      this.#held.add(write);
      this.#count(connection, 1);
      this.#awaitReadIndex(write);
    }
  }

  #awaitReadIndex(write: HeldWrite): void {
    const { sink } = write;
    write.hasReadIndex = false;
    this.#hooks.readBarrier({
      // A cancelled sink is never called, and the write would block those behind it.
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
      failed: (error) => {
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

  #decide(op: RaftOp, sink: ResultSink): void {
    const refusal = isKeyWrite(op) ? this.#quotas.decide(op) : undefined;
    if (refusal === undefined) this.#hooks.propose(op, sink);
    else sink.failed(refusal);
  }

  #remove(write: HeldWrite): void {
    this.#held.delete(write);
    this.#count(write.connection, -1);
  }

  #count(connection: unknown, change: number): void {
    const count = (this.#heldByConnection.get(connection) ?? 0) + change;
    if (count === 0) this.#heldByConnection.delete(connection);
    else this.#heldByConnection.set(connection, count);
  }
}
