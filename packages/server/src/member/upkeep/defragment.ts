// `compact --physical` waits for one member only, so a defragmentation often reaches another one that is still compacting.

import { sleep } from '@quorate/base';
import type { MemberContext } from '../member-parts.ts';

/** A compaction that removes nothing for this long may be waiting for disk space itself. */
const STALLED_AFTER_MS = 3000;
/** Well within the default timeout of `etcdctl defrag`. */
const FIRST_WAIT_MS = 2000;
const POLL_MS = 100;

type Parts = Pick<MemberContext, 'backend' | 'kv' | 'clock' | 'lifecycle' | 'logger'>;

async function compactionEnds(
  { kv, clock, lifecycle }: Parts,
  limitMs = Number.POSITIVE_INFINITY,
): Promise<boolean> {
  const untilMs = clock.nowMs() + limitMs;
  let stalledMs = 0;
  while (kv.compacting && lifecycle.isRunning && stalledMs < STALLED_AFTER_MS && clock.nowMs() < untilMs) {
    const removed = kv.counters.compactedRevisions;
    await sleep(clock, POLL_MS);
    stalledMs = kv.counters.compactedRevisions === removed ? stalledMs + POLL_MS : 0;
  }
  return !kv.compacting;
}

/** If it fails during a compaction, it is repeated afterwards, when the copy needs less space. */
export async function defragment(parts: Parts): Promise<void> {
  const wasCompacting = parts.kv.compacting && !(await compactionEnds(parts, FIRST_WAIT_MS));
  if (wasCompacting)
    parts.logger.warn(
      'defragmenting during a compaction; the values that it has yet to remove stay in the file until the next defragmentation',
    );
  try {
    await parts.backend.defragment();
  } catch (error) {
    if (!wasCompacting || !(await compactionEnds(parts)) || !parts.lifecycle.isRunning) throw error;
    await parts.backend.defragment();
  }
}
