import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { projectRoot } from '../harness/tools.ts';

const record = readFileSync(join(projectRoot, 'test/api/server.txt'), 'utf8');
const namesIn = (text: string): string[] =>
  [...text.matchAll(/^(?:export )?(?:declare )?(?:interface|class) (\w+)/gm)].map(([, name = '']) => name);

test('no released type leads to the internal type of the same name, or to the parts of a member', () => {
  const folder = join(projectRoot, 'packages/server/src/released');
  const shapes = readdirSync(folder).flatMap((file) => namesIn(readFileSync(join(folder, file), 'utf8')));
  const recorded = namesIn(record);
  assert.ok(shapes.includes('Backend') && recorded.includes('Backend'));
  assert.deepEqual(
    shapes.filter((name) => recorded.indexOf(name) !== recorded.lastIndexOf(name)),
    [],
  );
  assert.deepEqual(
    ['MemberParts', 'Wal', 'Consensus', 'Lessor'].filter((name) => recorded.includes(name)),
    [],
  );
});

test('the record has a line for each flag', () => {
  assert.match(record, /^ +\| FlagSpec<never, "snapshotCount", number>\r?$/m);
});
