// What an embedded member must not do to the process that it runs in. Each application is a process that uses the bundles.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { type TestContext, test } from 'node:test';
import { testDirectory, until } from '@quorate/base/testing';

const bundle = (name: string): string => JSON.stringify(new URL(`../../../dist/${name}.js`, import.meta.url));

/** Runs in an empty directory, which is also its temporary directory. */
function runApplication(t: TestContext, source: string) {
  const directory = testDirectory(t);
  const { status, signal, stdout, stderr } = spawnSync(
    process.execPath,
    ['--input-type=module', '-e', source],
    {
      cwd: directory,
      env: { ...process.env, TMPDIR: directory, TEMP: directory },
      encoding: 'utf8',
      timeout: 120_000,
    },
  );
  return { directory, ending: signal ?? status, stdout, stderr };
}

const prelude = (thread: boolean): string => `
  import { execFileSync } from 'node:child_process';
  import fs from 'node:fs';
  import { startMember } from ${bundle('server')};
  const start = (flags) => startMember({ dataDir: 'data', clientPort: 0, thread: ${thread}, flags });
  const eachTurn = (action) => setInterval(action, 1);`;

const skip = process.platform !== 'linux' && 'needs /proc';

for (const thread of [false, true]) {
  test(`a child process inherits no descriptor, with thread: ${thread}`, { skip }, (t) => {
    const { ending, stdout, stderr } = runApplication(
      t,
      `${prelude(thread)}
      const list = () => console.log(execFileSync('ls', ['/proc/self/fd']).toString().split('\\n').join(' '));
      list();
      const { client, endpoints, stop } = await start();
      list();
      await client.maintenance.defragment(endpoints[0]);
      list();
      await stop();`,
    );
    assert.equal(ending, 0, stderr);
    const [before, ...later] = stdout.split('\n').slice(0, -1);
    assert.deepEqual(later, [before, before]);
  });

  test(`a member follows its renamed directory, and names it, with thread: ${thread}`, { skip }, (t) => {
    const { directory, ending, stdout, stderr } = runApplication(
      t,
      `${prelude(thread)}
      import { inspect } from 'node:util';
      import { setTimeout as delay } from 'node:timers/promises';
      const log = (message, fields) => console.log(message, inspect(fields));
      const logger = { debug: log, info: log, warn: log, error: log };
      const flags = { 'backup-dir': 'backups', 'backup-interval': '1s', 'listen-client-urls': 'unix://client:1' };
      fs.mkdirSync('app');
      process.chdir('app');
      const member = await startMember({ dataDir: 'data', clientPort: 0, thread: ${thread}, flags, logger });
      await start().catch((error) => console.log(error));
      fs.renameSync('../app', '../moved');
      process.chdir('..');
      const isBackedUp = (sinceMs) => fs.existsSync('moved/backups') && fs.readdirSync('moved/backups').some((name) =>
        name.endsWith('.db') && fs.statSync('moved/backups/' + name, { throwIfNoEntry: false })?.mtimeMs > sinceMs);
      await member.client.put('key', 'value');
      for (const nowMs = Date.now(); !isBackedUp(nowMs) && !fs.existsSync('app'); ) await delay(20);
      await member.stop();
      const held = fs.readdirSync('/proc/self/fd').map((fd) => '/proc/self/fd/' + fd).filter(fs.existsSync);
      console.error(held.map((path) => fs.readlinkSync(path)).filter((path) => path.includes('moved')));`,
    );
    assert.deepEqual([ending, stderr, readdirSync(directory)], [0, '[]\n', ['moved']]);
    assert.match(stdout, /the data directory is in use: .*\/app\/data/);
    assert.match(stdout, /closing etcd server [^}]*\/moved\/data/);
    assert.doesNotMatch(stdout, /\/proc\/self/);
  });

  test(`an exit during a defragmentation keeps its code, with thread: ${thread}`, (t) => {
    const { ending, stderr } = runApplication(
      t,
      `${prelude(thread)}
      const { client, endpoints } = await start();
      for (let key = 0; key < 24; key++) await client.put(String(key), 'x'.repeat(1e6));
      await client.maintenance.defragment(endpoints[0]);
      const count = () => fs.readdirSync('data/member/snap').length, usual = count();
      eachTurn(() => count() > usual && process.exit(7));
      for (;;) await client.maintenance.defragment(endpoints[0]);`,
    );
    assert.deepEqual([ending, stderr], [7, '']);
  });
}

for (const [how, ends, expected] of [
  ['process.exit()', 'process.exit(7)', 7],
  ['an uncaught error', 'throw new Error()', 1],
  ['a kill', "process.kill(process.pid, 'SIGKILL')", process.platform === 'win32' ? 1 : 'SIGKILL'],
] as const) {
  test(`test members that were never stopped leave no directory after ${how}`, async (t) => {
    const { directory, ending, stdout, stderr } = runApplication(
      t,
      `import fs from 'node:fs';
      import { startTestCluster, startTestMember } from ${bundle('testing')};
      await Promise.all([startTestMember(), startTestCluster({ size: 1 })]);
      fs.writeSync(1, String(fs.readdirSync('.').length));
      ${ends};`,
    );
    assert.deepEqual([ending, stdout], [expected, '2'], stderr);
    await until(() => readdirSync(directory).length === 0, 10_000);
  });
}

test('a test member leaves no directory when a supervisor terminates every process', { skip }, async (t) => {
  const { directory, ending, stderr } = runApplication(
    t,
    `import { subscribe } from 'node:diagnostics_channel';
    import fs from 'node:fs';
    import { setTimeout as delay } from 'node:timers/promises';
    import { startTestMember } from ${bundle('testing')};
    const children = [];
    subscribe('child_process', (event) => children.push(event.process));
    await startTestMember();
    const [cleaner] = children;
    while (!fs.readFileSync('/proc/' + cleaner.pid + '/stat', 'utf8').includes(') S ')) await delay(10);
    cleaner.kill();
    process.kill(process.pid);`,
  );
  assert.equal(ending, 'SIGTERM', stderr);
  await until(() => readdirSync(directory).length === 0, 10_000);
});

test('a failed start names the preloads that its thread has skipped', (t) => {
  const { stdout, stderr } = runApplication(
    t,
    `import fs from 'node:fs';
    import { startMember } from ${bundle('server')};
    fs.writeFileSync('file', '');
    const start = (thread) => startMember({ dataDir: 'file/data', clientPort: 0, thread }).catch((error) => console.log(String(error)));
    await start(true);
    process.env.NODE_OPTIONS = '--no-warnings --require ./hosts.cjs';
    await start(false);
    await start(true);`,
  );
  const [plain, unthreaded, threaded] = stdout.split('\n');
  assert.match(String(plain), /^FatalError: cannot access data directory/, stderr);
  assert.equal(unthreaded, plain);
  assert.ok(threaded?.startsWith(`${plain} (`), threaded);
  assert.match(String(threaded), /--require \.\/hosts\.cjs in NODE_OPTIONS/);
});
