// The package's entry points under each kind of module loader. `npm run test:package` adds Jest, Bun and Deno.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { buildSync } from 'esbuild';
import { CertificateAuthority } from '../harness/certificates.ts';
import { projectRoot, temporaryDirectory } from '../harness/process.ts';

const FORMATS = ['cjs', 'esm'] as const;

function node(cwd: string, ...args: string[]): string {
  const { stdout, stderr } = spawnSync(process.execPath, args, { cwd, encoding: 'utf8' });
  return stdout || stderr;
}

function runBundled(t: TestContext, format: (typeof FORMATS)[number], contents: string, js = ''): string {
  const directory = temporaryDirectory();
  t.after(directory.dispose);
  const outfile = join(directory.path, format === 'esm' ? 'app.mjs' : 'app.cjs');
  const stdin = { contents, resolveDir: projectRoot };
  buildSync({ stdin, outfile, format, banner: { js }, bundle: true, platform: 'node', logLevel: 'error' });
  return node(directory.path, outfile);
}

const LIST_COPIES = `
  const required = require('quorate/client');
  const imported = await import('quorate/client');
  console.log('copies:', Object.keys(required).filter((name) => required[name] !== imported[name]));`;

for (const flag of ['--experimental-require-module', '--no-experimental-require-module']) {
  test(`require, import and the test helpers share their classes with ${flag}`, () => {
    const program = `(async () => {
      ${LIST_COPIES}
      const member = await require('quorate/testing').startTestMember();
      const error = await member.client.kv.compact({ revision: 99 }).catch((error) => error);
      console.log(error instanceof imported.GrpcError);
      await member.stop();
    })()`;
    assert.equal(node(projectRoot, flag, '-e', program), 'copies: []\ntrue\n');
  });
}

for (const format of FORMATS) {
  test(`an application bundled as ${format} holds one copy of the client`, (t) => {
    assert.equal(runBundled(t, format, `(async () => {${LIST_COPIES}})()`), 'copies: []\n');
  });

  test(`a member bundled as ${format} says that the package must stay external`, (t) => {
    const program = `import { startMember } from 'quorate/server';
      startMember({ dataDir: 'data', clientPort: 0 }).catch((error) => console.log(error.message));`;
    assert.match(runBundled(t, format, program), /must stay external/);
  });
}

// This banner is the usual way to bundle CommonJS dependencies as an ES module. esbuild does not reserve its names.
test('the client can be bundled with a banner that imports createRequire', (t) => {
  const banner =
    "import { createRequire } from 'node:module'; const require = createRequire(import.meta.url);";
  const program = "import { EtcdClient } from 'quorate/client'; console.log(typeof EtcdClient);";
  assert.equal(runBundled(t, 'esm', program, banner), 'function\n');
});

// A bundler resolves every module that a file names, even if nothing of it is used, and webpack also follows `createRequire`.
for (const entry of ['dist/client.js', 'dist/cjs/client.js', 'packages/client/dist/index.js']) {
  test(`${entry} imports nothing that leads to a native addon`, () => {
    const { inputs } = buildSync({
      absWorkingDir: projectRoot,
      entryPoints: [entry],
      bundle: true,
      platform: 'node',
      write: false,
      metafile: true,
      logLevel: 'error',
    }).metafile;
    const loaders = Object.entries(inputs).filter(([, { imports }]) =>
      imports.some(({ path }) => /^(node:)?module$/.test(path)),
    );
    assert.deepEqual(
      loaders.map(([path]) => path),
      [],
    );
    const libraries = Object.keys(inputs).flatMap((path) => /(?<=node_modules\/)[^/]+/.exec(path) ?? []);
    assert.deepEqual(
      libraries.filter((name) => !['croner', 'leven'].includes(name)),
      [],
    );
  });
}

// OpenSSL refuses a pinned leaf, so the client verifies it by itself.
for (const format of FORMATS) {
  test(`a client bundled as ${format} accepts a pinned certificate`, (t) => {
    const directory = temporaryDirectory();
    t.after(directory.dispose);
    const authority = new CertificateAuthority(directory.path, 'ca');
    const files = authority.issue('leaf', { commonName: 'leaf', alternativeNames: ['IP:127.0.0.1'] });
    const program = `import { readFileSync } from 'node:fs';
      import { createSecureServer } from 'node:http2';
      import { EtcdClient } from 'quorate/client';
      const [cert, key] = ${JSON.stringify([files.cert, files.key])}.map((path) => readFileSync(path));
      const exit = (text) => process.stdout.write(text, () => process.exit());
      const server = createSecureServer({ cert, key }, () => exit('accepted')).listen(0, '127.0.0.1', () => {
        const url = 'https://127.0.0.1:' + server.address().port;
        const client = new EtcdClient({ endpoints: [url], tls: { ca: cert } });
        client.maintenance.status(url).catch((error) => exit(error.message));
      });`;
    assert.equal(runBundled(t, format, program), 'accepted');
  });
}
