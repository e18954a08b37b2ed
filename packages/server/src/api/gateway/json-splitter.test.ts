import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { JsonSplitter } from './json-splitter.ts';

test('values are found however the bytes are cut', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.dictionary(fc.string(), fc.json())),
      fc.integer({ min: 1, max: 20 }),
      (objects, size) => {
        const bytes = Buffer.from(objects.map((object) => JSON.stringify(object)).join('\n'));
        const splitter = new JsonSplitter(1 << 20);
        const found: unknown[] = [];
        for (let at = 0; at < bytes.length; at += size) {
          for (const text of splitter.push(bytes.subarray(at, at + size))) found.push(JSON.parse(text));
        }
        assert.deepEqual(
          found,
          objects.map((object) => JSON.parse(JSON.stringify(object))),
        );
        assert.equal(splitter.rest, '');
      },
    ),
  );
});

test('a value that never ends is refused', () => {
  const splitter = new JsonSplitter(100);
  assert.throws(() => splitter.push(Buffer.from(`{"a":"${'x'.repeat(200)}`)), RangeError);
});

test('bytes that come one by one cost no more the more there are before them', () => {
  const splitter = new JsonSplitter(1 << 20);
  splitter.push(Buffer.from(`{"a":"${'x'.repeat(1 << 19)}`));
  const byte = Buffer.from('x');
  const { allocUnsafe } = Buffer;
  let allocated = 0;
  Buffer.allocUnsafe = (size) => {
    allocated += size;
    return allocUnsafe(size);
  };
  try {
    for (let count = 0; count < 10_000; count++) splitter.push(byte);
  } finally {
    Buffer.allocUnsafe = allocUnsafe;
  }
  assert.ok(allocated < 4 << 20, `${allocated} bytes`);
});
