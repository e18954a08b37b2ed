// A design page names source files and folders by the end of their paths. Each must exist.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { projectRoot } from '../harness/process.ts';

const SOURCE_PATH = /(?<=`)[\w./-]*\w(\.(tsx?|[cm]js|go|py|sh|proto)|\/)(?=`)/g;

function pathsIn(folder: string): string[] {
  const below = readdirSync(join(projectRoot, folder), { withFileTypes: true }).flatMap((entry) => {
    if (['node_modules', 'dist'].includes(entry.name)) return [`${folder}${entry.name}/`];
    return entry.isDirectory() ? pathsIn(`${folder}${entry.name}/`) : [folder + entry.name];
  });
  return [folder, ...below];
}

test('every source path that a design page names exists', () => {
  const paths = ['.ci', 'bench', 'bin', 'deploy', 'docs', 'examples', 'packages', 'scripts', 'test'].flatMap(
    (name) => pathsIn(`/${name}/`),
  );
  const pages = ['/ARCHITECTURE.md', ...paths.filter((path) => path.endsWith('/DESIGN.md'))];
  const named = pages.flatMap((page) =>
    (readFileSync(join(projectRoot, page), 'utf8').match(SOURCE_PATH) ?? []).map((name) => ({ page, name })),
  );
  assert.ok(named.length > 100);
  const exists = (page: string, name: string) => {
    const end = name.startsWith('../') ? join(page, '..', name) : `/${name}`;
    return paths.some((path) => path.endsWith(end) || path.replace('/src/', '/').endsWith(end));
  };
  assert.deepEqual(
    named.filter(({ page, name }) => !exists(page, name)).map(({ page, name }) => `${page}: ${name}`),
    [],
  );
});
