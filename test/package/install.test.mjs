// `npm run test:package`: packs the committed tree and installs it outside the checkout in every documented way, then
// runs the commands, the examples and the docs' programs, and a smoke test under Jest,
// Vitest, Bun and Deno. Needs the npm registry.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, delimiter, join } from 'node:path';
import { after, before, test } from 'node:test';
import { filesUnder, root, setUp } from '../../scripts/setup.mjs';

setUp();
const { isolated, noIsolation: skip } = await import('../dist/harness/isolation.js');

const PLATFORM = `${process.platform}-${process.arch}`;
// The packages that hold the executables, so that no install script is needed.
const PNPM_PACKAGE = `@pnpm/exe.${PLATFORM}`;
const BUN_PACKAGE = `@oven/bun-${PLATFORM.replace('arm64', 'aarch64')}`;
const DENO_PACKAGE = `@deno/${PLATFORM}${process.platform === 'linux' ? '-glibc' : ''}`;
const TOOLS = [
  'publint@0.3.25',
  '@arethetypeswrong/cli@0.18.6',
  'jest@30.5.2',
  'npm@12.2.3',
  'oldest-typescript@npm:typescript@5.7.2',
  `${PNPM_PACKAGE}@12.32.0`,
  `${BUN_PACKAGE}@1.5.0`,
  `${DENO_PACKAGE}@2.9.10`,
];
const DOM_TOOLS = ['vitest@5.1.2', 'jsdom@31.3.0', 'happy-dom@21.1.2', 'jest-environment-jsdom@30.5.2'];
const PAGES = ['README.md', 'docs/CLIENT.md', 'docs/RECIPES.md', 'docs/EMBEDDING.md'];
/** The section of RECIPES.md whose program is compiled but not run here. */
const JOB_SECTION = /^## Run a scheduled job\n(?:(?!^## ).)*/ms;

const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
const scratch = mkdtempSync(join(tmpdir(), 'quorate-package-'));
const [clone, app, tools] = ['clone', 'app', 'tools'].map((name) => join(scratch, name));
const tarball = join(clone, `quorate-${version}.tgz`);
const tool = (...path) => join(tools, 'node_modules', ...path);

/** Runs a command that must succeed, with `path` in front of PATH. @returns its standard output */
function run(cwd, file, args, path = []) {
  const PATH = [...path, process.env.PATH].join(delimiter);
  const env = { ...process.env, PATH, NODE_TEST_CONTEXT: undefined, npm_config_prefer_offline: 'true' };
  const { status, stdout, stderr } = spawnSync(file, args, {
    cwd,
    env,
    encoding: 'utf8',
    timeout: 900_000,
    killSignal: 'SIGKILL',
  });
  assert.equal(status, 0, `${file} ${args.join(' ')}\n${stdout}${stderr}`);
  return stdout;
}

function createProject(directory) {
  mkdirSync(directory);
  writeFileSync(join(directory, 'package.json'), '{ "type": "module" }');
  return directory;
}

function install(directory, ...args) {
  run(createProject(directory), 'npm', ['install', ...args]);
  return directory;
}

/** Runs the manual's install command that matches `pattern` in a new project, with npm 12 and pnpm 12. */
function installAsDocumented(name, pattern) {
  const lines = readFileSync(join(clone, 'docs/DEPLOYMENT.md'), 'utf8').split('\n');
  const command = lines.find((line) => pattern.test(line)).replace('/path/to/quorate', clone);
  const project = createProject(join(scratch, name));
  run(project, 'sh', ['-c', command], [tool(PNPM_PACKAGE), binOf(tools)]);
  return project;
}

function assertHasLegalFiles(installed) {
  for (const name of ['LICENSE', 'NOTICE'])
    assert.equal(readFileSync(join(installed, name), 'utf8'), readFileSync(join(clone, name), 'utf8'));
}

const binOf = (project) => join(project, 'node_modules', '.bin');

