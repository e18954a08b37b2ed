import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { errors } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import type { Identity } from './authenticator.ts';
import { MAX_ELECTION_ATTEMPTS, MAX_PENDING_NAME_LENGTH, USUAL_NAME_LENGTH } from './limits.ts';
import { tooManyPasswordChecks } from './passwords.ts';
import { fakeHash, TestAuth } from './testing/test-auth.ts';

const { authFailed, invalidAuthToken, leaderChanged, timeout } = errors;
const directory = testDirectory({ after });
const privateKeyFile = join(directory, 'key');
writeFileSync(privateKeyFile, 'a shared secret');
const JWT = { jwt: { signMethod: 'HS256', privateKeyFile, publicKeyFile: undefined, ttlMs: 60_000 } };

const login = ({ access }: TestAuth, name = 'ann', hasLeader?: boolean[]): Promise<string> =>
  access.authenticator.login(
    name,
    name,
    { cancelled: false },
    hasLeader && (async () => hasLeader.shift() ?? true),
  );

async function whoIs({ access }: TestAuth, token: string): Promise<string | Error | undefined> {
  const who = await access.identify(token, 'certified');
  if (who instanceof Error) return who;
  return access.checkUser(who) ?? `${who?.username} ${who?.proof}`;
}

for (const [kind, settings] of Object.entries({ 'simple token': {}, JWT })) {
  test(`a ${kind} names its user until the password changes or the user is replaced`, async () => {
    const auth = new TestAuth(settings).enable();
    const [ann, root] = [await login(auth), await login(auth, 'root')];
    assert.equal(await whoIs(auth, `Bearer ${ann}`), 'ann token');
    assert.equal(
      (auth.access.identify(ann, undefined) as Identity).username,
      'ann',
      'a known token does not wait',
    );
    assert.equal(await whoIs(auth, 'nonsense'), invalidAuthToken);
    auth.setPassword('root', 'new');
    assert.equal(await auth.access.identify(root, undefined), invalidAuthToken);
    assert.equal(await whoIs(auth, ann), settings === JWT ? 'ann outdated token' : 'ann token');
    auth.apply('authUserDelete', { name: 'ann' });
    assert.equal(await whoIs(auth, ann), invalidAuthToken);
    auth.apply('authUserAdd', { name: 'ann', password: '', hashedPassword: btoa(fakeHash('ann')) });
    assert.equal(await whoIs(auth, ann), invalidAuthToken);
  });

  test(`a ${kind} survives a snapshot only if its password does`, async () => {
    const before = new TestAuth(settings).enable();
    const replaced = await login(before);
    before.setPassword('ann', 'ann');
    const [ann, root] = [await login(before), await login(before, 'root')];
    const leader = new TestAuth().enable();
    leader.setPassword('ann', 'ann');
    leader.setPassword('root', 'new');
    leader.apply('authUserAdd', { name: 'added', options: { noPassword: true } });
    const auth = new TestAuth(settings, leader.backend);
    auth.access.authenticator.inherit(before.access.authenticator);
    assert.match(`${await whoIs(auth, ann)}`, /^ann /);
    for (const token of [root, replaced]) assert.equal(await whoIs(auth, token), invalidAuthToken);
  });

  test(`a member that lags catches up before it judges a ${kind}`, async () => {
    const [leader, auth] = [new TestAuth(settings).enable(), new TestAuth(settings).enable()];
    if (settings === JWT) leader.setPassword('root', 'new');
    const token = await login(leader);
    auth.readErrors.push(timeout);
    assert.equal(await whoIs(auth, 'nonsense'), invalidAuthToken);
    assert.equal(await whoIs(auth, token), timeout);
    assert.equal(await whoIs(auth, token), invalidAuthToken);
    auth.duringRead.push(() =>
      settings === JWT
        ? auth.setPassword('root', 'new')
        : auth.apply('authenticate', { name: 'ann', simpleToken: token.split('.')[0] }),
    );
    assert.equal(await whoIs(auth, token), 'ann token');
  });

  test(`a ${kind} is issued locally only without a leader`, async () => {
    const auth = new TestAuth(settings).enable();
    const { appliedIndex } = auth;
    auth.readErrors.push(timeout);
    assert.equal(await whoIs(auth, await login(auth, 'ann', [false])), 'ann token');
    assert.equal(auth.readErrors.length, 1, 'it asked for no read index');
    assert.equal(await whoIs(auth, await login(auth, 'ann', [true, false, false])), 'ann token');
    assert.equal(auth.readErrors.length, 0);
    auth.readErrors.push(timeout, errors.stopped);
    await assert.rejects(login(auth, 'ann', []), timeout);
    await assert.rejects(login(auth, 'ann', [true, false]), errors.stopped);
    assert.equal(await whoIs(auth, await login(auth, 'ann', [])), 'ann token');
    assert.equal(auth.appliedIndex - appliedIndex, settings === JWT ? 0 : 1);
  });

  test(`no ${kind} is issued for a password that changes during its check`, async () => {
    const auth = new TestAuth(settings).enable();
    auth.duringCheck.push(() => auth.setPassword('ann', 'new'));
    await assert.rejects(login(auth), authFailed);
  });
}

