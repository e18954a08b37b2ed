import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outvoted } from './wrong-history.ts';

test('a member that a restored majority outvotes is told to recover above the revisions of that restore', () => {
  assert.match(outvoted([2n, 3n]).message, /"etcdutl recover --bump-revision 2000000000"/);
});
