import assert from 'node:assert/strict';
import { test } from 'node:test';

test("a job keeps its caller's ID under a mocked clock that starts at 0", async (t) => {
  // Other tests of this process may have made IDs already.
  const fresh = new URL('./job-id.js?fresh', import.meta.url).href;
  const { nextId, publicId }: typeof import('./job-id.ts') = await import(fresh);
  t.mock.method(Date, 'now', () => 0);
  assert.equal(publicId(nextId(0, 'a')), 'a');
});
