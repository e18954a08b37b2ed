import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';

const MIB = 2 ** 20;

const loading = (path: string): string => `import(${JSON.stringify(new URL(path, import.meta.url))})`;

/** Runs `body` in a tuned process, and returns the number that it prints. */
async function inTunedProcess(body: string, nodeFlag = '--expose-gc'): Promise<number> {
  const program = `
    import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
    import { getHeapSpaceStatistics } from 'node:v8';
    const { tuneMemory } = await ${loading('../../host/dist/runtime/memory-tuning.js')};
    const young = () => getHeapSpaceStatistics().find((one) => one.space_name === 'new_space');
    const survivors = new Array(20_000);
    const allocate = () => { for (let at = 0; at < survivors.length; at++) survivors[at] = [at, { at }]; };
    ${body}`;
  const flags = [nodeFlag, '--input-type=module', '--eval', program];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, flags);
  assert.equal(stderr, '');
  return Number(stdout);
}

const runningService = (atStart = ''): string => `
  const { runService } = await ${loading('./service.js')};
  const logger = { end() {}, fatal: console.error };
  await runService(logger, async () => { ${atStart} });`;

test('the young generation is collected long before it is full', async () => {
  const peakBytes = await inTunedProcess(
    `const ticks = [];
    globalThis.setInterval = (tick) => ({ unref: () => ticks.push(tick) });
    ${runningService()}
    let peakBytes = 0;
    for (let round = 0; round < 20; round++) {
      for (const tick of ticks) tick();
      allocate();
      if (round > 2) peakBytes = Math.max(peakBytes, young().space_used_size);
    }
    console.log(peakBytes);`,
    '--min-semi-space-size=16',
  );
  assert.ok(peakBytes > 0 && peakBytes <= 8 * MIB, `${peakBytes} bytes`);
});

test('the young generation is left alone while a full collection runs in the background', async () => {
  const collections = await inTunedProcess(
    `
    const { loadCollector } = await ${loading('../../host/dist/runtime/memory-tuning.js')};
    const { default: hooks } = await import('node:perf_hooks');
    let report;
    hooks.PerformanceObserver = class {
      constructor(observe) { report = (kind) => observe({ getEntries: () => [{ detail: { kind } }] }); }
      observe() {}
    };
    (await import('node:module')).syncBuiltinESMExports();
    const ticks = [];
    globalThis.setInterval = (tick) => ({ unref: () => ticks.push(tick) });
    ${runningService()}
    const collected = ['MINOR', 'INCREMENTAL', 'MAJOR'].map((kind) => {
      loadCollector()();
      while (young().space_used_size < 6 * ${MIB}) allocate();
      report?.(hooks.constants['NODE_PERFORMANCE_GC_' + kind]);
      for (const tick of ticks) tick();
      return Number(young().space_used_size < 6 * ${MIB});
    });
    console.log(collected.join(''));`,
    '--min-semi-space-size=16',
  );
  assert.equal(collections, 101);
});

test("V8's flags are set before a service starts, and do not change under load", async () => {
  // A changed flag changes the tag of V8's code cache, which is the only way to read the flags.
  const tags = await inTunedProcess(`
    const { cachedDataVersionTag } = await import('node:v8');
    const tags = new Set();
    ${runningService('tags.add(cachedDataVersionTag());')}
    for (let round = 0; round < 5; round++) {
      allocate();
      gc();
      for (let turn = 0; turn < 3; turn++) await nextTurn();
      tags.add(cachedDataVersionTag());
    }
    console.log(tags.size);`);
  assert.equal(tags, 1);
});

const skip = process.platform !== 'linux' && 'only glibc keeps freed memory';

test('the memory of dead buffers returns to the system, also while full collections continue', {
  skip,
}, async () => {
  const releasedBytes = await inTunedProcess(`
    const { cFunction } = await ${loading('../../host/dist/native/c-library.js')};
    cFunction('int getpid()');
    // The few that stay keep the allocator from shrinking its heap at the end.
    let buffers = Array.from({ length: 3000 }, () => Buffer.allocUnsafeSlow(32 * 1024).fill(1));
    const peakBytes = process.memoryUsage.rss();
    const released = () => peakBytes - process.memoryUsage.rss();
    buffers = buffers.filter((_, at) => at % 100 === 99);
    tuneMemory();
    gc();
    while (released() < 64 * ${MIB} && process.uptime() < 60) await sleep(500).then(() => gc());
    console.log(buffers.length && released());`);
  assert.ok(releasedBytes >= 64 * MIB, `${releasedBytes} bytes`);
});

test('free memory stays with the process while it has many page faults', { skip }, async () => {
  const checksUntilRelease = await inTunedProcess(`
    const { cFunction } = await ${loading('../../host/dist/native/c-library.js')};
    cFunction('int getpid()');
    const ticks = [];
    globalThis.setInterval = (tick) => ({ unref: () => ticks.push(tick) });
    let minorPageFault = 0;
    process.resourceUsage = () => ({ minorPageFault });
    performance.eventLoopUtilization = () => ({ utilization: 0 });
    let buffers = Array.from({ length: 3000 }, () => Buffer.allocUnsafeSlow(32 * 1024).fill(1));
    const peakBytes = process.memoryUsage.rss();
    buffers = buffers.filter((_, at) => at % 100 === 99);
    tuneMemory();
    // The second collection waits until the first has freed its buffers.
    gc();
    gc();
    let checks = 0;
    while (peakBytes - process.memoryUsage.rss() < 64 * ${MIB} && checks < 20) {
      if (++checks <= 3) minorPageFault += 20_000;
      for (const tick of ticks) tick();
    }
    console.log(buffers.length && checks);`);
  assert.equal(checksUntilRelease, 4);
});

/** The bytes of 64 MiB of buffers that have died of old age and are still held when a start is over. */
const deadBytesAfterStart = (before = ''): Promise<number> =>
  inTunedProcess(`
    ${before}
    let buffer = new ArrayBuffer(64 * ${MIB});
    const reference = new WeakRef(buffer);
    await nextTurn();
    gc();
    gc();
    buffer = undefined;
    tuneMemory();
    console.log(reference.deref()?.byteLength ?? 0);`);

test('the dead buffers of a large start are collected, unless a large heap would make that a long pause', async () => {
  assert.equal(await deadBytesAfterStart(), 0);
  assert.equal(await deadBytesAfterStart('globalThis.tree = new Array(2 ** 24).fill(0);'), 64 * MIB);
});
