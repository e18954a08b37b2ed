import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type EtcdError, errors, utf8Bytes } from '@quorate/base';
import { Permission } from '@quorate/proto';
import { AuthStore } from './auth-store.ts';
import { TestAuth } from './testing/test-auth.ts';

const contentsOf = (store: AuthStore) => ({
  enabled: store.enabled,
  revision: store.revision,
  users: store
    .userNames()
    .map((name) => `${name}:${Buffer.from(store.user(name).password)}:${store.user(name).roles}`),
  roles: store
    .roleNames()
    .map((name) => `${name}:${store.role(name).keyPermission.map(({ permType }) => permType)}`),
});

test('a change is persisted and advances the revision, and a refused one has no effect', () => {
  const { backend } = new TestAuth();
  const store = new AuthStore(backend);
  const hash = () => utf8Bytes('hash');
  const range = Permission.from({ key: 'a', rangeEnd: 'b' });
  /** A change is made once for each outcome. A number is the step of the revision. */
  const changes: [() => void, ...(number | EtcdError)[]][] = [
    [() => store.enable(), errors.rootUserNotExist],
    [() => store.addUser('', hash), errors.userEmpty],
    [() => store.addRole(''), errors.roleEmpty],
    [() => store.addUser('root', hash), 1, errors.userAlreadyExist],
    [() => store.enable(), errors.rootRoleNotExist],
    [() => store.grantRole('root', 'root'), 1, 0],
    [() => store.enable(), 0, 0],
    [() => store.deleteUser('root'), errors.invalidAuthManagement],
    [() => store.deleteRole('root'), errors.invalidAuthManagement],
    [() => store.revokeRole('root', 'root'), errors.invalidAuthManagement],
    [() => store.grantRole('root', 'r'), errors.roleNotFound],
    [() => store.addRole('r'), 1, errors.roleAlreadyExist],
    [() => store.grantRole('root', 'r'), 1, 0],
    [() => store.revokeRole('root', 'r'), 1, errors.roleNotGranted],
    [() => store.grantPermission('r', range), 1, 1],
    [() => store.revokePermission('r', Permission.from({ key: 'a' })), errors.permissionNotGranted],
    [() => store.revokePermission('r', range), 1, errors.permissionNotGranted],
    [() => store.addUser('ann', undefined), 1],
    [() => store.changePassword('ann', hash), 1],
    [() => store.grantRole('ann', 'r'), 1],
    [() => store.deleteRole('r'), 1, errors.roleNotFound],
    [() => store.disable(), 1, 0],
    [() => store.deleteUser('root'), 1, errors.userNotFound],
  ];
  for (const [change, ...outcomes] of changes) {
    for (const outcome of outcomes) {
      const before = contentsOf(store);
      if (typeof outcome === 'number') {
        change();
        assert.equal(store.revision, before.revision + outcome, `${change}`);
      } else {
        assert.throws(change, outcome);
        assert.deepEqual(contentsOf(store), before);
      }
      assert.deepEqual(contentsOf(new AuthStore(backend)), contentsOf(store), `${change}`);
    }
  }
  assert.deepEqual(contentsOf(store), { enabled: false, revision: 15, users: ['ann::'], roles: [] });
});
