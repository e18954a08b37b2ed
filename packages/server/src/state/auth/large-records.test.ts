// The shortcuts for large roles and leases: that they save work, and that they agree with the plain rules.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareBytes, emptyBytes, equalBytes, errors, utf8Bytes } from '@quorate/base';
import { commitSeed } from '@quorate/base/testing';
import { Permission, PermissionType, Role } from '@quorate/proto';
import * as fc from 'fast-check';
import { AuthStore } from './auth-store.ts';
import { KeyRanges } from './key-ranges.ts';
import { Records } from './records.ts';
import { TestAuth } from './testing/test-auth.ts';

const { READ, WRITE, READWRITE } = PermissionType;
const runs = { seed: commitSeed(), numRuns: 30 };
const long = { minLength: 60, maxLength: 60 };

test('a grant and a revocation decode a logarithmic number of permissions', (t) => {
  const auth = new TestAuth().enable();
  for (let n = 0; n < 1000; n++) auth.permitAnn(READ, `key${n}`);
  const decode = t.mock.method(Role, 'decode');
  auth.permitAnn(READ, 'key5x');
  auth.apply('authRoleRevokePermission', { role: 'ann', key: utf8Bytes('key7'), rangeEnd: emptyBytes });
  const { length } = decode.mock.calls.flatMap(({ result }) => result?.keyPermission ?? []);
  assert.ok(length < 30, `${length} permissions`);
});

test('grants and revocations store the bytes that sorting and encoding the whole role gives', async () => {
  const fields = fc.record({
    key: fc.constantFrom('', 'a', 'ab', 'b', 'é', 'c'.repeat(2000)),
    rangeEnd: fc.constantFrom('', 'x', '\0'),
    permType: fc.constantFrom(READ, WRITE, READWRITE),
  });
  const property = fc.property(fc.array(fc.tuple(fc.nat(2), fields), long), (changes) => {
    const { backend } = new TestAuth();
    const store = new AuthStore(backend);
    const name = utf8Bytes('r');
    store.addRole('r');
    let held: Permission[] = [];
    for (const [kind, init] of changes) {
      const given = Permission.from(init);
      const hasKey = ({ key }: Permission): boolean => equalBytes(key, given.key);
      const isSame = (one: Permission): boolean => hasKey(one) && equalBytes(one.rangeEnd, given.rangeEnd);
      if (kind > 0) {
        store.grantPermission('r', given);
        const first = held.find(hasKey);
        if (first !== undefined && isSame(first)) held[held.indexOf(first)] = given;
        else held = [...held, given].sort((a, b) => compareBytes(a.key, b.key));
      } else if (held.some(isSame)) {
        store.revokePermission('r', given);
        held = held.filter((one) => !isSame(one));
      } else assert.throws(() => store.revokePermission('r', given), errors.permissionNotGranted);
      const expected = Role.encode({ name, keyPermission: held });
      assert.ok(expected.equals(backend.get('authRoles', name) ?? emptyBytes));
      assert.ok(expected.equals(Role.encode(store.role('r'))));
    }
  });
  await fc.assert(property, runs);
});

test('an edited record counts as much memory as a loaded one', () => {
  const { backend } = new TestAuth();
  const load = (): Records<Role> =>
    new Records(backend, 'authRoles', Role, ({ keyPermission }) => keyPermission.length);
  const records = load();
  records.put(Role.from({ name: 'r' }));
  const added = Permission.from({ key: 'k'.repeat(100) });
  for (let n = 0; n < 60; n++) {
    records.editRun(
      'r',
      ({ name }) => -name.length,
      (run) => ({ ...run, keyPermission: [...run.keyPermission, added] }),
    );
    assert.deepEqual({ ...records }, { ...load() });
  }
});

test('names are listed in the order of their bytes', () => {
  const store = new AuthStore(new TestAuth().backend);
  for (const name of ['😀', '\uff21', 'b', 'B']) store.addRole(name);
  assert.deepEqual(store.roleNames(), ['B', 'b', '\uff21', '😀']);
});

test('open watches need no new check after a change that only adds access', () => {
  const auth = new TestAuth().enable();
  assert.equal(auth.access.hasOnlyAdded, false);
  const withdrawals = [
    () => auth.permitAnn(WRITE, 'key0'),
    () => auth.apply('authRoleRevokePermission', { role: 'ann', ...Permission.from({ key: 'key0' }) }),
    () => auth.setPassword('ann', 'new'),
    () => auth.apply('authUserRevokeRole', { name: 'ann', role: 'ann' }),
    () => auth.apply('authUserDelete', { name: 'ann' }),
    () => auth.apply('authRoleDelete', { role: 'ann' }),
  ];
  for (const [n, withdraw] of withdrawals.entries()) {
    auth.permitAnn(READ, `key${n}`);
    assert.equal(auth.access.hasOnlyAdded, true);
    withdraw();
    assert.equal(auth.access.hasOnlyAdded, false, `${withdraw}`);
  }
});

function withLargeLease(): TestAuth {
  const auth = new TestAuth().enable();
  auth.permitAnn(READWRITE, 'a', 'b');
  auth.leases.lessor.grant(1n, 10);
  for (let n = 0; n < 200; n++) auth.leases.attach(1n, `a/${n}`);
  return auth;
}

test("a check of a large lease reads only the keys that were attached since the user's last one", (t) => {
  const auth = withLargeLease();
  const has = t.mock.method(KeyRanges.prototype, 'has');
  for (let n = 0; n < 10; n++) {
    auth.leases.attach(1n, `a${n}`);
    assert.equal(auth.access.checkLease(auth.identity('ann'), 1n, 'write'), undefined);
  }
  assert.equal(has.mock.callCount(), 210);
});

test('a check of a large lease follows every change of its keys and of the permissions', async () => {
  const actions = fc.array(fc.constantFrom('a1', 'a2', 'a/7', 'x', 'grant', 'read', 'write', 'write'), long);
  const property = fc.property(actions, (steps) => {
    const auth = withLargeLease();
    const { lessor, attach, detach } = auth.leases;
    const attached = new Set(['a/7']);
    let accessToX = 'none';
    for (const step of steps) {
      if (step === 'grant') {
        accessToX = accessToX === 'read' ? 'write' : 'read';
        auth.permitAnn(accessToX === 'read' ? READ : WRITE, 'x');
      } else if (step === 'read' || step === 'write') {
        const expected = attached.has('x') && accessToX !== step ? errors.permissionDenied : undefined;
        assert.equal(auth.access.checkLease(auth.identity('ann'), 1n, step), expected);
      } else if (attached.delete(step)) detach(1n, step);
      else {
        attached.add(step);
        attach(1n, step);
      }
    }
    lessor.revoke(1n, () => {});
    auth.addLease(1n, 'y');
    assert.equal(auth.access.checkLease(auth.identity('ann'), 1n, 'write'), errors.permissionDenied);
  });
  await fc.assert(property, runs);
});
