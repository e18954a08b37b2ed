import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';

test('a batch keeps the order of parts of any size, and is written also if printing fails', () => {
  const parts = () =>
    [1, 21_845, 21_846, 3, 65_535, 1, 65_536, 70_000, 2].flatMap((size) => [
      '€'.repeat(size),
      Buffer.alloc(size, size),
    ]);
  const program = `import { stdout } from '${new URL('./output.js', import.meta.url)}';
    stdout.batch(() => { for (const part of (${parts})()) stdout.write(part); throw new Error('stop'); });`;
  const { stdout, stderr } = spawnSync(process.execPath, ['--input-type=module', '-e', program], {
    maxBuffer: 2 ** 22,
  });
  assert.match(String(stderr), /Error: stop/);
  assert.ok(stdout.equals(Buffer.concat(parts().map((part) => Buffer.from(part)))));
});
