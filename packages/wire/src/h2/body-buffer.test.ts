import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { BodyBuffer } from './body-buffer.ts';

test('content comes out as it went in, whatever the pieces', async () => {
  const step = fc.oneof(
    fc.uint8Array({ minLength: 1, maxLength: 40 }),
    fc.uint8Array({ minLength: 5_000, maxLength: 20_000 }),
    fc.constant('take' as const),
    fc.constant('put back' as const),
  );
  await fc.assert(
    fc.property(fc.array(step, { maxLength: 40 }), (steps) => {
      const content = new BodyBuffer();
      let expected = Buffer.alloc(0);
      for (const what of steps) {
        if (typeof what !== 'string') {
          content.push(Buffer.from(what), 0, what.length);
          expected = Buffer.concat([expected, what]);
        } else {
          const chunk = content.shift();
          if (chunk === undefined) {
            assert.equal(expected.length, 0);
            continue;
          }
          const taken = what === 'take' ? chunk.length : chunk.length >> 1;
          assert.deepEqual(chunk.subarray(0, taken), expected.subarray(0, taken));
          if (taken < chunk.length) content.unshift(chunk.subarray(taken));
          expected = expected.subarray(taken);
        }
        assert.equal(content.bytes, expected.length);
      }
    }),
  );
});

test('single bytes are kept together', () => {
  const content = new BodyBuffer();
  for (let i = 0; i < 100_000; i++) content.push(Buffer.from([i]), 0, 1);
  let chunks = 0;
  while (content.shift() !== undefined) chunks++;
  assert.ok(chunks < 30, `${chunks} buffers`);
});
