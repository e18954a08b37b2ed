/** Reads which jobs of a queue can be claimed, at one revision. */
import type { KeyValue } from '@quorate/proto';
import { revisionOf } from '../../keyspace/scope.ts';
import { oldestOf } from '../lock-queue.ts';
import { isJobId, parseKey, type QueueScope } from './layout.ts';

export interface Candidate {
  readonly id: string;
  readonly key: Uint8Array;
  /** 0 unless the job is in `delayed/`. */
  readonly dueMs: number;
  readonly createRevision: number;
  /** The revision at which it was unclaimed. */
  readonly listedAt: number;
}

export interface Survey {
  readonly revision: number;
  /** In the order of delivery. */
  readonly candidates: readonly Candidate[];
  /** When the next delayed job is due; Infinity if there is none. */
  readonly nextDueMs: number;
  /** The key of the client that has been idle longest. */
  readonly firstIdle: Uint8Array | undefined;
  readonly claimCount: number;
}

/** Claimed jobs stay in `jobs/`, so the listing must be longer than their number, which `claimCount` estimates. */
export async function survey(
  scope: QueueScope,
  wanted: number,
  claimCount: number,
  signal: AbortSignal,
): Promise<Survey> {
  const limit = claimCount + wanted;
  const ranges = [
    { ...scope.range('claims/'), keysOnly: true },
    { ...scope.range('jobs/'), keysOnly: true, limit },
    { ...scope.range('delayed/'), keysOnly: true, limit },
    oldestOf(scope.key('idle/')),
  ];
  const response = await scope.client.kv.txn(
    { success: ranges.map((requestRange) => ({ requestRange })) },
    { signal },
  );
  const [claims = [], jobs = [], delayed = [], idle = []] = response.responses.map(
    ({ responseRange }) => responseRange?.kvs,
  );
  if (claims.length > limit - wanted / 2) return survey(scope, wanted, claims.length, signal);

  const listedAt = revisionOf(response);
  const claimed = new Set(claims.map(({ key }) => parseKey(scope, key).id));
  const unclaimed = (kvs: readonly KeyValue[]): Candidate[] =>
    kvs
      .map(({ key, createRevision }) => {
        const { id, dueMs } = parseKey(scope, key);
        return { id, key, dueMs, createRevision, listedAt };
      })
      .filter(({ id }) => isJobId(id) && !claimed.has(id));
  const nowMs = Date.now();
  const waiting = unclaimed(delayed);
  return {
    revision: listedAt,
    candidates: merge(
      unclaimed(jobs),
      waiting.filter(({ dueMs }) => dueMs <= nowMs),
    ).slice(0, wanted),
    nextDueMs: waiting.find(({ dueMs }) => dueMs > nowMs)?.dueMs ?? Number.POSITIVE_INFINITY,
    firstIdle: idle[0]?.key,
    claimCount: claims.length,
  };
}

/** A job that is due comes after those that were ready when it was delayed, so that neither kind starves the other. */
function merge(ready: readonly Candidate[], due: Candidate[]): Candidate[] {
  const merged: Candidate[] = [];
  for (const job of ready) {
    while (due[0] !== undefined && due[0].createRevision < job.createRevision)
      merged.push(...due.splice(0, 1));
    merged.push(job);
  }
  return [...merged, ...due];
}
