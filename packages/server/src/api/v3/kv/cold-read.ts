// Serves a cold read: one that is small enough for one step, but whose records must first be fetched from disk in the background.

import { coverageMark, type EtcdError } from '@quorate/base';
import type { Prefetcher, ReadSpan } from '@quorate/storage';
import type { UnaryCall } from '@quorate/wire';
import type { Caller } from '../../dispatch/caller.ts';
import { failWith } from '../../dispatch/status.ts';
import type { V3Context } from '../context.ts';
import { refusalOf } from '../mvcc-errors.ts';

interface ColdReadPlan {
  readonly spans: Iterable<ReadSpan>;
  /** Checks the permission again, because the response is read at a newer revision, by which the caller may have lost it. */
  denial(): EtcdError | undefined;
  respond(): void;
}

/**
 * Tries a read without blocking on the disk. Without a prefetcher, the read blocks instead.
 * @returns null if its records are not in memory, and it should be repeated through `runColdRead`
 */
export function attemptRead<T>(prefetcher: Prefetcher | undefined, read: () => T): T | null {
  return prefetcher === undefined ? read() : prefetcher.attempt(read);
}

export function runColdRead(
  { member, slices, internalErrors }: V3Context<'kv'>,
  call: UnaryCall,
  caller: Caller,
  plan: ColdReadPlan,
): void {
  coverageMark('a small read waits for a fetch');
  const steps = member.kv.prefetcher?.steps(plan.spans, slices.onCold);
  slices.run({
    caller,
    step() {
      if (call.cancelled) return false;
      let refusal: EtcdError | undefined;
      try {
        if (steps?.next().done === false) return true;
        refusal = plan.denial();
      } catch (thrown) {
        refusal = refusalOf(thrown);
      }
      if (refusal === undefined) plan.respond();
      else failWith(call, refusal);
      return false;
    },
    threw: (thrown) => failWith(call, internalErrors.ofHandler(call.path, thrown)),
  });
}
