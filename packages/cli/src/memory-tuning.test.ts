import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { test } from 'node:test';
import { promisify } from 'node:util';

const MIB = 2 ** 20;

const loading = (path: string): string => `import(${JSON.stringify(new URL(path, import.meta.url))})`;

/** Runs `body` in a tuned process, and returns the number that it prints. */
async function inTunedProcess(body: string): Promise<number> {
  const program = `
    import { setImmediate as nextTurn, setTimeout as sleep } from 'node:timers/promises';
    import { getHeapSpaceStatistics } from 'node:v8';
    const { tuneMemory } = await ${loading('./memory-tuning.js')};
    const youngBytes = () => getHeapSpaceStatistics().find((one) => one.space_name === 'new_space').space_size;
    const survivors = new Array(20_000);
    const allocate = () => { for (let at = 0; at < survivors.length; at++) survivors[at] = [at, { at }]; };
    ${body}`;
  const flags = ['--expose-gc', '--input-type=module', '--eval', program];
  const { stdout, stderr } = await promisify(execFile)(process.execPath, flags);
  assert.equal(stderr, '');
  return Number(stdout);
}

/** The observer gets collections of each kind with these times between them, however fast the machine is. */
const collectionsEvery = (intervalMs: number): string => `
  const counts = {};
  const { getEntries } = PerformanceObserverEntryList.prototype;
  PerformanceObserverEntryList.prototype.getEntries = function () {
    return getEntries.call(this).map(({ detail }) => {
      counts[detail.kind] = (counts[detail.kind] ?? 0) + 1;
      return { detail, startTime: counts[detail.kind] * ${intervalMs} };
    });
  };`;

function youngGenerationAfterScavenges(intervalMs: number): Promise<number> {
  return inTunedProcess(`
    ${collectionsEvery(intervalMs)}
    tuneMemory();
    for (let round = 0; round < 100; round++) {
      allocate();
      for (let turn = 0; turn < 3; turn++) await nextTurn();
    }
    console.log(youngBytes());`);
}

test('the young generation grows beyond 8 MiB only if it is collected often', async () => {
  const [rarely, often] = await Promise.all([1000, 10].map(youngGenerationAfterScavenges));
  assert.ok(Number(rarely) <= 8 * MIB, `${rarely} bytes`);
  assert.ok(Number(often) > 8 * MIB, `${often} bytes`);
});

/** A changed flag changes the tag of V8's code cache, which is the only way to read the flags. */
function flagChangesAfterFullCollections(intervalMs: number): Promise<number> {
  return inTunedProcess(`
    const { cachedDataVersionTag } = await import('node:v8');
    ${collectionsEvery(intervalMs)}
    tuneMemory();
    const tags = new Set();
    for (let round = 0; round < 8; round++) {
      tags.add(cachedDataVersionTag());
      gc();
      for (let turn = 0; turn < 3; turn++) await nextTurn();
    }
    console.log(tags.size - 1);`);
}

test('the old generation gets more room only if full collections are frequent', async () => {
  assert.deepEqual(await Promise.all([2000, 100].map(flagChangesAfterFullCollections)), [0, 1]);
});

const skip = process.platform !== 'linux' && 'only glibc keeps freed memory';

test('the memory of dead buffers returns to the system', { skip }, async () => {
  const releasedBytes = await inTunedProcess(`
    const { cFunction } = await ${loading('../../base/dist/c-library.js')};
    cFunction('int getpid()');
    // The few that stay keep the allocator from shrinking its heap at the end.
    let buffers = Array.from({ length: 3000 }, () => Buffer.allocUnsafeSlow(32 * 1024).fill(1));
    const peakBytes = process.memoryUsage.rss();
    const released = () => peakBytes - process.memoryUsage.rss();
    buffers = buffers.filter((_, at) => at % 100 === 99);
    tuneMemory();
    gc();
    while (released() < 64 * ${MIB} && process.uptime() < 60) await sleep(50);
    console.log(buffers.length && released());`);
  assert.ok(releasedBytes >= 64 * MIB, `${releasedBytes} bytes`);
});
