import assert from 'node:assert/strict';
import fs from 'node:fs';
import { test } from 'node:test';
import { unmocked } from './unmocked.ts';

test('a later mock is never called, and an earlier one only until it is restored', (t) => {
  const bind = () => unmocked('node:fs', 'existsSync') as typeof fs.existsSync;
  const before = bind();
  const { mock } = t.mock.method(fs, 'existsSync', () => false);
  const during = bind();
  const whileMocked = [before('.'), during('.')];
  mock.restore();
  assert.deepEqual([...whileMocked, during('.'), mock.callCount()], [true, false, true, 1]);
});
