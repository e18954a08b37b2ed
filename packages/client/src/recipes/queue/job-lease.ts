/**
 * The lease under which a consumer claims jobs. Short jobs share one. It is retired, and takes no more jobs, as soon as one of its
 * jobs has a `Claim`. Every delivery that ends without an acknowledgment has one, so no lease holds the same job twice, and the
 * lease of a claim's key identifies the delivery.
 */
import { CallerContext } from '@quorate/base';
import { onAbort } from '../../common/abort.ts';
import { sharedController } from '../../common/shared-controller.ts';
import type { Services } from '../../connection/services.ts';
import { SessionExpiredError } from '../lock-queue.ts';
import { Session } from '../session.ts';

/** A job's hold on a lease, from the attempt to claim it until its delivery has ended. */
export interface Hold {
  readonly id: string;
  /** Set once the job has lost its claim. */
  isLost?: boolean;
  /** Set if nobody waits for the outcome of the attempt. */
  isAbandoned?: boolean;
  onLeaseLost?: () => void;
}

export class JobLease {
  /** Resolves once the lease is granted. */
  readonly opened: Promise<Session>;
  readonly #holds = new Map<string, Hold>();
  readonly #end = sharedController();
  #session: Session | undefined;
  #isRetired = false;
  #revoked: Promise<void> | undefined;

  constructor(client: Services, ttlSeconds: number) {
    this.opened = this.#open(client, ttlSeconds);
  }

  /** Aborts when the lease is lost or given up. After that, no request that is still in flight can claim a job for long. */
  get signal(): AbortSignal {
    return this.#end.signal;
  }

  accepts(id: string): boolean {
    return !this.#isRetired && !this.signal.aborted && this.#session?.lost !== true && !this.#holds.has(id);
  }

  retire(): void {
    this.#isRetired = true;
  }

  add(hold: Hold): void {
    this.#holds.set(hold.id, hold);
  }

  /** Revokes the lease if no other job needs it. Never rejects. */
  drop(hold: Hold): Promise<void> | undefined {
    if (this.#holds.get(hold.id) === hold) this.#holds.delete(hold.id);
    if (this.#isRetired) this.orphanIfLost();
    return this.endIfAbandoned();
  }

  endIfAbandoned(): Promise<void> | undefined {
    if (this.#revoked !== undefined) return undefined;
    for (const { isAbandoned } of this.#holds.values()) if (isAbandoned !== true) return undefined;
    this.#holds.clear();
    this.#revoked = this.#session?.[Symbol.asyncDispose]() ?? Promise.resolve();
    this.#end.abort(new SessionExpiredError());
    return this.#revoked;
  }

  /** Lets the lease expire once all its jobs have lost their claims, because their owners may never release them. */
  orphanIfLost(): void {
    for (const { isLost, isAbandoned } of this.#holds.values()) if (!isLost && !isAbandoned) return;
    this.#session?.orphan();
  }

  async #open(client: Services, ttlSeconds: number): Promise<Session> {
    const { signal } = this;
    const session = await Session.open(client, ttlSeconds, { signal }).catch((error: unknown) => {
      this.retire();
      throw error;
    });
    if (signal.aborted) {
      await session[Symbol.asyncDispose]();
      throw signal.reason;
    }
    this.#session = session;
    onAbort([session.lostSignal, client.closeSignal, signal], () => {
      for (const { onLeaseLost } of this.#holds.values()) onLeaseLost?.();
      this.#end.abort(new SessionExpiredError());
    });
    return session;
  }
}

/** The leases of one consumer, or of one call of `take`. */
export class JobLeases {
  readonly ttlSeconds: number;
  /** The claims inherit it. */
  readonly context = new CallerContext();
  readonly #client: Services;
  #current: JobLease | undefined;

  constructor(client: Services, ttlSeconds: number) {
    this.#client = client;
    this.ttlSeconds = ttlSeconds;
  }

  hold(hold: Hold): JobLease {
    if (this.#current?.accepts(hold.id) !== true) this.#current = new JobLease(this.#client, this.ttlSeconds);
    this.#current.add(hold);
    return this.#current;
  }
}
