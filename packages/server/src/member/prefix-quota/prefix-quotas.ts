// Decides whether a write fits the prefix quotas. See DESIGN.md beside this file.

import { assert, type Clock, prefixRangeEnd, Throttle } from '@quorate/base';
import type { Compare } from '@quorate/proto';
import type { CountedPrefix, MvccStore, PrefixUsage } from '@quorate/storage';
import type { ServerConfig } from '../../config/index.ts';
import { describeLimit, type PrefixLimits, parsePrefixQuotas } from '../../config/prefix-quota.ts';
import type { Logger } from '../../contracts/logger.ts';
import { PrefixQuotaError, type PrefixQuotaState } from '../../contracts/prefix-quota.ts';
import { comparesHold, compareWork } from '../../state/apply/compares.ts';
import { unpredictable } from '../../state/apply/txn-forecast.ts';
import type { WriteDecision } from '../admission/checks.ts';
import type { Ticket } from '../admission/ticket.ts';
import { MAX_PREDICTED_KEYS } from '../limits.ts';
import type { Proposals } from '../requests/proposals.ts';
import { type Effect, effectsOf, isKeyWrite, type KeyWrite, visitWrites } from './effects.ts';
import { intervalOf, type KeyInterval, KeySet } from './key-set.ts';
import { Projection } from './projection.ts';
import { QueueReserve } from './queue-reserve.ts';

/** The least time between two warnings about one prefix. */
const WARNING_INTERVAL_MS = 60_000;
const RESOURCES = ['keys', 'bytes'] as const;

export interface PrefixQuotasOptions {
  readonly settings: Pick<ServerConfig, 'prefixQuota' | 'prefixQuotaMode'>;
  readonly kv: MvccStore;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly proposals: Pick<Proposals, 'unappliedOps'>;
  /** Whether an entry is partly applied. It is then neither in flight nor counted. */
  readonly isMidEntry: () => boolean;
}

interface Quota {
  readonly limit: PrefixLimits;
  readonly used: CountedPrefix;
  readonly interval: KeyInterval;
  readonly reserve: QueueReserve;
  /** An upper estimate: all puts since the last projection, plus those in flight at that time, each counted as a new key. */
  readonly estimate: { keys: number; bytes: number };
  exceededWrites: number;
  readonly warnings: Throttle;
}

interface Excess {
  readonly quota: Quota;
  readonly resource: (typeof RESOURCES)[number];
}

export class PrefixQuotas {
  readonly isEnforced: boolean;
  readonly #options: PrefixQuotasOptions;
  readonly #usage: PrefixUsage;
  readonly #quotas: ReadonlyMap<CountedPrefix, Quota>;
  /** The effects of txns in flight that were admitted on a prediction. */
  readonly #predicted = new WeakMap<object, Effect[]>();
  /** Made from the writes in flight when they are needed, and kept for at most one turn. */
  readonly #projections = new Map<Quota, Projection>();
  #writtenKeys: KeySet | undefined;
  /** The store's revision when `#projections` or `#writtenKeys` was first filled; 0 while both are empty. */
  #cachedRevision = 0;

