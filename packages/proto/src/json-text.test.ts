import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JsonText } from './json-text.ts';

test('bytes of every length come out as Node.js encodes them, in order with the other parts', () => {
  const bytes = Buffer.from(Array.from({ length: 400 }, (_, at) => at * 151));
  const text = new JsonText();
  let expected = '';
  for (let length = 0; length <= bytes.length; length++) {
    text.ascii(`${length}:`);
    text.base64(bytes.subarray(0, length));
    expected += `${length}:${bytes.toString('base64', 0, length)}`;
  }
  text.string('é😀');
  assert.equal(text.finish(), `${expected}é😀`);
});
