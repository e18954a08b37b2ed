import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { BasicAuth } from './basic-auth.ts';

const header = (password: string): string => `Basic ${btoa(`u:${password}`)}`;

function setUp(t: TestContext) {
  const user = { user: 'u', password: 'a:b', roles: null };
  const verify = t.mock.fn(async (password: string | Uint8Array, hash: string) => String(password) === hash);
  return { user, verify, auth: new BasicAuth({ user: () => user }, { verify }) };
}

test('a password is verified once, until it changes', async (t) => {
  const { user, verify, auth } = setUp(t);
  assert.deepEqual(await Promise.all([auth.identify(header('a:b')), auth.identify(header('a:b'))]), [
    'u',
    'u',
  ]);
  assert.equal(auth.identify(header('a:b')), 'u');
  assert.equal(verify.mock.callCount(), 1);
  user.password = 'new';
  assert.equal(await auth.identify(header('a:b')), undefined);
  assert.equal(await auth.identify(header('a:b')), undefined);
});

test('a password that changes while it is being verified is rejected', async (t) => {
  const { user, auth } = setUp(t);
  const pending = auth.identify(header('a:b'));
  user.password = 'new';
  assert.equal(await pending, undefined);
});

test('a full bcrypt queue fails one request and is not remembered', async (t) => {
  const { verify, auth } = setUp(t);
  verify.mock.mockImplementationOnce(() => Promise.reject(new Error('full')));
  await assert.rejects(async () => auth.identify(header('a:b')), /full/);
  assert.equal(await auth.identify(header('a:b')), 'u');
});