  constructor(options: PrefixQuotasOptions) {
    const { settings, kv } = options;
    const usage = kv.prefixUsage;
    assert(usage !== undefined, 'the store counts the prefixes that have quotas');
    this.isEnforced = settings.prefixQuotaMode !== 'warn';
    this.#options = options;
    this.#usage = usage;
    this.#quotas = new Map(
      parsePrefixQuotas(settings.prefixQuota).map((limit) => {
        const used = usage.find(limit.prefix) as CountedPrefix;
        const interval = intervalOf(limit.prefix, prefixRangeEnd(limit.prefix));
        const estimate = { keys: 0, bytes: 0 };
        const reserve = new QueueReserve(limit);
        const warnings = new Throttle(WARNING_INTERVAL_MS);
        return [used, { limit, used, reserve, interval, estimate, exceededWrites: 0, warnings }];
      }),
    );
  }

  states(): PrefixQuotaState[] {
    return Array.from(this.#quotas.values(), ({ limit, used, exceededWrites }) => ({
      prefix: limit.prefix,
      name: limit.name,
      used: { keys: used.keys, bytes: used.bytes },
      limit: { keys: limit.keys, bytes: limit.bytes },
      exceededWrites,
    }));
  }

  /**
   * A write that may not fit waits for a read index, because this member's state may lack a delete that made room, or the write
   * that decides a compare.
   */
  check({ op, hasReadIndex }: Ticket): WriteDecision {
    if (!isKeyWrite(op) || this.#admitIfSafe(op)) return undefined;
    if (this.isEnforced && !hasReadIndex) return 'read-index';
    return this.isEnforced && this.#options.isMidEntry() ? 'wait' : this.#decide(op);
  }

  /** Admits a write that fits whichever branches it takes. The caller proposes an admitted write at once. */
  #admitIfSafe(op: KeyWrite): boolean {
    const tight = this.#addToEstimates(op);
    if (tight !== undefined && this.#options.isMidEntry()) return false;
    const effects = tight === undefined ? [] : effectsOf(op, unpredictable);
    if (tight !== undefined && this.#excessOf(effects, tight) !== undefined) return false;
    // Discard an earlier prediction: a txn comes here again if it is retried after a permission change.
    if (op.kind === 'txn') this.#predicted.delete(op.request);
    this.#admit(op, effects, tight);
    return true;
  }

  /** Judges a write by the branches that it takes in the current state. @returns undefined if it is admitted */
  #decide(op: KeyWrite): PrefixQuotaError | undefined {
    if (this.#cachedRevision !== this.#options.kv.revision && this.isEnforced) this.#dropCaches();
    const effects = effectsOf(op, (compares) => this.#predict(compares));
    const quotas = new Set(
      effects.flatMap(({ puts }) => puts.flatMap(({ key }) => this.#quotaOf(key) ?? [])),
    );
    const excess = this.#excessOf(effects, quotas);
    if (excess !== undefined) {
      const error = this.#report(excess);
      if (this.isEnforced) return error;
    }
    if (op.kind === 'txn') this.#predicted.set(op.request, effects);
    this.#admit(op, effects, quotas);
    return undefined;
  }

  #quotaOf(key: Uint8Array): Quota | undefined {
    const counted = this.#usage.find(key);
    return counted && this.#quotas.get(counted);
  }

  /** @returns the quotas for which the estimate does not show that the write fits, or whose projection must be updated */
  #addToEstimates(op: KeyWrite): Set<Quota> | undefined {
    let tight: Set<Quota> | undefined;
    visitWrites(
      op,
      ({ key, value }) => {
        const quota = this.#quotaOf(key);
        if (quota === undefined) return;
        const { estimate, used, limit } = quota;
        estimate.keys++;
        estimate.bytes += key.length + value.length;
        const fits = used.keys + estimate.keys <= limit.keys && used.bytes + estimate.bytes <= limit.bytes;
        if (fits && !this.#projections.has(quota)) return;
        tight ??= new Set();
        tight.add(quota);
      },
      ignore,
    );
    return tight;
  }

  #admit(op: KeyWrite, effects: readonly Effect[], projected: Iterable<Quota> = []): void {
    for (const quota of projected) {
      this.#projectionOf(quota).add(effects);
      // Making the projection reset the estimate to the writes before this one.
      this.#estimate(quota, effects);
    }
    if (this.#writtenKeys !== undefined) addWrittenKeys(this.#writtenKeys, op);
  }

  #estimate({ estimate, used }: Quota, effects: readonly Effect[]): void {
    for (const { key, value } of effects.flatMap(({ puts }) => puts)) {
      if (this.#usage.find(key) !== used) continue;
      estimate.keys++;
      estimate.bytes += key.length + value.length;
    }
  }

  #excessOf(effects: readonly Effect[], quotas: Iterable<Quota>): Excess | undefined {
    for (const quota of quotas) {
      const projection = this.#projectionOf(quota);
      for (const effect of effects) {
        const growth = projection.growthOf(effect);
        const resource = RESOURCES.find((name) => {
          const total = projection.total[name] + growth[name];
          return (
            growth[name] > 0 &&
            total > quota.limit[name] &&
            total > quota.reserve.limitFor(effect, name, quota.used[name])
          );
        });
        if (resource !== undefined) return { quota, resource };
      }
    }
    return undefined;
  }

  #projectionOf(quota: Quota): Projection {
    const cached = this.#projections.get(quota);
    if (cached !== undefined) return cached;
    const projection = new Projection(this.#usage, quota.used, quota.interval, quota.limit);
    quota.estimate.keys = 0;
    quota.estimate.bytes = 0;
    for (const op of this.#options.proposals.unappliedOps()) {
      if (!isKeyWrite(op)) continue;
      const effects = this.#predicted.get(op.request) ?? effectsOf(op, unpredictable);
      projection.add(effects);
      this.#estimate(quota, effects);
    }
    this.#cacheForTurn();
    this.#projections.set(quota, projection);
    return projection;
  }

  /** A compare of a key that a write in flight may change could go either way. */
  #predict(compares: readonly Compare[]): boolean | undefined {
    const { kv, proposals } = this.#options;
    if (this.#writtenKeys === undefined) {
      this.#cacheForTurn();
      this.#writtenKeys = new KeySet();
      for (const op of proposals.unappliedOps()) if (isKeyWrite(op)) addWrittenKeys(this.#writtenKeys, op);
    }
    const written = this.#writtenKeys;
    const settled = compares.filter(
      (compare) =>
        !written.overlaps(intervalOf(compare.key, compare.rangeEnd)) &&
        compareWork(compare, kv, MAX_PREDICTED_KEYS) <= MAX_PREDICTED_KEYS,
    );
    if (!comparesHold(kv, settled)) return false;
    return settled.length === compares.length ? true : undefined;
  }

  #cacheForTurn(): void {
    if (this.#cachedRevision !== 0) return;
    this.#cachedRevision = this.#options.kv.revision;
    this.#options.clock.defer(() => this.#dropCaches());
  }

  #dropCaches(): void {
    this.#cachedRevision = 0;
    this.#projections.clear();
    this.#writtenKeys = undefined;
  }

  #report({ quota, resource }: Excess): PrefixQuotaError {
    const { clock, logger } = this.#options;
    const limit = describeLimit(quota.limit, resource);
    quota.exceededWrites++;
    if (quota.warnings.allows(clock.nowMs())) {
      const outcome = this.isEnforced ? 'refusing writes that grow it' : 'accepting writes in warn mode';
      logger.warn(`prefix quota exceeded; ${outcome}`, {
        prefix: quota.limit.name,
        limit,
        'used-keys': quota.used.keys,
        'used-bytes': quota.used.bytes,
        'exceeded-writes': quota.exceededWrites,
      });
    }
    return new PrefixQuotaError(quota.limit.name, limit);
  }
}

function addWrittenKeys(written: KeySet, op: KeyWrite): void {
  visitWrites(
    op,
    ({ key }) => written.add(intervalOf(key)),
    ({ key, rangeEnd }) => written.add(intervalOf(key, rangeEnd)),
  );
}

function ignore(): void {}
