import assert from 'node:assert/strict';
import { test } from 'node:test';
import { basic, startHttpMember } from '../../embed/testing/http-member.ts';
import { Passwords } from '../../state/auth/passwords.ts';

const root = basic('root:v2-secret');
const rootUser = { user: 'root', password: 'v2-secret' };
const app = basic('app:pw');
const both = (...patterns: string[]) => ({ kv: { read: patterns, write: patterns } });

test('v2 auth', async (t) => {
  const { send, expect } = await startHttpMember(t);
  const role = (status: number, name: string, fields: object) =>
    expect(status, `PUT /v2/auth/roles/${name}`, { role: name, ...fields }, root);
  await expect(201, 'PUT /v2/auth/users/root', rootUser);
  await expect(200, 'PUT /v2/auth/users/app', { user: 'app', password: 'pw', roles: ['app'] });
  await role(201, 'app', { permissions: both('/app/*') });
  await role(201, 'guest', { permissions: both('/public') });
  const earlyWatch = await send('GET /v2/keys/app/k?wait=true');
  await expect(200, 'PUT /v2/auth/enable');

  await t.test('patterns limit users and guests', async () => {
    await expect(201, 'PUT /v2/keys/app/k?value=hidden', undefined, app);
    await expect(401, 'PUT /v2/keys/other', undefined, app);
    await expect(401, 'GET /v2/keys/app/..%2Fother', undefined, app);
    await expect(401, 'GET /v2/keys/app/k');
    await expect(201, 'PUT /v2/keys/public?dir=true');
    await expect(401, 'DELETE /v2/keys/public?recursive=true');
    await expect(401, 'DELETE /v2/members/1', undefined, app);
  });

  await t.test('bad credentials do not fall back to the guest role', async () => {
    for (const header of [
      basic('app:no'),
      basic('nobody:pw'),
      basic(':'),
      basic('..:'),
      'Basic !',
      'Bearer x',
    ]) {
      await expect(401, 'GET /v2/keys/public', undefined, header);
    }
  });

  await t.test('users may read their own record, and do nothing else with users', async () => {
    assert.doesNotMatch(await expect(200, 'GET /v2/auth/users/app', undefined, app), /password/);
    await expect(401, 'GET /v2/auth/users/app', undefined, basic('app:wrong'));
    for (const name of ['', 'undefined']) await expect(401, `GET /v2/auth/users/${name}`);
    for (const path of ['users', 'users/', 'users/root', 'users/app2', 'roles/app'])
      await expect(401, `GET /v2/auth/${path}`, undefined, app);
    await expect(401, 'PUT /v2/auth/users/app', { user: 'app', grant: ['root'] }, app);
    await expect(401, 'DELETE /v2/auth/users/app', undefined, app);
  });

  await t.test('a user name cannot refer to an ordinary key', async () => {
    const value = JSON.stringify({ user: 'root', password: await new Passwords(4).hash('pw') });
    await expect(201, `PUT /v2/keys/app/user?value=${encodeURIComponent(value)}`, undefined, app);
    await expect(401, 'GET /v2/auth/users', undefined, basic('../../1/app/user:pw'));
  });

  await t.test('a watch ends with its password, but not with another change of its user', async () => {
    const user = (status: number, fields: object) =>
      expect(status, 'PUT /v2/auth/users/ann', { user: 'ann', ...fields }, root);
    await user(200, { password: 'old', roles: ['app'] });
    const watch = (query: string) => send(`GET /v2/keys/app/${query}`, undefined, basic('ann:old'));
    const [kept, poll, stream] = [
      await watch('kept?wait=true'),
      await watch('k?wait=true'),
      await watch('k?wait=true&stream=true'),
    ];
    await user(200, { grant: ['guest'] });
    await expect(201, 'PUT /v2/keys/app/kept?value=seen', undefined, root);
    assert.match(await kept.text(), /seen/);
    await user(200, { password: 'new' });
    await expect(200, 'PUT /v2/keys/app/k?value=secret', undefined, root);
    assert.equal(await poll.text(), '');
    assert.equal(JSON.parse(await stream.text()).errorCode, 110);
    const again = `GET /v2/keys/app/k?wait=true&waitIndex=${Number(poll.headers.get('x-etcd-index')) + 1}`;
    await expect(401, again, undefined, basic('ann:old'));
    assert.match(await expect(200, again, undefined, basic('ann:new')), /secret/);
  });

  await t.test('a watch that lost its permission does not get the event', async () => {
    const watch = await send('GET /v2/keys/app/k?wait=true&stream=true', undefined, app);
    assert.equal(watch.status, 200);
    await role(200, 'app', { revoke: both('/app/*') });
    await expect(200, 'PUT /v2/keys/app/k?value=hidden', undefined, root);
    assert.equal(JSON.parse(await watch.text()).errorCode, 110);
    assert.equal(await earlyWatch.text(), '');
  });

  await t.test('concurrent grants are all kept', async () => {
    const patterns = [...'abcdefgh'].map((name) => `/${name}`);
    await Promise.all(patterns.map((pattern) => role(200, 'app', { grant: both(pattern) })));
    assert.deepEqual(
      JSON.parse(await expect(200, 'GET /v2/auth/roles/app', undefined, root)).permissions,
      both(...patterns),
    );
  });

  await t.test('a name with a leading underscore is listed', async () => {
    await role(201, '_quiet', {});
    assert.match(await expect(200, 'GET /v2/auth/roles', undefined, root), /_quiet/);
  });

  await t.test('invalid documents are refused', async () => {
    await role(400, 'app', { grant: both('') });
    await role(400, 'app', { grant: { kv: { read: [1] } } });
    await role(400, 'app', { grant: both('x'.repeat(600_000)) });
    await expect(400, 'PUT /v2/auth/users/app', { user: 'app', password: 'x'.repeat(73) }, root);
  });
});

