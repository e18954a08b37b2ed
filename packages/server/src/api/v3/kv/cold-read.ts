// A read that is small enough for one step, but whose records must come from the disk first.

import { coverageMark, type EtcdError } from '@quorate/base';
import type { Prefetcher, ReadSpan } from '@quorate/storage';
import type { UnaryCall } from '@quorate/wire';
import type { Caller } from '../../dispatch/caller.ts';
import { failWith } from '../../dispatch/status.ts';
import type { V3Context } from '../context.ts';
import { refusalOf } from '../mvcc-errors.ts';

interface ColdReadPlan {
  readonly spans: Iterable<ReadSpan>;
  /** The response is of a newer revision, by which the caller may have lost its permission. */
  denial(): EtcdError | undefined;
  respond(): void;
}

/** @returns null if the read should be repeated through `runColdRead`. Without a prefetcher, it waits for the disk. */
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
