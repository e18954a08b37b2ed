// Each shape needs a process of its own, whose heap could not hold its key ranges as strings.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { test } from 'node:test';

const SCRIPT = `
  import { FakeClock } from '@quorate/base/testing';
  import { Role, User } from '@quorate/proto';
  import { MemoryBackend } from '@quorate/storage';
  import { AuthStore } from './auth-store.js';
  const [count, permissions, keyBytes] = JSON.parse(process.argv[1]);
  const backend = new MemoryBackend({ clock: new FakeClock() });
  const permission = (key) => ({ permType: 0, key: key.padEnd(keyBytes), rangeEnd: '' });
  const roles = Array.from({ length: count }, (_, at) => 'r' + at);
  roles.forEach((name) => {
    const keyPermission = Array.from({ length: permissions }, (_, at) => permission(name + '/' + at));
    backend.put('authRoles', Buffer.from(name), Role.encode({ name, keyPermission }));
  });
  backend.put('authUsers', Buffer.from('u'), User.encode(User.create({ name: 'u', roles })));
  const store = new AuthStore(backend);
  const { read, write } = store.grants('u');
  const { key } = permission('r0/7');
  console.log([store.hasRoom(), read.has(key), read.has(key + 'x'), write.has(key)].join());
`;

/** 29 MiB more than Node.js itself takes, which is 3 MiB in version 20 and 4 MiB in version 26. */
const EMPTY_HEAP = 'gc(), Math.round(v8.getHeapStatistics().used_heap_size / 2 ** 20)';
const heapMib = 29 + Number(execFileSync(process.execPath, ['--expose-gc', '--print', EMPTY_HEAP]));

for (const [name, shape] of Object.entries({
  'many roles': [2500, 50, 0],
  'one large role': [1, 80_000, 0],
  'long keys': [50, 10, 88_000],
})) {
  test(`a small heap holds and checks the permissions of ${name}, with room for more`, () => {
    // As in a member, the collector tells garbage from a full heap.
    const flags = [
      '--expose-gc',
      `--max-old-space-size=${heapMib}`,
      '--input-type=module',
      '--eval',
      SCRIPT,
      JSON.stringify(shape),
    ];
    const output = execFileSync(process.execPath, flags, {
      cwd: new URL('.', import.meta.url),
      encoding: 'utf8',
    });
    assert.equal(output.trim(), 'true,true,false,false');
  });
}
