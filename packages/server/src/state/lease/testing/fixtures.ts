// A lessor for tests, without a log. Its proposals are recorded, and applied when the test says so.

import { keyFromLatin1 } from '@quorate/base';
import { TestClock } from '../../../member/testing/test-clock.ts';
import type { Lease, RenewSink } from '../lease.ts';
import { type CheckpointRule, type LeaseBucket, type LeaseCheckpointRecord, Lessor } from '../lessor.ts';

/** Records of leases in memory. */
class MapBucket implements LeaseBucket {
  readonly records = new Map<string, Uint8Array>();
  put(key: Uint8Array, value: Uint8Array): void {
    this.records.set(Buffer.from(key).toString('latin1'), value);
  }
  delete(key: Uint8Array): void {
    this.records.delete(Buffer.from(key).toString('latin1'));
  }
  *entries(): Iterable<readonly [Uint8Array, Uint8Array]> {
    for (const [key, value] of [...this.records].sort()) yield [Buffer.from(key, 'latin1'), value];
  }
}

/** A lessor whose effects are kept for the test to look at. */
export function setUp(
  options: { checkpoints?: CheckpointRule | (() => CheckpointRule); bucket?: MapBucket } = {},
) {
  const clock = new TestClock();
  const rule = options.checkpoints ?? 'left';
  const bucket = options.bucket ?? new MapBucket();
  const expired: bigint[][] = [];
  const checkpoints: (readonly LeaseCheckpointRecord[])[] = [];
  const lessor = new Lessor({
    clock,
    bucket,
    minTtlSeconds: 2,
    effects: {
      expired: (ids) => expired.push([...ids]),
      checkpoint: (records) => checkpoints.push(records),
    },
    checkpoints: () => (typeof rule === 'function' ? rule() : rule),
  });
  /** Applies the checkpoint proposal with index `at`. */
  const applyCheckpoint = (at: number): void => {
    const records = checkpoints[at] ?? [];
    for (const { id, remainingTtlSeconds } of records) lessor.checkpoint(id, remainingTtlSeconds, true);
    lessor.checkpointEnded(records, true);
  };
  const keys: string[] = [];
  lessor.setKeySource((slot) => keys[slot] as string);
  const slotOf = (key: string): number => (keys.includes(key) ? keys.indexOf(key) : keys.push(key) - 1);
  const attach = (id: bigint, key: string): void => lessor.attach(id, keyFromLatin1(key), slotOf(key));
  const detach = (id: bigint, key: string): void => lessor.detach(id, keyFromLatin1(key), slotOf(key));
  return { clock, bucket, lessor, expired, checkpoints, applyCheckpoint, attach, detach };
}

export function listed(lessor: Lessor): Lease[] {
  return [...lessor.idsByExpiry()].flat().map((id) => lessor.get(id) as Lease);
}

/** Records the outcome of a renewal. */
class Outcome implements RenewSink {
  text = 'waiting';
  renewed(ttl: number): void {
    this.text = `renewed ${ttl}`;
  }
  notFound(): void {
    this.text = 'notFound';
  }
  notPrimary(): void {
    this.text = 'notPrimary';
  }
  overloaded(): void {
    this.text = 'overloaded';
  }
}

export function renew(lessor: Lessor, id: bigint): Outcome {
  const outcome = new Outcome();
  lessor.renew(id, outcome);
  return outcome;
}
