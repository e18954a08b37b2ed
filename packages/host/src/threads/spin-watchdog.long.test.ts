import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { describe, test } from 'node:test';

const urlOf = (path: string): string => JSON.stringify(new URL(path, import.meta.url));
const AS_PID_1 = ['unshare', '--map-root-user', '--pid', '--kill-child'];
const LAST_LINE = /^\d{4}-\S+Z spun$/;

/** Runs a process that may use 100 ms of CPU time in a turn. `work` uses a tenth of a core, for five samples by default. */
function run(steps: string, { isCommand = true, launcher = [process.execPath], withStack = false } = {}) {
  const source = `
    import { pbkdf2 } from 'node:crypto';
    import * as host from ${urlOf('../index.js')};
    import { SyncThread } from ${urlOf('../disk/sync-thread.js')};
    const block = (ms) => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
    function work(rounds = 50) {
      while (rounds-- > 0) {
        for (const before = process.cpuUsage(); process.cpuUsage(before).user + process.cpuUsage(before).system < 10_000; );
        block(90);
      }
    }
    if (${isCommand}) host.markAsCommand();
    host.exitOnSignalsAsPid1();
    for (const thread = new SyncThread(); !thread.isReady; ) await new Promise((done) => setTimeout(done, 10));
    const stackLines = ${withStack} ? [{ output: 1, text: ' in {stack}' }] : [];
    host.watchForSpin({ limitMs: 100, stackLines, lines: [{ output: '/absent/log', text: '' }, { output: 1, text: '{time} spun' }] });
    ${steps};`;
  const [file = '', ...args] = launcher;
  return new Promise<{ ending: unknown; stdout: string }>((resolve) =>
    execFile(file, [...args, '--input-type=module', '-e', source], (error, stdout) =>
      resolve({ ending: error?.signal ?? error?.code ?? 0, stdout }),
    ),
  );
}

describe('the watchdog', { concurrency: true, skip: process.platform !== 'linux' && 'needs Linux' }, () => {
  test('logs and ends a loop of microtasks, also after an exemption', async () => {
    const { ending, stdout } = await run(
      'await host.exemptFromWatchdog(async () => {}); for (let n = 0; n < 600; n++) await work(1)',
    );
    assert.equal(ending, 'SIGKILL');
    assert.match(stdout, LAST_LINE);
  });

  test('logs where the thread spins', async () => {
    const { ending, stdout } = await run('(function culprit() { work(600); })()', { withStack: true });
    assert.equal(ending, 'SIGKILL');
    assert.match(stdout, /^\S+ spun in .*work \(\S+:\d+:\d+\) < culprit \(/);
  });

  for (const [fault, body] of Object.entries({ 'never comes': 'block(1e6)', fails: 'null.stack' }))
    test(`ends the process when the stack ${fault}`, async () => {
      const { ending, stdout } = await run(`Error.prepareStackTrace = () => ${body}; work(600)`, {
        withStack: true,
      });
      assert.equal(ending, 'SIGKILL');
      assert.match(stdout, LAST_LINE);
    });

  const skip = spawnSync('unshare', [...AS_PID_1.slice(1), 'true']).status !== 0 && 'needs PID namespaces';
  test('ends process 1 of a container', { skip }, async () => {
    const { ending, stdout } = await run('work(600)', { launcher: [...AS_PID_1, process.execPath] });
    assert.equal(ending, 3);
    assert.match(stdout, LAST_LINE);
  });

  const spared: Record<string, Parameters<typeof run>> = {
    'a busy loop that turns': [
      'for (let n = 0; n < 50; n++) await new Promise((done) => setImmediate(done, work(1)))',
    ],
    'a blocked thread beside a busy one': [
      `block(3000); pbkdf2('', '', 1e6, 64, 'sha512', () => {}); block(3000)`,
    ],
    'a long start': ['await host.exemptFromWatchdog(async () => work())'],
    'a process with an inspector': ['work()', { launcher: [process.execPath, '--inspect=127.0.0.1:0'] }],
    'an application': ['work()', { isCommand: false }],
  };
  for (const [name, parameters] of Object.entries(spared))
    test(`spares ${name}`, async () => assert.deepEqual(await run(...parameters), { ending: 0, stdout: '' }));
});
