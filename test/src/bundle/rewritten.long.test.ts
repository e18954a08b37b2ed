// The package after the build of an image or an application has minified or bundled it.
import assert from 'node:assert/strict';
import { cpSync, readdirSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { build } from 'esbuild';
import { runCommand } from '../conformance/run-command.ts';
import { initialCluster, TestMember } from '../harness/member.ts';
import { projectRoot, temporaryDirectory } from '../harness/process.ts';

async function output(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await runCommand(process.execPath, args);
  assert.equal(code, 0, stderr.slice(-2000));
  return stdout;
}

test('the commands work when they are minified or bundled', async (t) => {
  const { path: copy, dispose } = temporaryDirectory();
  const member = await TestMember.create('m', 'ours', join(copy, 'data'));
  t.after(() => member.end('SIGKILL').then(dispose));
  const outdir = join(copy, 'dist/commands');
  for (const path of ['bin', 'dist/commands'])
    cpSync(join(projectRoot, path), join(copy, path), { recursive: true });
  symlinkSync(join(projectRoot, 'node_modules'), join(copy, 'node_modules'), 'junction');
  const entryPoints = readdirSync(outdir)
    .filter((name) => name.endsWith('.js'))
    .map((name) => join(outdir, name));
  await build({
    entryPoints,
    outdir,
    minify: true,
    keepNames: true,
    allowOverwrite: true,
    logLevel: 'error',
  });
  await output(join(outdir, 'compile.js'));
  member.program = [process.execPath, join(copy, 'bin/etcd')];
  member.start(initialCluster([member]));
  await member.healthy();
  const endpoints = `--endpoints=${member.clientURL}`;
  await output(join(copy, 'bin/etcdctl'), endpoints, 'put', 'a', '1');
  await output(join(copy, 'bin/etcdctl'), endpoints, 'snapshot', 'save', join(copy, 'saved.db'));
  assert.match(
    await output(join(copy, 'bin/etcdutl'), 'snapshot', 'status', '-w', 'json', join(copy, 'saved.db')),
    /"revision":2/,
  );

  for (const [format, entry, file] of [
    ['esm', 'dist/etcdctl.js', 'etcdctl.mjs'],
    ['cjs', 'bin/etcdctl', 'etcdctl.cjs'],
  ] as const) {
    const outfile = join(testDirectory(t), file);
    await build({
      entryPoints: [join(projectRoot, entry)],
      outfile,
      format,
      bundle: true,
      platform: 'node',
      logLevel: 'error',
    });
    assert.equal(await output(outfile, endpoints, 'get', 'a'), 'a\n1\n');
  }
});

/** A member works without its sync thread too, so this writes until that thread has reported a write. */
const SYNC_PROBE = `async function probe({ startTestMember }) {
  let hasSynced = false;
  process.on('worker', (worker) => {
    worker.on('message', (message) => (hasSynced ||= message === 1));
    worker.on('error', (error) => { throw error; });
  });
  const member = await startTestMember({ thread: false });
  do await member.client.kv.put('a', '1'); while (!hasSynced);
  await member.stop();
  console.log('synced');
}`;

for (const [format, entry, extension] of [
  ['esm', 'dist/testing.js', 'mjs'],
  ['cjs', 'dist/cjs/testing.js', 'cjs'],
] as const)
  test(`the sync thread runs in an application that is bundled and minified as ${format}`, async (t) => {
    const directory = testDirectory(t);
    symlinkSync(join(projectRoot, 'node_modules'), join(directory, 'node_modules'), 'junction');
    cpSync(join(projectRoot, 'package.json'), join(directory, 'package.json'));
    for (const name of readdirSync(join(projectRoot, 'dist')).filter((file) => file.endsWith('-worker.js')))
      cpSync(join(projectRoot, 'dist', name), join(directory, 'dist', name));
    const outfile = join(directory, `${entry}.${extension}`);
    await build({
      stdin: {
        contents: `import * as testing from './${entry}'; ${SYNC_PROBE} probe(testing);`,
        resolveDir: projectRoot,
      },
      outfile,
      format,
      bundle: true,
      packages: 'external',
      platform: 'node',
      minify: true,
      keepNames: true,
      logLevel: 'error',
    });
    assert.equal(await output(outfile), 'synced\n');
  });
