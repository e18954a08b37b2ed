// Compares the v2 tree with its copy, and decides which differences the migration may remove.
import { StringSet } from '@quorate/base';
import type { KeyValue } from '@quorate/proto';
import type { Change, Destination } from './destination.ts';
import { isListedUnder, type Source, type SourceKey } from './source.ts';

export interface PlanOptions {
  readonly roots: readonly string[];
  readonly overwrite: boolean;
  readonly prune: boolean;
}

export interface Plan {
  readonly changes: Change[];
  /** The differences that the migration will not resolve. */
  readonly problems: { readonly path: string; readonly reason: string }[];
  equal: number;
}

/**
 * How far the expiry of a copy may differ from that of its v2 key. TTLs are whole seconds, leases have a minimum TTL, and the two
 * sides are read at different times.
 */
const EXPIRY_TOLERANCE_MS = 5_000;

export async function planMigration(
  source: Source,
  destination: Destination,
  options: PlanOptions,
): Promise<Plan> {
  const plan: Plan = { changes: [], problems: [], equal: 0 };
  const journal = await destination.readJournal();
  const deadlines = new Map<bigint, number>();
  const isEqual = async ({ value, expiry }: SourceKey, kv: KeyValue): Promise<boolean> => {
    if (!value.equals(kv.value) || (expiry === undefined) !== (kv.lease === 0n)) return false;
    if (expiry === undefined) return true;
    const deadlineMs = deadlines.get(kv.lease) ?? (await destination.leaseDeadlineMs(kv.lease));
    deadlines.set(kv.lease, deadlineMs);
    return Math.abs(deadlineMs - expiry.deadlineMs) <= EXPIRY_TOLERANCE_MS;
  };
  const change = (path: string, modRevision: number): void => {
    if (destination.tooLarge.has(path))
      plan.problems.push({ path, reason: "too large; raise the members' --max-request-bytes" });
    else plan.changes.push({ path, source: source.keys.get(path), modRevision });
  };
  const compare = async (path: string, kv: KeyValue): Promise<void> => {
    const wanted = source.keys.get(path);
    const isCopy = journal.has(kv.modRevision);
    if (wanted === undefined) {
      if (!isCopy) return;
      // Delete an earlier run's copy only with --prune. It may be the only one left, if the v2 tree was cleared after the switch
      // to v3.
      if (options.prune || destination.written.has(kv.modRevision)) change(path, kv.modRevision);
      else plan.problems.push({ path, reason: 'no longer exists in v2; --prune deletes its copy' });
    } else if (await isEqual(wanted, kv)) plan.equal++;
    else if (isCopy || options.overwrite) change(path, kv.modRevision);
    else
      plan.problems.push({ path, reason: 'exists in v3 with another value or TTL; --overwrite replaces it' });
  };

  const seen = new StringSet();
  for (const root of options.roots) {
    for await (const [path, kv] of destination.read(root)) {
      if (!isListedUnder(root, path) || seen.has(path)) continue;
      seen.add(path);
      await compare(path, kv);
    }
  }
  for (const path of source.keys.keys()) if (!seen.has(path)) change(path, 0);
  return plan;
}
