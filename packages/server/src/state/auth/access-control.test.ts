import assert from 'node:assert/strict';
import { test } from 'node:test';
import { emptyBytes, errors, utf8Bytes } from '@quorate/base';
import { DeleteRangeRequest, PermissionType, PutRequest, TxnRequest } from '@quorate/proto';
import type { AccessControl, Denial, Identity } from './access-control.ts';
import { TestAuth } from './testing/test-auth.ts';

const { permissionDenied, invalidAuthToken, userEmpty } = errors;
/** Each key is named after the access that ann has to it, and is attached to a lease of its own. */
const KEYS = ['read', 'write', 'both', 'none'];
const leaseOf = (key: string): bigint => BigInt(KEYS.indexOf(key) + 1);

function setUp(): TestAuth {
  const auth = new TestAuth().enable();
  auth.permitAnn(PermissionType.READ, 'read');
  auth.permitAnn(PermissionType.WRITE, 'write');
  auth.permitAnn(PermissionType.READWRITE, 'both');
  return auth;
}

function checksOf(access: AccessControl, who: Identity | undefined, key: string): Record<string, Denial[]> {
  const txn = (init: Parameters<typeof TxnRequest.from>[0]): Denial =>
    access.checkTxn(who, TxnRequest.from(init));
  const allowed = { requestRange: { key: 'both' } };
  return {
    read: [
      access.checkRead(who, utf8Bytes(key), emptyBytes),
      access.checkLease(who, leaseOf(key), 'read'),
      txn({ compare: [{ key: 'both' }, { key }] }),
      txn({ failure: [allowed, { requestRange: { key } }] }),
    ],
    write: [
      access.checkWrite(who, utf8Bytes(key), emptyBytes),
      access.checkLease(who, leaseOf(key), 'write'),
      access.checkPut(who, PutRequest.from({ key })),
      access.checkPut(who, PutRequest.from({ key: 'both', lease: leaseOf(key) })),
      access.checkDeleteRange(who, DeleteRangeRequest.from({ key })),
      txn({ success: [{}, { requestTxn: { failure: [{ requestDeleteRange: { key } }] } }] }),
    ],
    both: [
      access.checkPut(who, PutRequest.from({ key, prevKv: true })),
      access.checkDeleteRange(who, DeleteRangeRequest.from({ key, prevKv: true })),
      txn({ success: [{ requestPut: { key, prevKv: true } }] }),
    ],
  };
}

test('every request needs a valid login and its kind of access, unless auth is disabled', () => {
  const auth = setUp();
  const expect = (who: Identity | undefined, denialOf: (needed: string, key: string) => Denial): void => {
    for (const key of KEYS)
      for (const [needed, denials] of Object.entries(checksOf(auth.access, who, key)))
        assert.deepEqual(
          denials,
          denials.map(() => denialOf(needed, key)),
          `${needed} access to ${key}`,
        );
  };
  const granted = (needed: string, key: string): Denial =>
    key === needed || key === 'both' ? undefined : permissionDenied;
  for (const key of KEYS) auth.addLease(leaseOf(key), key);
  const ann = auth.identity('ann');
  auth.apply('authRoleAdd', { name: 'unrelated' });
  expect(ann, granted);
  expect({ ...ann, proof: 'outdated token' }, () => errors.authOldRevision);
  expect(auth.identity('root'), () => undefined);
  expect(undefined, () => userEmpty);
  auth.setPassword('ann', 'new');
  expect(ann, () => invalidAuthToken);
  assert.equal(auth.access.current(ann), ann);
  expect({ ...ann, proof: 'certificate' }, granted);
  assert.deepEqual(auth.access.asRoot(), { username: 'root', authRevision: auth.access.revision });
  auth.apply('authDisable');
  expect(undefined, () => undefined);
  assert.equal(auth.access.asRoot(), undefined);
});

test('listing leases needs read access to the keys of each', () => {
  const auth = setUp();
  const list = (): Denial[] =>
    [auth.identity('root'), auth.identity('ann'), undefined].map((who) => auth.access.checkLeaseList(who));
  assert.deepEqual(list(), [undefined, undefined, userEmpty]);
  auth.addLease(1n, 'read');
  assert.deepEqual(list(), [undefined, undefined, userEmpty]);
  const replaced = auth.identity('ann');
  auth.setPassword('ann', 'new');
  assert.equal(auth.access.checkLeaseList(replaced), invalidAuthToken);
  auth.addLease(2n, 'write');
  auth.addLease(3n, 'both');
  assert.deepEqual(list(), [undefined, permissionDenied, userEmpty]);
  auth.apply('authDisable');
  assert.deepEqual(list(), [undefined, undefined, undefined]);
});

test('a user may read only its own record and roles, and root may read all', () => {
  const auth = setUp();
  for (const check of ['checkUserGet', 'checkRoleGet'] as const) {
    const of = (who: Identity | undefined): Denial[] =>
      ['ann', 'root'].map((name) => auth.access[check](who, name));
    assert.deepEqual(of(auth.identity('ann')), [undefined, permissionDenied]);
    assert.deepEqual(of(auth.identity('root')), [undefined, undefined]);
    assert.deepEqual(of(undefined), [userEmpty, userEmpty]);
  }
  assert.equal(
    auth.access.checkAdmin(auth.identity('nobody', { proof: 'certificate' })),
    errors.userNotFound,
  );
});

test('an open watch ends with its password, and a certificate has none', () => {
  const auth = setUp();
  const ann = auth.identity('ann');
  const check = (key: string): Denial[] =>
    [ann, { ...ann, proof: 'certificate' as const }, undefined].map((who) =>
      auth.access.checkOpenWatch(who, utf8Bytes(key), emptyBytes),
    );
  assert.deepEqual(check('write'), [permissionDenied, permissionDenied, userEmpty]);
  auth.setPassword('root', 'new');
  assert.deepEqual(check('read'), [undefined, undefined, userEmpty]);
  auth.setPassword('ann', 'new');
  assert.deepEqual(check('read'), [invalidAuthToken, undefined, userEmpty]);
});
