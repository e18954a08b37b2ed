import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { MUTATIONS } from './mutations.ts';

const PACKAGES = new URL('../../../', import.meta.url);

test('the target text of every mutation occurs exactly once in the build', () => {
  const stale = MUTATIONS.filter(
    ({ file, find }) => readFileSync(new URL(file, PACKAGES), 'utf8').split(find).length !== 2,
  );
  assert.deepEqual(
    stale.map(({ name }) => name),
    [],
  );
});
