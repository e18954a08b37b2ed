import assert from 'node:assert/strict';
import { test } from 'node:test';
import { loadCommand } from './index.ts';

test('--auth-token takes the options of etcd', () => {
  const command = loadCommand(['--auth-token', 'jwt,sign-method=ES256,pub-key=a=b.pem,ttl=90s'], {});
  assert.ok(command.kind === 'serve');
  assert.deepEqual(command.config.auth?.jwt, {
    signMethod: 'ES256',
    publicKeyFile: 'a=b.pem',
    privateKeyFile: undefined,
    ttlMs: 90_000,
  });
});

test('a malformed --auth-token is refused with the reason', () => {
  for (const [value, reason] of [
    ['oauth', /must start with/],
    ['jwt', /sign-method must be/],
    ['jwt,sign-method=none', /sign-method must be/],
    ['jwt,sign-method=HS256,tll=1m', /option 2 must be/],
    ['jwt,ttl=1m,ttl=2m', /ttl is given twice/],
    ['jwt,sign-method=HS256,ttl=0', /positive duration/],
  ] as const) {
    assert.throws(() => loadCommand(['--auth-token', value], {}), reason);
  }
});
