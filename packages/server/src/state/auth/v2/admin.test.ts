import assert from 'node:assert/strict';
import { test } from 'node:test';
import { V2AuthAdmin } from './admin.ts';
import { ALL_KEYS, parseRole, parseUser } from './records.ts';
import { V2AuthState } from './state.ts';

const user = (fields: object) => parseUser(JSON.stringify({ user: 'ann', ...fields }))!;
const role = (fields: object) => parseRole(JSON.stringify({ role: 'app', ...fields }))!;
const fails = (change: Promise<unknown>, status: number, message: RegExp) =>
  assert.rejects(change, { status, message });

function setUp() {
  const values = new Map<string, string>();
  const tree = { index: 0, valueAt: (path: string) => values.get(path), childNames: () => [] };
  const state = new V2AuthState(tree);
  const admin = new V2AuthAdmin(state, { hash: async (password) => `#${password}` }, async (request) => {
    const { method, path = '', val = '', prevExist, prevValue } = await Promise.resolve(request);
    if (prevExist === !values.has(path) || (prevValue !== undefined && prevValue !== values.get(path)))
      return false;
    tree.index++;
    return method === 'DELETE' ? values.delete(path) : values.set(path, val).has(path);
  });
  return { state, admin };
}

test('auth is enabled once, needs the root user, and gives guests nothing', async () => {
  const { state, admin } = setUp();
  await fails(admin.enable(), 409, /No root user/);
  await admin.addUser(user({ user: 'root', password: 'p' }));
  await admin.enable();
  assert.deepEqual(
    [state.enabled, state.isRoot('root'), state.role('guest')?.permissions],
    [true, true, { kv: { read: [], write: [] } }],
  );
  assert.deepEqual(await admin.updateRole(role({ role: 'guest', revoke: ALL_KEYS })), state.role('guest'));
  await fails(admin.enable(), 409, /already enabled/);
  await fails(admin.deleteUser('root'), 403, /Cannot delete root/);
  await admin.disable();
  await fails(admin.disable(), 409, /already disabled/);
  await admin.deleteUser('root');
  await fails(admin.deleteUser('root'), 404, /does not exist/);
});

test('changes of a user are validated, and concurrent ones all take effect', async () => {
  const { state, admin } = setUp();
  await fails(admin.addUser(user({})), 400, /empty password/);
  await fails(admin.updateUser(user({})), 404, /User ann does not exist/);
  await admin.addUser(user({ password: 'p', roles: ['b', 'c'] }));
  await fails(admin.addUser(user({ password: 'q' })), 409, /already exists/);
  await fails(admin.updateUser(user({})), 400, /grant\/revoke\/password to/);
  await fails(admin.updateUser(user({ grant: ['b'] })), 409, /duplicate role b/);
  await fails(admin.updateUser(user({ revoke: ['a'] })), 409, /ungranted role a/);
  await Promise.all(
    [{ revoke: ['c'] }, { grant: ['a'] }, { password: 'q' }].map((change) => admin.updateUser(user(change))),
  );
  assert.deepEqual(state.user('ann'), { user: 'ann', password: '#q', roles: ['a', 'b'] });
  const contended = new V2AuthAdmin(state, { hash: async () => '' }, async () => false);
  await fails(contended.updateUser(user({ grant: ['c'] })), 409, /try again/);
});

test('changes of a role are validated, and decide what its users may access', async () => {
  const { state, admin } = setUp();
  const empty = { kv: { write: [''] } };
  for (const change of ['addRole', 'updateRole'] as const) {
    await fails(admin[change](role({ role: 'root' })), 403, /is root role/);
    await fails(admin[change](role({ permissions: empty, grant: empty })), 400, /needs a path/);
  }
  await fails(admin.deleteRole('root'), 403, /is root role/);
  await admin.addRole(role({ permissions: { kv: { read: ['/a', '/b'], write: [] } } }));
  await fails(admin.addRole(role({})), 409, /already exists/);
  await fails(admin.updateRole(role({})), 400, /grant\/revoke to/);
  await admin.updateRole(role({ grant: { kv: { write: ['/d/*'] } }, revoke: { kv: { read: ['/b'] } } }));
  await admin.addUser(user({ password: 'p', roles: ['app'] }));
  const keys = (access: 'read' | 'write', isRecursive: boolean) =>
    ['/a', '/a/1', '/b', '/d/1'].filter((key) => state.mayAccess('ann', key, access, isRecursive));
  assert.deepEqual([keys('read', false), keys('read', true), keys('write', true)], [['/a'], [], ['/d/1']]);
  await admin.deleteRole('app');
  assert.deepEqual(keys('read', false), []);
  await fails(admin.deleteRole('app'), 404, /doesn't exist/);
});

test('a document with a field of the wrong type is no user', () => {
  for (const text of ['{', '[]', '1', '{"user":1}', '{"roles":"a"}'])
    assert.equal(parseUser(text), undefined);
});
