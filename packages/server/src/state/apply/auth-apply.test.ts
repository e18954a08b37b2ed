import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors } from '@quorate/base';
import { AuthenticateResponse, DeleteRangeRequest, Permission, PutRequest, TxnRequest } from '@quorate/proto';
import { TestAuth } from '../auth/testing/test-auth.ts';
import type { LogOp } from './internal-op.ts';

test('a login that a change has overtaken issues no token, and disabling auth ends all tokens', () => {
  const auth = new TestAuth().enable();
  const login = (name: string, simpleToken = 'secret'): string =>
    AuthenticateResponse.decode(auth.apply('authenticate', { name, simpleToken }).response).token;
  auth.apply('authUserAdd', { name: 'certified', options: { noPassword: true } });
  for (const name of ['nobody', 'certified']) assert.throws(() => login(name), errors.authFailed);
  assert.equal(login('ann', ''), '');
  const token = login('ann');
  assert.equal(token, `secret.${auth.appliedIndex - 1}`);
  auth.apply('authDisable');
  assert.throws(() => login('ann'), errors.authNotEnabled);
  auth.apply('authEnable');
  assert.equal(auth.access.identify(token, undefined), errors.invalidAuthToken);
});

test('apply checks the permissions at the position of the entry', () => {
  const auth = new TestAuth().enable();
  auth.addLease(1n, 'k');
  const requests = {
    put: PutRequest.from({ key: 'k' }),
    deleteRange: DeleteRangeRequest.from({ key: 'k' }),
    txn: TxnRequest.from({ compare: [{ key: 'k' }] }),
    leaseRevoke: { ID: 1n },
    authDisable: {},
  };
  for (const [kind, request] of Object.entries(requests)) {
    const check = (name?: string): void =>
      auth.parts.applier.check(
        { kind, request } as LogOp,
        name === undefined ? undefined : auth.identity(name),
      );
    check('root');
    assert.throws(() => check('ann'), errors.permissionDenied);
    assert.throws(() => check(), errors.userEmpty);
  }
});

test('listeners hear of each entry that changes something, and of no other', () => {
  const auth = new TestAuth().enable();
  let changes = 0;
  auth.access.onChange(() => changes++);
  auth.apply('authEnable');
  assert.throws(() => auth.apply('authRoleGrantPermission', { name: 'ann' }), errors.permissionNotGiven);
  assert.throws(() => auth.permitAnn(0, 'b', 'a'), errors.invalidAuthManagement);
  assert.equal(changes, 0);
  auth.permitAnn(0, 'a');
  auth.apply('authRoleRevokePermission', { role: 'ann', ...Permission.from({ key: 'a' }) });
  auth.apply('authUserRevokeRole', { name: 'ann', role: 'ann' });
  auth.apply('authRoleDelete', { role: 'ann' });
  auth.apply('authDisable');
  auth.apply('authEnable');
  assert.equal(changes, 6);
});
