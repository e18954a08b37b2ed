// `.ci/run nextjs`: builds a Next.js application with the guide's configuration, and runs its standalone output away from the
// project. Needs the npm registry.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { root, setUp } from '../../scripts/setup.mjs';

setUp();
const { eventually, freePort } = await import('@quorate/base/testing');
const { Child } = await import('../dist/harness/child.js');

const BUNDLERS = ['turbopack', 'webpack'];

/** The route does not need these, or works without them. */
const LOADED_LATE = [
  '@node-rs/crc32',
  'prom-client',
  'quorate/dist/cjs/x509.js',
  'reflect-metadata',
  'ws',
  'yaml',
];

const ROUTE = `import { startMember } from 'quorate/server';
export async function POST() {
  let count;
  for (const thread of [false, true]) {
    const member = await startMember({ dataDir: 'app.etcd', clientPort: 0, thread });
    await member.client.auth.userAdd({ name: String(thread), password: 'secret' });
    for await (const _ of member.client.maintenance.snapshot());
    count = await member.client.json().update('starts', (starts = 0) => starts + 1);
    await member.stop();
  }
  return Response.json(count);
}`;

test('a member runs in the standalone output of Next.js', async (t) => {
  const scratch = mkdtempSync(join(tmpdir(), 'quorate-next-'));
  t.after(() => rmSync(scratch, { recursive: true, force: true }));
  const [built, app] = ['built', 'app'].map((name) => join(scratch, name));
  cpSync(join(root, 'dist'), join(built, 'dist'), { recursive: true });
  const { name, version, type, exports, dependencies } = JSON.parse(
    readFileSync(join(root, 'package.json'), 'utf8'),
  );
  writeFileSync(join(built, 'package.json'), JSON.stringify({ name, version, type, exports, dependencies }));
  const [config] = /\/\/ next\.config\.mjs[^`]+/.exec(readFileSync(join(root, 'docs/EMBEDDING.md'), 'utf8'));
  mkdirSync(join(app, 'app/api'), { recursive: true });
  writeFileSync(join(app, 'package.json'), '{}');
  writeFileSync(join(app, 'app/api/route.js'), ROUTE);
  const options = { cwd: app, env: { ...process.env, NEXT_TELEMETRY_DISABLED: '1' }, encoding: 'utf8' };
  execFileSync(
    'npm',
    [
      'install',
      '--prefer-offline',
      '--install-links',
      built,
      'next@16.5.3',
      'react@19.3.1',
      'react-dom@19.3.1',
    ],
    options,
  );
  for (const bundler of BUNDLERS) {
    const findsBinaries = bundler === 'webpack' && process.platform === 'linux';
    const own = findsBinaries ? config.replace(/outputFileTracingIncludes.*/, '') : config;
    writeFileSync(join(app, 'next.config.mjs'), own);
    execFileSync('npx', ['next', 'build', `--${bundler}`], options);
    renameSync(join(app, '.next/standalone'), join(scratch, bundler));
  }
  rmSync(app, { recursive: true });
  for (const bundler of BUNDLERS) await t.test(bundler, (t) => checkDeployed(t, join(scratch, bundler)));
});

async function checkDeployed(t, deployed) {
  const missing = LOADED_LATE.filter((name) => !existsSync(join(deployed, 'node_modules', name)));
  assert.deepEqual(missing, []);
  const port = await freePort();
  const server = new Child(['env', 'HOSTNAME=127.0.0.1', `PORT=${port}`, process.execPath, 'server.js'], {
    cwd: deployed,
  });
  t.after(() => server.kill());
  const response = await eventually('the server', 60_000, () =>
    fetch(`http://127.0.0.1:${port}/api`, { method: 'POST' }),
  );
  const body = await response.text();
  await server.kill();
  assert.equal(body, '2', await server.exited);
}
