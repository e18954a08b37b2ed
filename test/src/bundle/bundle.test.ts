// The bundle in dist/, which the package ships and bin/ runs.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { QUORATE_VERSION } from '@quorate/base';
import { projectRoot, startMember, temporaryDirectory } from '../harness/process.ts';

test('the bundle reads non-ASCII flag values', async (t) => {
  const directory = temporaryDirectory();
  const member = await startMember({
    dataDir: directory.path,
    args: ['--warning-apply-duration=500µs'],
  });
  t.after(() => member.dispose().then(directory.dispose));
  assert.ok(await member.isHealthy());
});

test("the package declares its version and exactly the workspaces' libraries", () => {
  const manifest = (...path: string[]) =>
    JSON.parse(readFileSync(join(projectRoot, ...path, 'package.json'), 'utf8'));
  const libraries = readdirSync(join(projectRoot, 'packages'))
    .flatMap((name) => Object.entries(manifest('packages', name).dependencies ?? {}))
    // `leven` is compiled in. Only the client that is packed alone installs it.
    .filter(([name]) => !name.startsWith('@quorate/') && name !== 'leven');
  assert.deepEqual(manifest().dependencies, Object.fromEntries(libraries));
  assert.equal(manifest().version, QUORATE_VERSION);
});

test('the sources in the bundle take one byte a character', () => {
  const dist = join(projectRoot, 'dist');
  const isWide = (name: string): boolean => /[\u0100-\uffff]/.test(readFileSync(join(dist, name), 'utf8'));
  const sources = ['', 'commands']
    .flatMap((folder) => readdirSync(join(dist, folder)).map((name) => join(folder, name)))
    .filter((name) => name.endsWith('.js'));
  assert.deepEqual(sources.filter(isWide), []);
});

test("the etcd command does not load Node.js's WebSocket client", () => {
  const report = `process.on('exit', () => console.error(process.moduleLoadList.join()))`;
  const args = ['--import', `data:text/javascript,${report}`, join(projectRoot, 'bin', 'etcd'), '--help'];
  const { stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
  assert.match(stderr, /_http_server/);
  assert.doesNotMatch(stderr, /undici/);
});

test('the commands also run as files in dist/', () => {
  for (const [name, word] of Object.entries({ etcd: '--version', etcdctl: 'version', etcdutl: 'version' })) {
    const { status, stdout } = spawnSync(process.execPath, [join(projectRoot, 'dist', `${name}.js`), word]);
    assert.match(String(stdout), new RegExp(`^${name} version: 3`, 'i'));
    assert.equal(status, 0);
  }
});
