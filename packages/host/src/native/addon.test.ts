import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadAddon } from './addon.ts';

test('an addon that does not load is a fatal error that says what to do', (t) => {
  const dlopen = t.mock.method(process, 'dlopen', () => {
    throw new Error("/lib/libc.so.6: version `GLIBC_2.33' not found (required by node.napi.node)");
  });
  assert.throws(() => loadAddon('lmdb'), {
    name: 'FatalError',
    message: /lmdb: it needs glibc 2\.34 or later/,
  });
  dlopen.mock.mockImplementation(() => {
    throw new Error('invalid ELF header');
  });
  assert.throws(() => loadAddon('lmdb'), { name: 'FatalError', message: /reinstall/ });
});
