// Many members in one process, under an imitation of macOS on Linux. It is not macOS itself.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { runCommand } from '../conformance/run-command.ts';
import { projectRoot, temporaryDirectory } from '../harness/process.ts';

const skip =
  (process.platform !== 'linux' || spawnSync('cc', ['--version']).status !== 0) &&
  'the imitation needs Linux and a C compiler';
const imitation = join(projectRoot, 'scripts/test/emulate/macos');

/** Runs a module in a new directory. `semaphores` is the number that its process can hold. */
async function onMacos(t: TestContext, script: string, semaphores = 10) {
  const { path, dispose } = temporaryDirectory();
  t.after(dispose);
  const [library, flushes, main] = [join(path, 'macos.so'), join(path, 'flushes'), join(path, 'main.mjs')];
  const settings = [`-DSEMAPHORES=${semaphores}`, '-DFLUSH_MS=30', `-DSTORE_FLUSHES="${flushes}"`];
  execFileSync('cc', ['-Wall', '-Werror', '-shared', '-fPIC', ...settings, '-o', library, `${imitation}.c`]);
  writeFileSync(flushes, '');
  writeFileSync(
    main,
    `import { startMember } from ${JSON.stringify(join(projectRoot, 'dist/server.js'))};
    import { startTestCluster, startTestMember } from ${JSON.stringify(join(projectRoot, 'dist/testing.js'))};
    const times = (length, start) => Promise.all(Array.from({ length }, (_, at) => start(at)));
    ${script}`,
  );
  const { code, stdout, stderr } = await runCommand(process.execPath, [`--require=${imitation}.cjs`, main], {
    env: { LD_PRELOAD: library, UV_USE_IO_URING: '0', TMPDIR: path },
    cwd: path,
    timeoutMs: 240_000,
  });
  assert.equal(code, 0, stderr);
  return { stdout, storeFlushes: readFileSync(flushes).length };
}

test('five test clusters take writes at once, and never flush their stores', { skip }, async (t) => {
  const { stdout, storeFlushes } = await onMacos(
    t,
    `const clusters = [];
    for (let at = 0; at < 5; at++) clusters.push(await startTestCluster({ electionTimeoutMs: 2000 }));
    for (let round = 0; round < 50; round++)
      await times(5, (at) => clusters[at].client.put('key', String(round), { timeoutMs: 60_000 }));
    console.log(...(await times(5, (at) => clusters[at].client.get('key'))));
    await times(5, (at) => clusters[at].stop());`,
  );
  assert.deepEqual([stdout, storeFlushes], ['49 49 49 49 49\n', 0]);
});

for (const [flags, isFlushed] of [
  [{}, false],
  [{ 'data-dir': 'kept' }, true],
  [{ 'unsafe-no-fsync': false }, true],
] as const) {
  const json = JSON.stringify(flags);
  test(`a test member with the flags ${json} flushes its store: ${isFlushed}`, { skip }, async (t) => {
    const { storeFlushes } = await onMacos(
      t,
      `const member = await startTestMember({ flags: ${json} });
      await member.client.put('key', 'value');
      await member.stop();`,
    );
    assert.equal(storeFlushes > 0, isFlushed);
  });
}

for (const thread of [false, true]) {
  test(`15 members flush their stores and keep their writes, with thread: ${thread}`, { skip }, async (t) => {
    const { stdout, storeFlushes } = await onMacos(
      t,
      `const flags = { 'unsafe-no-fsync': true, 'backend-batch-limit': 1 };
      const start = (at) => startMember({ dataDir: 'm' + at, clientPort: 0, thread: ${thread}, flags });
      const members = await times(15, start);
      for (let round = 0; round < 50; round++)
        await times(15, (at) => members[at].client.put('key', String(round), { timeoutMs: 60_000 }));
      await times(15, (at) => members[at].client.maintenance.defragment(members[at].endpoints[0], { timeoutMs: 60_000 }));
      await times(15, (at) => members[at].stop());
      const restarted = await times(15, start);
      console.log(...(await times(15, (at) => restarted[at].client.get('key'))));
      await times(15, (at) => restarted[at].stop());`,
    );
    assert.equal(stdout, `${Array(15).fill(49).join(' ')}\n`);
    assert.ok(storeFlushes >= 15);
  });
}

test('a sandbox that forbids semaphores gets an error that says so', { skip }, async (t) => {
  const script = `await startMember({ dataDir: 'm', clientPort: 0 }).catch((error) => console.log(error.message));`;
  assert.match((await onMacos(t, script, 0)).stdout, /System V semaphores.*sandbox/);
});

test('members that find no free semaphore stop with an error that names the limit', { skip }, async (t) => {
  const { stdout } = await onMacos(
    t,
    `const members = [];
    try {
      for (let at = 0; at < 4; at++) members.push(await startMember({ dataDir: 'm' + at, clientPort: 0 }));
      const write = async ({ client }) => { for (;;) await client.put('key', 'value'); };
      for (const member of members) write(member).catch(() => {});
      await Promise.race(members.map(({ stopped }) => stopped));
    } catch (error) {
      console.log(error.message);
    }
    await Promise.allSettled(members.map((member) => member.stop()));`,
    2,
  );
  assert.match(stdout, /System V semaphores.*kern\.sysv\.semume/);
});
