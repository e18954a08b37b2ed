import assert from 'node:assert/strict';
import { test } from 'node:test';
import { User } from '../index.ts';
import { lengths } from './writer.ts';

test('a string keeps its length when the table of lengths grows for it', () => {
  const roles = Array.from({ length: lengths.slots.length + 2 }, (_, at) => `role-${at}`);
  assert.deepEqual(User.decode(User.encode(User.create({ roles }))).roles, roles);
});
