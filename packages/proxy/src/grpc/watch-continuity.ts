// Lets a `WatchHub` resume its watches on a new stream. Its clients stay connected meanwhile, so the hub must do what the client
// library does for its own watches: detect a restore, and keep idle watches ahead of compaction.
import { systemClock, type Timer } from '@quorate/base';
import { advance, askForOrderedProgress, isRolledBack, type WatchPosition } from '@quorate/client/internal';
import { EventType, type WatchResponse } from '@quorate/proto';
import { IDLE_PROGRESS_INTERVAL_MS } from '../limits.ts';
import type { Namespace } from './namespace.ts';
import { isMemberFailure, type MemberCaller } from './upstream.ts';

export class WatchContinuity {
  readonly #namespace: Namespace;
  readonly #requestProgress: () => void;
  #position: WatchPosition | undefined;
  /** A key that the hub's token may read. */
  #readableKey: Uint8Array | undefined;
  #timer: Timer | undefined;

  constructor(namespace: Namespace, requestProgress: () => void) {
    this.#namespace = namespace;
    this.#requestProgress = requestProgress;
  }

  /** @param key the watched key, with the namespace applied */
  onCreated(key: Uint8Array): void {
    this.#readableKey = key;
  }

  onResponse({ header, events, canceled }: WatchResponse): void {
    if (header === undefined || canceled) return;
    const last = events.at(-1);
    const put = last?.type === EventType.PUT ? last.kv : undefined;
    const witness = put && { ...put, key: this.#namespace.fullKey(put.key) };
    this.#position = advance(this.#position, header, witness);
  }

  /**
   * Whether the member's history differs from the one seen so far. If so, the recorded position is discarded.
   * @throws GrpcError if the member fails
   */
  async isRolledBack(member: MemberCaller): Promise<boolean> {
    if (this.#position === undefined || this.#readableKey === undefined) return false;
    try {
      if (!(await isRolledBack(member, this.#position, this.#readableKey))) return false;
    } catch (error) {
      if (isMemberFailure(error)) throw error;
      // Ignore a denial of the check. The member will deny the watch too, and the client will get that error.
      return false;
    }
    this.#position = undefined;
    return true;
  }

  /** Requests progress periodically until `stop`, unless the member may send a progress response ahead of earlier events. */
  trackProgress(member: MemberCaller): void {
    this.stop();
    let isOrdered: boolean | undefined;
    const schedule = (): void => {
      const timer = systemClock.setTimer(IDLE_PROGRESS_INTERVAL_MS, () => void tick(timer));
      this.#timer = timer;
    };
    const tick = async (timer: Timer): Promise<void> => {
      isOrdered ??= await askForOrderedProgress(member).catch((error: unknown) =>
        isMemberFailure(error) ? undefined : false,
      );
      if (this.#timer !== timer || isOrdered === false) return;
      if (isOrdered) this.#requestProgress();
      schedule();
    };
    schedule();
  }

  stop(): void {
    this.#timer?.cancel();
    this.#timer = undefined;
  }
}
