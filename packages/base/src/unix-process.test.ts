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
