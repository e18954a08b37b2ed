import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { historyPath } from '@quorate/storage';
import { dataPaths } from './data-dir.ts';
import { SIDE_FILES, type SideFileName, sidePath } from './side-files.ts';

test('the table in the design page lists every side file at its place', () => {
  const page = readFileSync(new URL('../../src/lifecycle/DESIGN.md', import.meta.url), 'utf8');
  const section = page.split(/\n#+ /).find((one) => one.startsWith('Side files')) ?? '';
  const listed = [...section.matchAll(/^\| `([a-z./-]+?)(?:-[A-Z-]+)?`/gm)].map(
    ([, name]) => `/data/${name}`,
  );
  const paths = dataPaths('/data', undefined);
  assert.deepEqual(
    listed,
    (Object.keys(SIDE_FILES) as SideFileName[]).map((name) => sidePath(paths, name)),
  );
  assert.equal(sidePath(paths, 'history'), historyPath(paths.memberDir));
});