test('a certificate counts without a token, and while auth is disabled', async () => {
  const auth = new TestAuth();
  assert.equal(await whoIs(auth, 'ignored'), 'certified certificate');
  assert.equal(await auth.access.verifyPassword('ann', 'ann'), errors.authNotEnabled);
  const { access } = auth.enable();
  assert.deepEqual(
    ['ann', '', undefined].map((name) => access.identify(undefined, name)),
    [auth.identity('ann', { proof: 'certificate' }), undefined, undefined],
  );
});

test('only the right password passes, and it is hashed once', async () => {
  const auth = new TestAuth().enable();
  auth.apply('authUserAdd', { name: 'certified', options: { noPassword: true } });
  for (let round = 0; round < 2; round++)
    assert.deepEqual(
      await auth.access.verifyPassword('ann', 'ann'),
      auth.identity('ann', { proof: 'password' }),
    );
  assert.equal(auth.passwordChecks, 1);
  for (const name of ['ann', 'nobody', 'certified'])
    assert.equal(await auth.access.verifyPassword(name, ''), authFailed);
});

test('a login is repeated after a limited number of elections, while its client waits', async () => {
  const auth = new TestAuth().enable();
  auth.readErrors.push(...Array(2 * MAX_ELECTION_ATTEMPTS).fill(leaderChanged));
  await assert.rejects(auth.access.authenticator.login('ann', 'ann', { cancelled: true }), leaderChanged);
  await assert.rejects(login(auth), leaderChanged);
  assert.equal(auth.readErrors.length, MAX_ELECTION_ATTEMPTS - 1);
  assert.equal(await whoIs(auth, await login(auth)), 'ann token');
});

test('long names of pending logins are limited, and do not keep usual ones out', async () => {
  const { authenticator } = new TestAuth().enable().access;
  for (let round = 0; round < 2; round++) {
    const logins = [MAX_PENDING_NAME_LENGTH, USUAL_NAME_LENGTH + 1, USUAL_NAME_LENGTH].map((length) =>
      authenticator.login('x'.repeat(length), '').catch((error) => error),
    );
    assert.deepEqual(await Promise.all(logins), [authFailed, tooManyPasswordChecks, authFailed]);
  }
});

test('a clear password enters the log only for etcd 3.4', async () => {
  const auth = new TestAuth();
  const { authenticator } = auth.access;
  const hashedPassword = btoa(fakeHash('secret'));
  const [clear, hashed] = [
    { password: 'secret', hashedPassword: 'ignored' },
    { password: '', hashedPassword },
  ];
  for (const given of [clear, hashed]) {
    const prepared = await authenticator.preparePassword(given);
    assert.equal(prepared.hashedPassword, hashedPassword);
    assert.match(prepared.password, /^[A-Za-z]{16}$/);
  }
  auth.memberVersions.push('3.4.0');
  assert.deepEqual(await authenticator.preparePassword(clear), { password: 'secret', hashedPassword });
  await assert.rejects(authenticator.preparePassword(hashed), /needs cluster version 3.5/);
});