test('with only v3 auth enabled, v2 keys and administration need the v3 root role', async (t) => {
  const { expect, enableV3Auth } = await startHttpMember(t);
  await expect(200, 'POST /v3/auth/user/add', { name: 'app', password: 'pw' });
  await expect(201, 'PUT /v2/auth/users/root', rootUser);
  const token = await enableV3Auth();
  const v3Root = basic('root:v3-secret');
  const guarded = [
    'GET /v2/keys/?recursive=true',
    'GET /v2/keys/k?quorum=true',
    'GET /v2/keys/k?wait=true',
    'PUT /v2/keys/k',
    'DELETE /v2/keys/k',
    'POST /v2/members',
    'PUT /v2/members/1',
    'DELETE /v2/members/1',
    'PUT /v2/auth/enable',
    'GET /v2/auth/users',
    'PUT /v2/auth/users/root',
    'PUT /v2/auth/roles/guest',
  ];
  for (const line of guarded) {
    for (const header of [undefined, app, root])
      assert.match(await expect(401, line, undefined, header), /v3 auth is enabled/);
  }
  await expect(200, 'GET /v2/members');
  await expect(201, 'PUT /v2/keys/k', undefined, v3Root);
  await expect(200, 'GET /v2/keys/k', undefined, token);
  await expect(200, 'GET /v2/auth/users', undefined, token);
  await expect(200, 'PUT /v2/auth/enable', undefined, v3Root);
  await expect(401, 'DELETE /v2/auth/enable', undefined, v3Root);
  await expect(200, 'DELETE /v2/auth/enable', undefined, root);
});

