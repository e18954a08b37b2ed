import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { crc32c } from './crc32c.ts';

function bitwise(bytes: Uint8Array): number {
  let crc = 0xffffffff;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit++) crc = crc & 1 ? (crc >>> 1) ^ 0x82f63b78 : crc >>> 1;
  }
  return (crc ^ 0xffffffff) >>> 0;
}

test('the check value of RFC 3720 B.4', () => {
  assert.equal(crc32c(new Uint8Array(32)), 0x8a9136aa);
  assert.equal(crc32c(Buffer.from('123456789')), 0xe3069283);
});

test('equals the bitwise definition, whole and in two parts', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 100 }), fc.nat(100), (bytes, cut) => {
      const at = Math.min(cut, bytes.length);
      assert.equal(crc32c(bytes), bitwise(bytes));
      assert.equal(crc32c(bytes, crc32c(bytes, 0, 0, at), at), bitwise(bytes));
    }),
  );
});

test('a long input, which goes to the addon, has the CRC of its short pieces', () => {
  const bytes = randomBytes(3_000_010).subarray(3);
  let pieces = 0xfedcba98;
  for (let at = 5; at < 3_000_005; at += 100) pieces = crc32c(bytes, pieces, at, at + 100);
  assert.equal(crc32c(bytes, 0xfedcba98, 5, 3_000_005), pieces);
});
