import assert from 'node:assert/strict';
import { closeSync, ftruncateSync, openSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { testDirectory } from '@quorate/base/testing';
import { readKernelFile } from '../system/kernel-files.ts';
import { cCall } from './c-library.ts';
import { makeMappingPrivate } from './private-mapping.ts';

const skip = process.platform !== 'linux' && 'needs /proc';

function mapShared(t: TestContext, bytes: number) {
  const path = join(realpathSync(testDirectory(t)), 'mapped');
  const descriptor = openSync(path, 'w+');
  ftruncateSync(descriptor, 4096);
  cCall('intptr_t mmap(uintptr_t, size_t, int, int, int, long)', 0, bytes, 3, 1, descriptor, 0);
  closeSync(descriptor);
  const mode = () =>
    readKernelFile('/proc/self/maps')
      .split('\n')
      .find((line) => line.endsWith(path))
      ?.split(' ')[1];
  assert.equal(mode(), 'rw-s');
  return { path, mode };
}

test('a shared mapping becomes private', { skip }, (t) => {
  const { path, mode } = mapShared(t, 4096);
  makeMappingPrivate(path);
  assert.equal(mode(), 'rw-p');
});

test('a refused mapping is a warning, or an error if the shared one is gone', { skip }, (t) => {
  // A private mapping counts as committed memory, so the kernel refuses this one unless it always overcommits.
  const { path, mode } = mapShared(t, 2 ** 37);
  let outcome = 'silence';
  t.mock.method(process, 'emitWarning', (text: string) => {
    outcome = `Warning: ${text}`;
  });
  try {
    makeMappingPrivate(path);
  } catch (error) {
    outcome = String(error);
  }
  const expected = { 'rw-p': /^silence$/, 'rw-s': /^Warning: .*ENOMEM/ }[mode() ?? ''];
  assert.match(outcome, expected ?? /^FatalError: .*ENOMEM/);
});

test('a failed C call names the function and the error', { skip }, () => {
  assert.throws(() => cCall('int dup(int)', -1), { message: 'dup: EBADF' });
});
