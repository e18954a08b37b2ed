// One process's client of a MemoryCluster, with latency, outages, a crash, and leases that expire.

import { errors, GrpcCode, sleep } from '@quorate/base';
import type { TxnRequest } from '@quorate/proto';
import type { GrpcError } from '@quorate/wire';
import { abortable } from '../../common/abort.ts';
import { MAX_ATTEMPTS, RETRY_PAUSE_MS } from '../../common/limits.ts';
import { sharedController } from '../../common/shared-controller.ts';
import type { CallSettings } from '../../connection/caller.ts';
import type { Services } from '../../connection/services.ts';
import type { WatchOptions } from '../../connection/watch.ts';
import type { MemoryCluster } from '../memory-cluster.ts';
import type { Build } from './build.ts';

export const OUTAGE_KINDS = ['noLeader', 'lostResponses', 'silence'] as const;

export interface Outage {
  /** Only `noLeader` affects the whole cluster. Its next leader extends every lease. */
  readonly kind: (typeof OUTAGE_KINDS)[number];
  readonly endMs: number;
}

/** The cluster refuses transactions until an operator acts. Reads and leases work, so no claim is lost. */
export interface Refusal {
  readonly reason: keyof typeof errors;
  readonly endMs: number;
}

export interface Link {
  readonly latencyMs: number;
  /** The client's default deadline. */
  readonly timeoutMs: number | undefined;
}

/** The cluster refuses a value that starts with this. */
export const OVERSIZED = 'oversized';

interface Lease {
  readonly ttlMs: number;
  /** When the client's latest renewal was sent. */
  renewedMs: number;
  /** When the lease expires on the cluster. */
  expiresMs: number;
  /** Set while the client renews it. */
  onLost?: (() => void) | undefined;
}

export class Replica {
  readonly client: Services;
  outage: Outage = { kind: 'silence', endMs: 0 };
  refusal: Refusal = { reason: 'corrupt', endMs: 0 };
  readonly #build: Build;
  readonly #cluster: MemoryCluster;
  readonly #link: Link;
  readonly #closed = sharedController();
  readonly #leases = new Map<bigint, Lease>();
  /** What the watches receive after the outage. */
  readonly #backlog: (() => void)[] = [];

