// Extra room beyond a quota for the consumers of a work queue, which must add keys before they can delete a job. Their writes are
// recognized by the key layout in the client's `recipes/queue/layout.ts`.
import { latin1Key } from '@quorate/base';
import type { Amount } from '../../contracts/prefix-quota.ts';
import type { Effect } from './effects.ts';

/** Lets the consumers of a very small quota work too. */
const MIN_SHARE: Amount = { keys: 1000, bytes: 1024 * 1024 };
/**
 * The reserve is counted in multiples of the quota ("shares"). Claims get two, because a claim adds two keys to a
 * job's one. Failed jobs get only one, so that their error texts cannot take the room for claims.
 */
const CLAIM_SHARES = 2;

export class QueueReserve {
  readonly #limit: Amount;
  /** The least usage at which the reserve was needed. It is above the limit if a quota was set on an existing backlog. */
  readonly #lowest = { keys: Infinity, bytes: Infinity };

  constructor(limit: Amount) {
    this.#limit = limit;
  }

  /** The usage up to which the effect is admitted. */
  limitFor(effect: Effect, resource: keyof Amount, used: number): number {
    const shares = sharesOf(effect);
    if (shares === 0) return this.#limit[resource];
    this.#lowest[resource] = Math.min(this.#lowest[resource], used);
    const base = Math.max(this.#limit[resource], this.#lowest[resource]);
    return base + shares * Math.max(base, MIN_SHARE[resource]);
  }
}

/** 0 unless the effect claims a job, sets a failed job aside, or joins the idle consumers. */
function sharesOf({ puts, deletes }: Effect): number {
  const last = puts.at(-1);
  if (last === undefined) return 0;
  const [, queue, folder, id] =
    /^(.*)\/(deliveries|dead|delayed\/\d{15}|idle)\/([^/]+)$/s.exec(latin1Key(last.key)) ?? [];
  const isIn = (name: string, write: { readonly key: Uint8Array } | undefined): boolean =>
    write !== undefined && latin1Key(write.key) === `${queue}/${name}/${id}`;
  if (folder === 'deliveries') {
    const claim = puts.at(-2);
    const isClaim =
      isIn('claims', claim) && claim?.lease !== 0n && claim?.value.length === 0 && last.value.length === 0;
    const movesDueJob = puts.length === 3 && deletes.length === 1 && isIn('jobs', puts[0]);
    return isClaim && (puts.length === 2 || movesDueJob) ? CLAIM_SHARES : 0;
  }
  if (folder === undefined || puts.length > 1) return 0;
  if (folder !== 'idle') return isIn('jobs', deletes[0]) ? 1 : 0;
  const isPlace =
    id === BigInt.asUintN(64, last.lease).toString(16) && /^permits=\d$/.test(latin1Key(last.value));
  return isPlace ? CLAIM_SHARES : 0;
}
