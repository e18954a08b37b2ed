import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { resolveSrv, searchNames } from './resolve-srv.ts';

test('the search list comes first for a name with fewer dots than ndots', () => {
  assert.deepEqual(searchNames('a.b', 'domain old\nsearch x y # comment\n'), ['a.b', 'a.b.x', 'a.b.y']);
  assert.deepEqual(searchNames('a.b', 'search x\noptions rotate ndots:2\n'), ['a.b.x', 'a.b']);
  assert.deepEqual(searchNames('a.b.', 'search x\n'), ['a.b.']);
});

test('the first name with records wins, and a failure is that of the name itself', async (t) => {
  const directory = testDirectory(t);
  const path = join(directory, 'resolv.conf');
  writeFileSync(path, 'search x y\n');
  const records = [{ name: 'member', port: 1, priority: 0, weight: 0 }];
  const resolver = {
    resolveSrv: async (name: string) => (name === 'a.b.y' ? records : Promise.reject(new Error(name))),
  };
  assert.equal(await resolveSrv('a.b', resolver, path), records);
  await assert.rejects(resolveSrv('a.c', resolver, path), { message: 'a.c' });
});