  constructor(build: Build, cluster: MemoryCluster, link: Link) {
    this.#build = build;
    this.#cluster = cluster;
    this.#link = link;
    const direct = cluster.connect().client;
    const kv = {
      range: (request: object, settings?: CallSettings) =>
        this.#send('read', settings, () => direct.kv.range(request)),
      get: (key: Uint8Array, settings?: CallSettings) =>
        this.#send('read', settings, () => direct.kv.get(key)),
      txn: (request: Partial<TxnRequest>, settings?: CallSettings) =>
        this.#send(request.compare === undefined ? 'read' : 'write', settings, async () => {
          const operations = [...(request.success ?? []), ...(request.failure ?? [])];
          if (operations.some(({ requestPut }) => String(requestPut?.value).startsWith(OVERSIZED)))
            throw errors.requestTooLarge;
          if (operations.length > 0 && performance.now() < this.refusal.endMs)
            throw errors[this.refusal.reason];
          return direct.kv.txn(request);
        }),
    };
    const lease = {
      grant: (ttlSeconds: number, _id: bigint, settings?: CallSettings) =>
        this.#send('write', settings, async () => {
          const response = await direct.lease.grant(ttlSeconds);
          const [ttlMs, renewedMs] = [ttlSeconds * 1000, performance.now()];
          this.#leases.set(response.ID, { ttlMs, renewedMs, expiresMs: renewedMs + ttlMs });
          return response;
        }),
      revoke: (id: bigint, settings?: CallSettings) =>
        this.#send('write', settings, async () => this.#revoke(id)),
      keepAliveOnce: (id: bigint, settings?: CallSettings) =>
        this.#send('read', settings, async () => {
          if (!this.#leases.has(id)) throw errors.leaseNotFound;
          return { TTL: renew(this.#leases.get(id)!).ttlMs / 1000 };
        }),
      keepAlive: (id: bigint, { onLost }: { onLost(): void }) => {
        const kept = Object.assign(this.#leases.get(id)!, { onLost }) as Lease;
        return {
          get isOverdue() {
            return isOverdue(kept);
          },
          stop: () => Object.assign(kept, { onLost: undefined }),
        };
      },
    };
    const watch = (request: object, options: WatchOptions) =>
      direct.watch(request, {
        onCreated: (response) => this.#receive(() => options.onCreated?.(response)),
        onResponse: (response) => this.#receive(() => options.onResponse(response)),
      });
    const { timeoutMs } = link;
    this.client = { kv, lease, watch, timeoutMs, closeSignal: this.#closed.signal } as unknown as Services;
    new build.Background(this.client, { connection: {} } as never);
  }

  get hasCrashed(): boolean {
    return this.#closed.signal.aborted;
  }

  /** Whether the cluster still has a lease that this replica has lost, and that may keep others waiting. */
  get hasLostLease(): boolean {
    return [...this.#leases.values()].some((lease) => this.hasCrashed || isOverdue(lease));
  }

  get isRenewing(): boolean {
    return !this.hasCrashed && [...this.#leases.values()].some(({ onLost }) => onLost !== undefined);
  }

  get #isConnected(): boolean {
    return !this.hasCrashed && performance.now() >= this.outage.endMs;
  }

  crash(): void {
    this.#closed.abort();
  }

  disconnect(outage: Outage): void {
    if (outage.endMs > this.outage.endMs) this.outage = outage;
    if (outage.kind !== 'noLeader') return;
    for (const lease of this.#leases.values())
      lease.expiresMs = Math.max(lease.expiresMs, outage.endMs + lease.ttlMs);
  }

  /** Renews and expires leases, and resumes the watches. */
  tick(): void {
    for (const [id, lease] of this.#leases) {
      if (isOverdue(lease)) {
        lease.onLost?.();
        lease.onLost = undefined;
      } else if (lease.onLost !== undefined && this.#isConnected) renew(lease);
      if (performance.now() >= lease.expiresMs) this.#revoke(id);
    }
    if (this.#isConnected) for (const deliver of this.#backlog.splice(0)) deliver();
  }

  #revoke(id: bigint): void {
    this.#leases.delete(id);
    this.#cluster.revoke(id);
  }

  #receive(deliver: () => void): void {
    if (this.#isConnected && this.#backlog.length === 0) deliver();
    else this.#backlog.push(deliver);
  }

  /** Retries as the real client does: for a limited time, and a write only if it is idempotent. */
  async #send<T>(kind: 'read' | 'write', settings: CallSettings = {}, apply: () => Promise<T>): Promise<T> {
    const { signal, timeoutMs = this.#link.timeoutMs ?? Infinity } = settings;
    const deadlineMs = performance.now() + timeoutMs;
    const lastAttemptMs = performance.now() + MAX_ATTEMPTS * RETRY_PAUSE_MS;
    const wait = (ms: number): Promise<void> =>
      abortable(signal, sleep(this.#cluster.clock, ms)).catch(() => {
        throw { code: GrpcCode.Canceled, message: 'context canceled' };
      });
    let mayBeApplied = false;
    try {
      await wait(this.#link.latencyMs);
      while (!this.#isConnected) {
        if (this.hasCrashed) throw { code: GrpcCode.Canceled, message: 'the client is closed' };
        const { outage } = this;
        mayBeApplied = kind === 'write';
        if (mayBeApplied && outage.kind === 'lostResponses') await apply().catch(() => {});
        if (mayBeApplied && settings.idempotent !== true) throw errors.timeout;
        const giveUpMs = outage.kind === 'silence' ? deadlineMs : Math.min(deadlineMs, lastAttemptMs);
        await wait(Math.min(giveUpMs, outage.endMs) - performance.now());
        if (giveUpMs < outage.endMs) throw giveUpMs < deadlineMs ? errors.noLeader : errors.deadlineExceeded;
      }
      return await apply();
    } catch (error) {
      const { GrpcError, NotAppliedError, OutcomeUnknownError } = this.#build;
      const status = new GrpcError((error as GrpcError).code, (error as GrpcError).message);
      throw mayBeApplied ? new OutcomeUnknownError(status) : new NotAppliedError(status);
    }
  }
}

function isOverdue({ renewedMs, ttlMs }: Lease): boolean {
  return performance.now() >= renewedMs + ttlMs;
}

function renew(lease: Lease): Lease {
  lease.renewedMs = performance.now();
  lease.expiresMs = lease.renewedMs + lease.ttlMs;
  return lease;
}
