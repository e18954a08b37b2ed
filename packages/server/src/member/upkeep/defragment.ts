// Defragments the store, after waiting for a running compaction. `compact --physical` waits for one member only, so a
// defragmentation often reaches another member that is still compacting.

import { sleep } from '@quorate/base';
import type { MemberContext } from '../member-parts.ts';

/** A compaction that removes nothing for this long may be waiting for disk space itself. */
const STALLED_AFTER_MS = 3000;
/** How long a defragmentation first waits for a running compaction. It is well within the default timeout of `etcdctl defrag`. */
const FIRST_WAIT_MS = 2000;
const POLL_MS = 100;

type Parts = Pick<MemberContext, 'backend' | 'kv' | 'clock' | 'lifecycle' | 'logger' | 'alarms' | 'room'>;

async function compactionEnds(
  { backend, kv, clock, lifecycle }: Parts,
  limitMs = Number.POSITIVE_INFINITY,
): Promise<boolean> {
  const untilMs = clock.nowMs() + limitMs;
  let stalledMs = 0;
  kv.expediteCompaction();
  while (kv.compacting && lifecycle.isRunning && stalledMs < STALLED_AFTER_MS && clock.nowMs() < untilMs) {
    const removed = kv.counters.compactedRevisions;
    await sleep(clock, POLL_MS);
    const isPreparing = kv.preparesCompaction && !backend.isOutOfSpace;
    stalledMs = kv.counters.compactedRevisions === removed && !isPreparing ? stalledMs + POLL_MS : 0;
  }
  return !kv.compacting;
}

export interface Defragmentation {
  /** The revision of the compaction that had finished before the defragmentation, or 0. */
  readonly compactRevision: number;
  /** Whether pages were merged unconditionally. Otherwise they were merged only if that saved much space. */
  readonly mergesPages: boolean;
}

/**
 * Whether the member refuses writes for lack of space. Pages are then always merged, because a few percent of space may decide
 * whether writes resume.
 */
const refusesWrites = ({ alarms, room }: Parts): boolean => alarms.noSpace || room.isFull;

export function mayMergePages(parts: Parts, last: Defragmentation | undefined): boolean {
  const { compactRevision } = parts.kv;
  if (compactRevision <= 0) return false;
  return last?.compactRevision !== compactRevision || (refusesWrites(parts) && !last.mergesPages);
}

async function run(parts: Parts): Promise<Defragmentation> {
  const compactRevision = parts.kv.compacting ? 0 : parts.kv.compactRevision;
  const mergesPages = refusesWrites(parts);
  await parts.backend.defragment({ mergesPages });
  return { compactRevision, mergesPages };
}

/** If it fails during a compaction, it is repeated afterwards, when the copy needs less space. */
export async function defragment(parts: Parts): Promise<Defragmentation> {
  const wasCompacting = parts.kv.compacting && !(await compactionEnds(parts, FIRST_WAIT_MS));
  if (wasCompacting)
    parts.logger.warn(
      'defragmenting during a compaction; the values that it has yet to remove stay in the file until the next defragmentation',
    );
  try {
    return await run(parts);
  } catch (error) {
    if (!wasCompacting || !(await compactionEnds(parts)) || !parts.lifecycle.isRunning) throw error;
    return run(parts);
  }
}
