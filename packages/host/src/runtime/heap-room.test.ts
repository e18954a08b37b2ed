import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

const MODULE = new URL('./heap-room.js', import.meta.url).href;
const PROGRAM = `
  import { setImmediate, setTimeout } from 'node:timers/promises';
  const { HeapRoom } = await import(process.argv[1]);
  const room = new HeapRoom();
  const kept = [];
  // Each array takes 64 KiB, and half of them are garbage.
  while (room.fits(0)) {
    kept.push(Array(8192).fill(0.5));
    await setImmediate(Array(8192).fill(0.5));
  }
  console.log(kept.length / 16);
  kept.length = 0;
  while (!room.fits(0)) await setTimeout(50);`;

for (const flag of ['--expose-gc', '--no-expose-gc']) {
  test(`with ${flag}, the room ends shortly before the heap does, and returns when objects are dropped`, () => {
    const args = [
      flag,
      '--no-warnings',
      '--max-old-space-size=64',
      '--input-type=module',
      '-e',
      PROGRAM,
      MODULE,
    ];
    const mebibytes = Number(execFileSync(process.execPath, args, { encoding: 'utf8', timeout: 120_000 }));
    assert.ok(mebibytes > 40 && mebibytes < 64, `${mebibytes} MiB`);
  });
}