/** Runs a shell script beside a new member on the default ports. */
function withMember(cwd, path, script, start = 'quorate') {
  const whole = `set -e
    ${start} --data-dir "$(mktemp -d data-XXXXXX)" --log-level warn &
    curl -sf -o /dev/null --retry 30 --retry-delay 1 --retry-all-errors http://127.0.0.1:2379/health
    ${script}`;
  return run(cwd, ...isolated('sh', ['-c', whole]), path);
}

function assertCommandsWork(cwd, path, start) {
  const script = `etcd --version; etcdctl put greeting hello; etcdctl get greeting
    etcdctl user add alice:secret; etcdctl snapshot save backup.db; etcdutl snapshot status backup.db
    etcdctl put note '{"apiVersion":"x.test/v1","kind":"Note"}'; etcdctl get --decode note | grep -x 'kind: Note'
    curl -sf http://127.0.0.1:2379/ui/ http://127.0.0.1:2379/metrics`;
  const printed = withMember(cwd, path, script, start);
  for (const text of [`Quorate Version: ${version}\n`, 'OK\ngreeting\nhello\n', '<title>', 'process_cpu']) {
    assert.ok(printed.includes(text), text);
  }
}

function compile(project, args, tsc = join(binOf(root), 'tsc')) {
  const flags = '--strict --module nodenext --target es2022 --types node --outDir out'.split(' ');
  run(project, tsc, [...flags, ...args]);
}

before(() => {
  run(scratch, 'git', ['clone', '--quiet', root, clone]);
  run(clone, 'npm', ['pack']);
  install(tools, '--ignore-scripts', ...TOOLS, ...DOM_TOOLS);
  install(app, tarball, '@types/node@26', 'zod@4');
  cpSync(join(clone, 'test', 'package', 'smoke'), join(app, 'smoke'), { recursive: true });
});
after(() => rmSync(scratch, { recursive: true, force: true }));

test('the tarball holds no tests, and passes publint and arethetypeswrong', () => {
  assert.doesNotMatch(
    run(scratch, 'tar', ['-tf', tarball]),
    /\.test\.|corpus|testdata|^package\/(test|packages)\//m,
  );
  run(tools, join(binOf(tools), 'publint'), ['run', '--strict', tarball]);
  run(tools, join(binOf(tools), 'attw'), [tarball]);
});

test("the examples and the docs' programs compile under --strict and run", { skip }, async (t) => {
  const source = join(app, 'src');
  cpSync(join(clone, 'examples'), source, { recursive: true });
  for (const page of PAGES) {
    const text = readFileSync(join(clone, page), 'utf8').replace(JOB_SECTION, '');
    const blocks = [...text.matchAll(/^```ts\n(.*?)^```/gms)];
    assert.notEqual(blocks.length, 0, page);
    for (const [at, [, code]] of blocks.entries())
      writeFileSync(join(source, `${basename(page, '.md')}-${at}.ts`), code);
  }
  const files = filesUnder(source).filter((file) => file.endsWith('.ts'));
  compile(app, files);
  await t.test('with the oldest TypeScript, from CommonJS too', () => {
    const commonJs = join(app, 'common.cts');
    writeFileSync(
      commonJs,
      ['client', 'server', 'testing'].map((name) => `export * as ${name} from 'quorate/${name}';`).join('\n'),
    );
    compile(app, ['--noEmit', commonJs, ...files], tool('oldest-typescript', 'bin', 'tsc'));
  });
  const script = readdirSync(join(app, 'out'))
    // The service runs until it gets SIGTERM, and must then exit by itself.
    .map(
      (file) =>
        `echo ${file}; timeout ${file === 'service.js' ? '--preserve-status -k 60 8' : 60} node out/${file}`,
    )
    .join('\n');
  withMember(app, [binOf(app)], script);
});

test('the program of the scheduled job compiles', () => {
  const [section] = JOB_SECTION.exec(readFileSync(join(clone, 'docs/RECIPES.md'), 'utf8'));
  // It needs a TLS cluster, so test/src/docs runs it.
  writeFileSync(join(app, 'job.ts'), /^```ts\n(.*?)^```/ms.exec(section)[1]);
  compile(app, ['--noEmit', 'job.ts']);
});

