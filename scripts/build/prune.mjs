// Removes compiled files whose sources are gone: the compiler leaves them, and tests and workers are found by their names.
import { existsSync, readdirSync, rmSync } from 'node:fs';
import { join, relative } from 'node:path';
import { filesUnder, root } from '../setup.mjs';

const projects = [
  ...readdirSync(join(root, 'packages')).map((name) => join('packages', name)),
  'bench',
  'test',
];
for (const project of projects) {
  const dist = join(root, project, 'dist');
  for (const file of filesUnder(dist)) {
    const match = /^(.*?)(\.d\.ts|\.js)(\.map)?$/.exec(relative(dist, file));
    if (match !== null && !existsSync(join(root, project, 'src', `${match[1]}.ts`))) rmSync(file);
  }
}
