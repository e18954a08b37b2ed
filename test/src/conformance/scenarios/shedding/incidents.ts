// The faults that make a member sick.
import assert from 'node:assert/strict';
import type { FaultyCluster } from '../../../faults/faulty-cluster.ts';
import type { TestMember } from '../../../harness/cluster.ts';
import { SyncTracer } from '../../../robustness/sync-trouble.ts';
import { retry, whenOk } from '../scenario.ts';

const HUNG_SYNC_MS = 600_000;

/** Resolves once the member reports its sickness, with the function that ends the fault and waits for the recovery. */
export type Incident = (faulty: FaultyCluster, member: TestMember) => Promise<() => Promise<unknown>>;

function untilSick({ clientURL }: TestMember, reason: string): Promise<void> {
  const sample = `quorate_member_sick{reason="${reason}"} 1`;
  return retry(async () => assert.ok((await whenOk(`${clientURL}/metrics`)).includes(sample), sample));
}

export const partition: Incident = async (faulty, member) => {
  await faulty.partition(member);
  await untilSick(member, 'no-leader');
  return () => {
    faulty.heal();
    return whenOk(`${member.clientURL}/readyz`);
  };
};

/** A disk only counts as hung while there are writes. */
export const hangDisk: Incident = async (_faulty, member) => {
  const tracer = SyncTracer.slow(member.pid, HUNG_SYNC_MS);
  await untilSick(member, 'disk-stalled');
  return async () => {
    await tracer.stop();
    return whenOk(`${member.clientURL}/readyz`);
  };
};
