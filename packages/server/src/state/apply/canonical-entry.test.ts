import assert from 'node:assert/strict';
import { test } from 'node:test';
import { canonicalEntry } from './canonical-entry.ts';

test('a copied request loses its explicit empty field, and any other entry stays as it is', () => {
  const header = 'a206020801';
  const deletion = `2a030a016b${header}`;
  assert.deepEqual(
    canonicalEntry(Buffer.from(`2a050a016b1200${header}`, 'hex')),
    Buffer.from(deletion, 'hex'),
  );
  for (const hex of [deletion, header, '', '2a7f']) {
    const data = Buffer.from(hex, 'hex');
    assert.equal(canonicalEntry(data), data);
  }
});
