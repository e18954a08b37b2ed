import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { escapeBytes, fromHex, fromText, toEditableText, toHex, unescapeBytes } from './bytes.ts';

test('any bytes survive escaping, a URL and hex', async () => {
  const unit = fc.oneof(
    fc.nat(255).map((byte) => String.fromCharCode(byte)),
    fc.constantFrom('\\', 'x41', '\xed\xa0\x80'),
    fc.string({ unit: 'binary' }).map(fromText),
  );
  await fc.assert(
    fc.property(fc.array(unit), (units) => {
      const bytes = units.join('');
      assert.equal(unescapeBytes(decodeURIComponent(encodeURIComponent(escapeBytes(bytes)))), bytes);
      assert.equal(fromHex(toHex(bytes)), bytes);
    }),
  );
  assert.equal(escapeBytes(`${fromText('é \u202e')}\xff`), 'é \\xe2\\x80\\xae\\xff');
  assert.throws(() => fromHex('a b'), /pairs/);
});

test('a value that a text area would alter is not edited as text', () => {
  assert.deepEqual(['a\r', '\0', '\xff', '\xef\xbb\xbfa\n\t'].map(toEditableText), [
    undefined,
    undefined,
    undefined,
    '\ufeffa\n\t',
  ]);
});
