// What keeps the commands quick to start, without timing anything. See scripts/build/bundle/DESIGN.md.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { command, projectRoot, startMember, temporaryDirectory } from '../harness/process.ts';

const PROBE = ['--require', join(projectRoot, 'test', 'package', 'startup-probe.cjs')];
const options = { skip: process.platform === 'win32' && 'it needs Unix signals and symbolic links' };

const node = (...args: string[]) => spawnSync(process.execPath, args, { encoding: 'utf8' });
const scriptsIn = (log: string): string[] => [...new Set(log.match(/(?<=^script: ).*/gm))].sort();

function folder(t: TestContext): string {
  const directory = temporaryDirectory();
  t.after(directory.dispose);
  return directory.path;
}

function startProbed(t: TestContext): ReturnType<typeof startMember> {
  const nodeOptions = PROBE.map((word) => JSON.stringify(word)).join(' ');
  return startMember({
    dataDir: folder(t),
    launcher: ['env', `NODE_OPTIONS=${nodeOptions}`, process.execPath],
  });
}

/** The build may have run on another Node.js. */
function compile(root: string): void {
  assert.equal(node(join(root, 'dist', 'commands', 'compile.js')).stderr, '');
}

test(
  'a plain member and `etcdctl get` run from code caches, and load nothing optional',
  options,
  async (t) => {
    compile(projectRoot);
    const member = await startProbed(t);
    const get = node(...PROBE, command('etcdctl'), `--endpoints=${member.clientURL}`, 'get', 'key');
    await member.end('SIGTERM');
    assert.equal(get.status, 0, get.stderr);
    assert.deepEqual(scriptsIn(get.stderr), ['etcdctl accepted']);
    assert.match(get.stderr, /^loaded: .* net /m);
    assert.doesNotMatch(get.stderr, /^loaded: .*( (crypto|tls|http|zlib|child_process) |node_modules)/m);
    assert.deepEqual(scriptsIn(member.log), ['etcd accepted', 'lmdb accepted', 'lmdb-worker accepted']);
    assert.match(member.log, /^loaded: .* http /m);
    assert.doesNotMatch(
      member.log,
      /^loaded: .*( (tls|https|zlib) |undici|msgpackr|yaml|croner|prom-client)/m,
    );
  },
);

test(
  'the first scrape of the metrics, for which requests wait, loads only one script',
  options,
  async (t) => {
    const member = await startProbed(t);
    assert.match(await (await fetch(`${member.clientURL}/metrics`)).text(), /^nodejs_version_info/m);
    await member.end('SIGTERM');
    assert.match(member.log, /^script: prom-client /m);
    assert.doesNotMatch(member.log, /^loaded: .*( (tls|https) |prom-client|opentelemetry)/m);
  },
);

test('a cache that is rejected, damaged, truncated, outdated or missing changes nothing', options, (t) => {
  compile(projectRoot);
  const copy = folder(t);
  for (const path of ['bin', 'dist/commands'])
    cpSync(join(projectRoot, path), join(copy, path), { recursive: true });
  symlinkSync(join(projectRoot, 'node_modules'), join(copy, 'node_modules'));
  const expect = (verdict: string, output: RegExp, ...flags: string[]): void => {
    const { stdout, stderr } = node(...flags, ...PROBE, join(copy, 'bin', 'etcdutl'), 'version');
    assert.deepEqual(scriptsIn(stderr), [`etcdutl ${verdict}`]);
    assert.match(stdout, output);
  };
  expect('accepted', /^etcdutl version/);
  expect('rejected', /^etcdutl version/, '--no-flush-bytecode');

  // V8 itself would not notice an edit that keeps the length.
  const script = join(copy, 'dist/commands/etcdutl.script.js');
  const source = readFileSync(script, 'utf8');
  writeFileSync(script, source.replaceAll('etcdutl version', 'patched version'));
  expect('uncached', /^patched version/);
  writeFileSync(script, source);

  const caches = join(copy, 'dist/commands/cache');
  const start = Buffer.byteLength(source);
  const damages = [
    // V8 would crash on these two.
    (bytes: Buffer) => bytes.fill(0, start + 4096, start + 8192),
    (bytes: Buffer) => bytes.fill(0, bytes.length - 8192, bytes.length - 4096),
    (bytes: Buffer) => bytes.subarray(0, -1000),
  ];
  for (const damage of damages) {
    for (const file of readdirSync(caches).map((runtime) => join(caches, runtime, 'etcdutl')))
      writeFileSync(file, damage(readFileSync(file)));
    expect('uncached', /^etcdutl version/);
    compile(copy);
    expect('accepted', /^etcdutl version/);
  }
  rmSync(caches, { recursive: true });
  expect('uncached', /^etcdutl version/);
});

test('compiling runs none of the code, so no state of the build can be in a cache', async () => {
  const tool = (path: string) =>
    import(pathToFileURL(join(projectRoot, 'scripts', 'build', 'bundle', path)).href);
  const { createCodeCache } = await tool('runtime/code-cache.cjs');
  const { positionsOf } = await tool('startup-profile.mjs');
  const source = `(function () {
    class Example { used() { return 'used text'; } other() { return 'other text'; } }
    throw new Error('it ran');
  })`;
  const cache: Buffer = createCodeCache('example.js', source, positionsOf(source, ['Example.used']));
  assert.deepEqual([cache.includes('used text'), cache.includes('other text')], [true, false]);
});
