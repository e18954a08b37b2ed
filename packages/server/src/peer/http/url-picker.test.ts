import assert from 'node:assert/strict';
import { test } from 'node:test';
import { UrlPicker } from './url-picker.ts';

test('every URL gets its turn, however many requests report the same failure', () => {
  const picker = new UrlPicker(['a', 'b', 'c']);
  for (const url of ['a', 'b', 'c', 'a']) {
    assert.equal(picker.pick(), url);
    picker.failed(url);
    picker.failed(url);
  }
  assert.deepEqual(picker.urls, ['a', 'b', 'c']);
});

test('a late failure does not bring back a replaced URL', () => {
  const picker = new UrlPicker(['a']);
  picker.update([]);
  picker.failed('a');
  assert.equal(picker.pick(), '');
});
