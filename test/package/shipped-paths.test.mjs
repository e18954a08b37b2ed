// A path that a release has shipped stays, unless it has a hash in its name, or is in docs/ and no released message or file names it.
// To keep the declarations of a module that moves, add it to scripts/build/bundle/moved-declarations.json.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join, relative } from 'node:path';
import { test } from 'node:test';
import { filesUnder } from '../../scripts/setup.mjs';
import { COMMANDS, nameOf, release, run, version } from './release-tools.mjs';

const { needs, released, releasesSince } = await import('../dist/harness/tools.js');

const HASHED = /-[A-Z0-9]{8}[-.][^/]*$/;
/** 0.6 was released without these. No program runs or imports them. */
const GONE_IN_0_6 = ['bin/nohup.js', 'dist/types/wire/resolve-srv.d.ts'];
/** The pages that released messages and deployment files name. */
const NAMED_PAGES = ['AUTH', 'DEPLOYMENT', 'MIGRATION', 'TRIAL', 'reference/SETTINGS'].map(
  (page) => `docs/${page}.md`,
);
const ONLY_IN_ARCHIVE = [
  ...COMMANDS.flatMap((name) => [name, `bin/${name}`]),
  'lib/node',
  'THIRD-PARTY-LICENSES.txt',
];

function packagedPaths(checkout) {
  const { files } = JSON.parse(readFileSync(join(checkout, 'package.json'), 'utf8'));
  const excluded = files.filter((entry) => entry.startsWith('!')).map((entry) => entry.slice(1));
  return [...files, 'package.json', 'README.md', 'LICENSE']
    .flatMap((entry) =>
      /^!?[a-z/]+$/.test(entry)
        ? filesUnder(join(checkout, entry)).map((file) => relative(checkout, file))
        : entry,
    )
    .filter((path) => !path.startsWith('docs/') || NAMED_PAGES.includes(path))
    .filter(
      (path) => !HASHED.test(path) && ![...excluded, ...GONE_IN_0_6].some((one) => path.startsWith(one)),
    );
}

async function missingFrom(tarball, paths) {
  const listing = await run('tar', ['-tzf', join(release, tarball)]);
  const present = new Set(listing.split('\n').map((path) => path.slice(path.indexOf('/') + 1)));
  return paths.filter((path) => !present.has(path));
}

for (const earlier of releasesSince('0.5')) {
  test(`the package and the archive have every path of ${earlier}`, needs(released(earlier)), async () => {
    const packaged = packagedPaths(released(earlier));
    assert.ok(packaged.includes('dist/server.js'));
    assert.deepEqual(await missingFrom(`quorate-${version}.tgz`, packaged), []);
    const archived = packaged
      .filter((path) => !/^dist\/(cjs|types)\//.test(path))
      .map((path) => path.replace(/^(bin\/|dist\/|package\.json)/, 'lib/$1'));
    assert.deepEqual(await missingFrom(`${nameOf('amd64')}.tar.gz`, [...archived, ...ONLY_IN_ARCHIVE]), []);
  });
}
