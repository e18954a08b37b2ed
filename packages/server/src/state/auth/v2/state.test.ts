import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Records } from './state.ts';

test('small records stay cached, and large ones do not pile up', () => {
  const large = 'x'.repeat(2 ** 20);
  const tree = {
    index: 1,
    childNames: () => [],
    valueAt: (path: string) => (path.includes('large') ? large : 'small'),
  };
  const records = new Records(tree, '/roles', (text) => ({ text }));
  const first = records.find('first');
  for (let at = 0; at < 100; at++) records.find(`small${at}`);
  assert.equal(records.find('first'), first);
  const oldest = records.find('large');
  for (let at = 0; at < 10; at++) records.find(`large${at}`);
  assert.notEqual(records.find('large'), oldest);
});
