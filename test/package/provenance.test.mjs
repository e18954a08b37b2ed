// The SBOM and the source maps in release/ describe the files that the amd64 archive really has.
import assert from 'node:assert/strict';
import { readFileSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { digest } from '../../scripts/release/tools.mjs';
import { root } from '../../scripts/setup.mjs';
import { documented, nameOf, newFolder, release, run, version } from './release-tools.mjs';

const folder = newFolder();
await run('tar', ['-xzf', join(release, `${nameOf('amd64')}.tar.gz`), '-C', folder, '--strip-components=1']);

test('the SBOM says that Node.js and LMDB are patched, with the original and the shipped hashes', async () => {
  const { components } = JSON.parse(readFileSync(join(release, `quorate-v${version}.cdx.json`), 'utf8'));
  const patched = components.filter(
    ({ name, pedigree }) => name.includes('x64') && /patched/.test(pedigree?.notes),
  );
  assert.deepEqual(
    patched.map(({ name }) => name),
    ['@lmdb/lmdb-linux-x64', 'node-linux-x64'],
  );
  assert.deepEqual(
    patched.map((one) => one.components.length),
    [1, 4],
  );
  await run(
    'tar',
    ['-xf', join(root, `.cache/node-linux-x64-${patched[1].version}.tgz`), 'package/bin/node'],
    { cwd: folder },
  );
  for (const { name, hashes, pedigree } of patched.flatMap((one) => one.components)) {
    const original = name.endsWith('.node')
      ? join(root, name.slice('lib/'.length))
      : join(folder, 'package/bin/node');
    assert.equal(hashes[0].content, digest('sha256', join(folder, name), 'hex'));
    assert.equal(pedigree.ancestors[0].hashes[0].content, digest('sha256', original, 'hex'));
  }
});

test('the documented commands lead from a position in a script to its line of TypeScript', async () => {
  const [text, maps] = ['cannot lock the data directory', `quorate-v${version}-source-maps.tgz`];
  const script = readFileSync(join(folder, 'lib/dist/commands/etcd.script.js'), 'utf8');
  // The bundler may continue a string on the next line.
  const before = script.slice(0, script.search([...text].join('(\\\\\n)?'))).split('\n');
  const commands = documented('findOrigin').replace('200, 80', `${before.length}, ${before.at(-1).length}`);
  symlinkSync(join(release, maps), join(folder, maps));
  const printed = await run('sh', ['-ec', commands], { cwd: folder });
  const [, source, line] = /fileName: '(.*\.ts)',\s+lineNumber: (\d+)/.exec(printed) ?? assert.fail(printed);
  assert.match(readFileSync(join(root, source), 'utf8').split('\n')[line - 1], new RegExp(text));
});