test('a local installation runs, through npx too', { skip }, () => {
  assertCommandsWork(app, [binOf(app)], 'npx --offline quorate');
});

test('a global installation runs', { skip }, () => {
  const prefix = join(scratch, 'global');
  install(prefix, '--global', '--prefix', prefix, tarball);
  assertCommandsWork(prefix, [join(prefix, 'bin')]);
});

test('an installation from a git URL runs', { skip }, () => {
  const project = installAsDocumented('from-git', /^npm install .*git\+file/);
  assertCommandsWork(project, [binOf(project)]);
});

test('an installation by pnpm runs, and can be repeated from its lock file', { skip }, () => {
  const project = installAsDocumented('pnpm', /^pnpm add /);
  rmSync(join(project, 'node_modules'), { recursive: true });
  run(project, tool(PNPM_PACKAGE, 'pnpm'), ['install', '--frozen-lockfile']);
  assertCommandsWork(project, [binOf(project)]);
});

test('the license and the notice are installed', () => {
  assertHasLegalFiles(join(app, 'node_modules', 'quorate'));
});

test('the OpenTelemetry SDK is not installed', () => {
  assert.deepEqual(readdirSync(join(app, 'node_modules', '@opentelemetry')), ['api']);
});

test('the library works under Jest without configuration', { skip }, () => {
  run(join(app, 'smoke'), ...isolated(join(binOf(tools), 'jest'), ['jest.spec.js']));
});

test('the library works under Jest with jsdom', { skip }, () => {
  const args = ['--env', tool('jest-environment-jsdom'), '--testMatch', '**/dom.jest.js'];
  run(join(app, 'smoke'), ...isolated(join(binOf(tools), 'jest'), args));
});

for (const environment of ['jsdom', 'happy-dom']) {
  for (const pool of ['forks', 'threads', 'vmForks', 'vmThreads']) {
    test(`the library works under Vitest with ${environment} in the pool ${pool}`, { skip }, () => {
      const args = ['run', '--globals', '--environment', environment, '--pool', pool, 'dom.spec.mjs'];
      run(join(app, 'smoke'), ...isolated(join(binOf(tools), 'vitest'), args));
    });
  }
}

for (const [name, file, ...args] of [
  ['Bun', tool(BUN_PACKAGE, 'bin', 'bun'), '--no-install'],
  ['Deno', tool(DENO_PACKAGE, 'deno'), 'run', '--allow-all'],
]) {
  test(`the library works on ${name}`, { skip }, () => {
    assert.equal(run(app, ...isolated(file, [...args, 'smoke/main.mjs'])), 'passed\n');
  });
}

test('the client packs alone, with its types and no native addon, and works under a DOM', { skip }, () => {
  run(clone, 'npm', ['pack', '-w', '@quorate/client']);
  const project = install(
    join(scratch, 'client'),
    join(clone, `quorate-client-${version}.tgz`),
    '@types/node@26',
  );
  assertHasLegalFiles(join(project, 'node_modules', '@quorate', 'client'));
  assert.deepEqual(
    filesUnder(project).filter((file) => /\.node$|@quorate.*\.test\./.test(file)),
    [],
  );
  writeFileSync(
    join(project, 'main.ts'),
    `import { EtcdClient } from '@quorate/client';
    const client = new EtcdClient();
    await client.kv.put('a', 'b');
    console.log((await client.kv.range({ key: 'a' })).count);
    await client.close();`,
  );
  compile(project, ['main.ts']);
  assert.equal(withMember(project, [binOf(app)], 'node out/main.js'), '1\n');

  cpSync(join(app, 'smoke'), join(project, 'smoke'), { recursive: true });
  for (const environment of ['jsdom', 'happy-dom']) {
    for (const pool of ['forks', 'vmForks', 'vmThreads']) {
      const vitest = `${join(binOf(tools), 'vitest')} run --globals --environment ${environment} --pool ${pool}`;
      withMember(project, [binOf(app)], `${vitest} client-alone.spec.mjs`, 'quorate --enable-v2');
    }
  }
});
