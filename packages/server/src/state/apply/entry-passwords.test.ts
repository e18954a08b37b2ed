import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { utf8Text } from '@quorate/base';
import { InternalRaftRequest } from '@quorate/proto';
import { noPasswordUser } from '../auth/authenticator.ts';
import { Passwords } from '../auth/passwords.ts';
import type { RuleSet } from '../auth/rules.ts';
import { EntryPasswords } from './entry-passwords.ts';

const clear = { name: 'ann', password: 'secret', hashedPassword: '' };
const entryOf = (authUserAdd?: typeof clear): Uint8Array =>
  InternalRaftRequest.encode(
    InternalRaftRequest.from({ header: { ID: 1n }, ...(authUserAdd && { authUserAdd }) }),
  );
const create = (hash = async () => 'prepared', rules: RuleSet = 'current') =>
  new EntryPasswords(new Passwords(4, { hash, verify: async () => false }), 1n, () => rules);

test('apply waits for the hash of a clear password, and computes it itself if that fails', async () => {
  const [working, failing] = [create(), create(() => Promise.reject(new Error('no thread')))];
  const prepare = () => [working, failing].map((passwords) => passwords.prepare(entryOf(clear), 5));
  assert.deepEqual([...prepare(), ...prepare()], [false, false, false, false]);
  await nextTurn();
  assert.deepEqual(prepare(), [true, true]);
  assert.equal(utf8Text(working.hashOf(clear, 5)), 'prepared');
  assert.deepEqual(working.hashOf(clear, 6), failing.hashOf(clear, 6));
  assert.notDeepEqual(failing.hashOf(clear, 5), failing.hashOf(clear, 6));
});

test('other entries do not wait, and a given hash must be base64', () => {
  const [hashed, empty] = [
    { ...clear, hashedPassword: 'aGFz\naA==' },
    { ...clear, password: '' },
  ];
  for (const data of [
    Uint8Array.of(0x22, 0),
    Uint8Array.of(0xa2),
    entryOf(),
    entryOf(hashed),
    entryOf(empty),
  ])
    assert.equal(create().prepare(data, 1), true);
  assert.equal(create(undefined, '3.4').prepare(entryOf(empty), 1), false);
  assert.equal(utf8Text(create().hashOf(hashed, 1)), 'hash');
  for (const hashedPassword of ['abc', 'ab!d'])
    assert.throws(() => create().hashOf({ ...clear, hashedPassword }, 1), noPasswordUser);
});
