import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { ChecksumChain } from './checksum-chain.ts';
import { withChecksum } from './store-format.ts';

test('a chain returns the values, and fails on any flipped bit in a key, value or checksum', async () => {
  const chain = new ChecksumChain();
  const lengths = fc.array(fc.oneof(fc.nat(40), fc.nat(60_000)), { minLength: 1, maxLength: 8 });
  await fc.assert(
    fc.property(lengths, fc.nat(), fc.nat(), (sizes, which, bit) => {
      const values = sizes.map((size, at) => Buffer.alloc(size, `value ${at}`));
      const records = values.map((value, at) => {
        const key = Buffer.of(at, 1, 2);
        return Buffer.concat([key, withChecksum(key, value)]);
      });
      const addAll = (): Uint8Array[] => {
        chain.begin();
        return records.map((record) => chain.add(record.subarray(0, 3), record.subarray(3)));
      };
      const copies = addAll();
      assert.equal(chain.isIntact(), true);
      const damaged = records[which % records.length] as Buffer;
      const at = (bit >> 3) % damaged.length;
      damaged.writeUInt8(damaged.readUInt8(at) ^ (1 << (bit & 7)), at);
      addAll();
      assert.equal(chain.isIntact(), false);
      assert.ok(copies.every((copy, index) => values[index]?.equals(copy)));
    }),
  );
});
