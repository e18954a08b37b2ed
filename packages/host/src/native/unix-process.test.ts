import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

test('a failed command runs its exit listeners and exits, although standard error cannot be synced', {
  skip: process.platform === 'win32' && 'needs the C library of Unix',
}, () => {
  const script = `
    import { closeSync, writeSync } from 'node:fs';
    import { cFunction } from ${JSON.stringify(new URL('./c-library.js', import.meta.url))};
    import { exitProcess } from ${JSON.stringify(new URL('./unix-process.js', import.meta.url))};
    cFunction('int getpid()')();
    process.on('exit', () => writeSync(1, 'cleaned up'));
    closeSync(2);
    exitProcess(3);`;
  const options = { encoding: 'utf8', timeout: 30_000, killSignal: 'SIGKILL' } as const;
  const { status, stdout } = spawnSync(process.execPath, ['--input-type=module', '-e', script], options);
  assert.deepEqual([status, stdout], [3, 'cleaned up']);
});

test('an application exits although standard error cannot be synced, and can write to it until then', {
  skip: process.platform === 'win32' && 'needs the C library of Unix',
}, () => {
  const endings = {
    'closeSync(2)': 0,
    'closeSync(0); closeSync(1); closeSync(2); process.exit(3)': 3,
    'throw 1': 1,
  };
  for (const [ending, code] of Object.entries(endings)) {
    const script = `
      import { closeSync, writeSync } from 'node:fs';
      import { cFunction } from ${JSON.stringify(new URL('./c-library.js', import.meta.url))};
      cFunction('int getpid()')();
      process.on('exit', (code) => code === 1 && writeSync(2, 'last words'));
      ${ending}`;
    const options = { encoding: 'utf8', timeout: 30_000, killSignal: 'SIGKILL' } as const;
    const { status, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', script], options);
    assert.deepEqual([status, stderr.includes('last words')], [code, code === 1], ending);
  }
});
