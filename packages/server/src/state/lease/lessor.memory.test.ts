import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { LEASE_BYTES } from './limits.ts';
import { setUp } from './testing/fixtures.ts';

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

function usage(): NodeJS.MemoryUsage {
  // The second collection waits until the buffers of the first are freed.
  collect();
  collect();
  return process.memoryUsage();
}

test('a checkpointed lease with an owner takes a leader at most 64 bytes, almost none of them on the heap', () => {
  const { lessor, bucket } = setUp();
  bucket.put = () => {};
  lessor.promote(0);
  const grant = (count: number): NodeJS.MemoryUsage => {
    for (let left = count; left > 0; left--) {
      const lease = lessor.grant(BigInt(lessor.size + 1) << 20n, 9_000_000_000);
      lease.owner = `client ${left % 10}`;
      // As for any checkpoint that this leader has proposed. It would take another one back.
      lease.shortening = true;
      lessor.checkpoint(lease.id, 86_400 + left, false);
    }
    return usage();
  };
  const count = 2 ** 18;
  const [before, after] = [grant(2 ** 15), grant(count)];
  const heapBytes = (after.heapUsed - before.heapUsed) / count;
  const otherBytes = (after.arrayBuffers - before.arrayBuffers) / count;
  assert.ok(heapBytes < 5 && heapBytes + otherBytes <= LEASE_BYTES, `${heapBytes} + ${otherBytes} bytes`);
});
