import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors } from '@quorate/base';
import { MAX_RUNNING_HASHES, MAX_WAITING_HASHES } from './limits.ts';
import { Passwords, passwordTooLong, tooManyPasswordChecks } from './passwords.ts';

const passwords = new Passwords(4);

test('a hash matches its password alone, and a malformed hash matches nothing', async () => {
  const hash = await passwords.hash('pä\0ss');
  assert.equal(await passwords.verify('pä\0ss', hash), true);
  assert.equal(await passwords.verify('pä', hash), false);
  assert.equal(await passwords.verify('', ''), false);
  assert.equal(await passwords.verify('', await passwords.hash('')), true);
});

test('a password over 72 bytes cannot be set, but one that etcd 3.4 accepted still works', async () => {
  const long = 'p'.repeat(100);
  await assert.rejects(passwords.hash(long), passwordTooLong);
  const hash = await passwords.hashCommitted(long, new Uint8Array(16));
  assert.equal(hash, passwords.hashCommittedSync(long, new Uint8Array(16)));
  assert.equal(await passwords.verify(long, hash), true);
});

test('a committed password gets the hash that 0.6 gives it, so members of two releases store the same', () => {
  assert.equal(
    passwords.hashCommittedSync('pä\0ss', new Uint8Array(16).fill(7)),
    '$2b$04$/uaF/uaF/uaF/uaF/uaF/uSH/kiLsoSR7RdC9CXpfLQeJ8E51EZn.',
  );
});

test('the queue is bounded, skips cancelled requests and recovers', async () => {
  const request = { cancelled: false };
  const checks = Array.from({ length: MAX_RUNNING_HASHES + MAX_WAITING_HASHES + 1 }, () =>
    passwords.verify('a', '', request).catch((error: unknown) => error),
  );
  request.cancelled = true;
  const results = await Promise.all(checks);
  assert.equal(results.filter((result) => result === errors.requestCanceled).length, MAX_WAITING_HASHES);
  assert.equal(results.at(-1), tooManyPasswordChecks);
  assert.equal(await passwords.verify('a', await passwords.hash('a')), true);
});
