import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

const MODULE = new URL('./heap-room.js', import.meta.url).href;
const PROGRAM = `
  import { setImmediate, setTimeout } from 'node:timers/promises';
  const { HeapRoom } = await import(process.argv[1]);
  process.on('warning', () => process.exit(1));
  const room = new HeapRoom();
  const kept = [];
  // Each array takes 64 KiB, so only three fit a page, and 48 MiB fit the heap. Half of them are garbage.
  while (room.fitsObject(65536)) {
    kept.push(Array(8192).fill(0.5));
    await setImmediate(Array(8192).fill(0.5));
  }
  console.log(kept.length / 16);
  kept.length = 0;
  while (!room.fitsObject(65536)) await setTimeout(50);`;

for (const flag of ['--expose-gc', '--no-expose-gc']) {
  test(`with ${flag}, the room ends before the heap does, and returns when objects are dropped`, () => {
    const args = [flag, '--max-old-space-size=64', '--input-type=module', '-e', PROGRAM, MODULE];
    const mebibytes = Number(execFileSync(process.execPath, args, { encoding: 'utf8', timeout: 120_000 }));
    assert.ok(mebibytes > 24 && mebibytes < 48, `${mebibytes} MiB`);
  });
}