test('a v2 watch ends when its caller is no longer a root of the API that has auth', async (t) => {
  const { send, expect, enableV3Auth } = await startHttpMember(t);
  const watch = (authorization?: string) =>
    send('GET /v2/keys/k?wait=true&stream=true', undefined, authorization);
  const isDenied = async (response: Response) =>
    assert.equal(JSON.parse(await response.text()).errorCode, 110);
  await expect(201, 'PUT /v2/auth/users/root', rootUser);
  const anonymous = await watch();
  const token = await enableV3Auth();
  await expect(201, 'PUT /v2/keys/k', undefined, token);
  await isDenied(anonymous);
  const ofV3Root = await watch(token);
  await expect(200, 'PUT /v2/auth/enable', undefined, token);
  await expect(200, 'PUT /v2/keys/k', undefined, root);
  await isDenied(ofV3Root);
  const ofV2Root = await watch(root);
  await expect(200, 'DELETE /v2/auth/enable', undefined, root);
  await expect(200, 'PUT /v2/keys/k', undefined, token);
  await isDenied(ofV2Root);
});

test('an explicit --enable-v2 leaves the v2 keys open beside v3 auth, but not the members', async (t) => {
  const { expect, enableV3Auth } = await startHttpMember(t, ['--enable-v2=true']);
  await enableV3Auth();
  await expect(201, 'PUT /v2/keys/k');
  await expect(401, 'DELETE /v2/members/1');
});

test('with only v2 auth enabled, changes to members and v3 users need the v2 root role', async (t) => {
  const { expect } = await startHttpMember(t);
  await expect(201, 'PUT /v2/auth/users/root', rootUser);
  await expect(201, 'PUT /v2/auth/users/app', { user: 'app', password: 'pw' });
  await expect(200, 'PUT /v2/auth/enable');
  const learner = { peerURLs: ['http://127.0.0.1:1'], isLearner: true };
  const v3Root = { name: 'root', password: 'v3-secret' };
  const guarded = {
    'cluster/member/add': learner,
    'cluster/member/update': { ID: 1, peerURLs: learner.peerURLs },
    'cluster/member/promote': { ID: 1 },
    'cluster/member/remove': { ID: 1 },
    'auth/user/add': v3Root,
    'auth/user/changepw': v3Root,
    'auth/user/grant': { user: 'root', role: 'root' },
    'auth/enable': {},
  };
  for (const [path, body] of Object.entries(guarded)) {
    for (const header of [undefined, app, basic('root:wrong'), 'token.1'])
      assert.match(await expect(403, `POST /v3/${path}`, body, header), /v2 auth is enabled/);
  }
  await expect(200, 'POST /v3/cluster/member/list', {});
  for (const login of [v3Root, { name: 'app', password: 'pw' }])
    assert.match(await expect(400, 'POST /v3/auth/authenticate', login), /authentication is not enabled/);
  const { token } = JSON.parse(
    await expect(200, 'POST /v3/auth/authenticate', { name: 'root', password: 'v2-secret' }),
  );
  await expect(200, 'POST /v3/cluster/member/add', learner, token);
  for (const path of ['auth/user/add', 'auth/user/grant', 'auth/enable'] as const)
    await expect(200, `POST /v3/${path}`, guarded[path], root);
  await expect(401, 'POST /v3/cluster/member/remove', { ID: 1 }, token);
});

test('roles count towards the v2 quota', async (t) => {
  const { expect } = await startHttpMember(t, ['--quota-v2-bytes=100000']);
  const role = { role: 'large', permissions: both('x'.repeat(100_000)) };
  assert.match(await expect(503, 'PUT /v2/auth/roles/large', role), /v2 store space exceeded/);
});

test('a long list of v2 users is sent in pieces', async (t) => {
  const { send, expect } = await startHttpMember(t);
  assert.equal(await (await send('GET /v2/auth/users')).text(), '{"users":null}\n');
  const role = { role: 'app', permissions: both('/'.padEnd(100_000, 'é')) };
  await expect(201, 'PUT /v2/auth/roles/app', role);
  const names = ['a', 'b', 'c'];
  for (const user of names)
    await expect(200, `PUT /v2/auth/users/${user}`, { user, password: 'pw', roles: ['app'] });
  const response = await send('GET /v2/auth/users');
  assert.equal(response.headers.get('transfer-encoding'), 'chunked');
  assert.deepEqual(await response.json(), { users: names.map((user) => ({ user, roles: [role] })) });
});
