import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { test } from 'node:test';
import zlib from 'node:zlib';
import { crc32 } from './crc32.ts';

test("the checksum is zlib's, as in earlier releases, before and after the addon loads", () => {
  const pieces = [4096, 0, 2 ** 21, 0, 4096].map((bytes) => randomBytes(bytes));
  const sum = pieces.reduce((before, piece) => crc32(piece, before), 0);
  assert.equal(sum, zlib.crc32(Buffer.concat(pieces)));
});
