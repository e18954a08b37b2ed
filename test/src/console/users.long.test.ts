// Signing in and out, and managing authentication in the console.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import type { EtcdClient } from '@quorate/client';
import { PermissionType } from '@quorate/proto';
import { scratch } from '../archive/tools.ts';
import { withoutBrowser } from '../harness/chromium.ts';
import type { TestMember } from '../harness/cluster.ts';
import { GO_ETCD, NEWER_GO_ETCD, needs } from '../harness/tools.ts';
import { type ConsolePage, startEtcdctlUi } from './browser.ts';
import { openConsole, ROOT, startCluster, startConsole } from './start.ts';

const VERA = { User: 'vera', Password: 'pw' };
const twice = (password: string) => ({ Password: password, 'Repeat the password': password });

async function grant(client: EtcdClient, prefix: string): Promise<void> {
  const range = { key: Buffer.from(`${prefix}/`), rangeEnd: Buffer.from(`${prefix}0`) };
  await client.auth.roleGrantPermission('viewer', { permType: PermissionType.READ, ...range });
}

async function addVera(client: EtcdClient): Promise<void> {
  await client.auth.roleAdd('viewer');
  await grant(client, '/public');
  await client.auth.userAdd({ name: VERA.User, password: VERA.Password });
  await client.auth.userGrantRole(VERA.User, 'viewer');
}

async function expireLogin({ page }: ConsolePage): Promise<void> {
  await page.evaluate("sessionStorage.setItem('auth-token', 'expired.1')");
  await page.getByText('session has expired').waitFor();
}

async function assertNothingSecret({ page }: ConsolePage): Promise<void> {
  // Locators also see the editor's shadow root.
  assert.equal(await page.getByText(/secret/).count(), 0);
  assert.doesNotMatch(`${page.url()} ${await page.content()}`, /secret/);
}

async function putV2({ clientURL }: TestMember, path: string, body?: object): Promise<void> {
  const response = await fetch(`${clientURL}/v2/auth/${path}`, {
    method: 'PUT',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify(body),
  });
  assert.ok(response.ok, await response.text());
}

describe('users of the web console', { skip: withoutBrowser }, () => {
  test("the next user finds nothing of the last one's", async (t) => {
    const { client, ui } = await startConsole(t, { hasAuth: true });
    await addVera(client);
    await client.put('/secret', 'secret value');
    const leaveBehind = {
      async editor() {
        await ui.go('keys?key=/secret');
        await ui.click('Edit');
        await ui.fill('Value', 'secret draft');
      },
      async dialog() {
        await ui.go('keys?key=/secret');
        await ui.click('Rename');
      },
      async events() {
        await ui.go('watch');
        await ui.sees('Watching');
        await client.put('/secret', 'secret event');
        await ui.sees('secret event');
      },
    };
    for (const leave of Object.values(leaveBehind)) {
      await leave();
      await expireLogin(ui);
      for (const [label, text] of Object.entries(VERA)) await ui.fill(label, text);
      await ui.click('Sign in');
      await ui.sees('Sign out vera');
      await ui.page.getByText('session has expired').waitFor({ state: 'detached' });
      await assertNothingSecret(ui);
      await ui.click('Sign out vera');
      await ui.submit(ROOT);
    }
  });

  test('signing out works after the member that served the page has died', async (t) => {
    const { client, member, ui } = await startConsole(t, { kinds: ['ours', 'ours', 'ours'], hasAuth: true });
    await client.put('/secret', 'secret value');
    await ui.sees('can survive 1 member failure');
    await member.end('SIGKILL');
    await ui.sees('cannot survive another failure');
    await ui.go('keys?key=/secret');
    await ui.sees('secret value');
    await ui.click('Sign out root');
    await ui.sees('This cluster requires authentication');
    await assertNothingSecret(ui);
    await ui.submit(ROOT);
    await ui.item('/secret').waitFor();
  });

  test('the page follows changes of roles and of authentication', async (t) => {
    const { client, member, ui } = await startConsole(t, { hasAuth: true });
    await ui.go('access');
    await ui.sees('v3 authentication is on');
    await addVera(client);
    await ui.page.getByLabel('Revoke viewer from vera').waitFor();

    for (const key of ['/public/a', '/more/a', '/rest/a']) await client.put(key, '');
    const vera = await openConsole(t, `${member.clientURL}/ui/#/keys`);
    await vera.submit(VERA);
    await vera.item('/public/').waitFor();
    await grant(client, '/more');
    await vera.item('/more/').waitFor();
    await expireLogin(ui);
    await client.auth.disable();
    await vera.item('/rest/').waitFor();
    assert.equal(await vera.page.getByText('Sign out').count(), 0);
    await ui.sees('v3 authentication is off');
    await ui.page.locator('dialog').waitFor({ state: 'detached' });
  });

  for (const [api, kind, options] of [
    ['v3', 'ours', {}],
    ['v2', 'ours', {}],
    ['v3', 'newer-go', needs(NEWER_GO_ETCD)],
    ['v3', 'go', needs(GO_ETCD)],
    ['v2', 'go', needs(GO_ETCD)],
  ] as const) {
    test(`${api} authentication is enabled and disabled (${kind})`, options, async (t) => {
      const { member } = await startCluster(t, { kinds: [kind], args: api === 'v2' ? ['--enable-v2'] : [] });
      const relay = kind === 'ours' ? undefined : await startEtcdctlUi([`--endpoints=${member.clientURL}`]);
      t.after(() => relay?.stop());
      const ui = await openConsole(t, relay?.url.href ?? `${member.clientURL}/ui/`);
      const isOpen = async (): Promise<boolean> => {
        const [path, method] = api === 'v2' ? ['v2/auth/users', 'GET'] : ['v3/auth/user/list', 'POST'];
        return (await fetch(`${member.clientURL}/${path}`, { method })).ok;
      };
      await ui.sees('Connected to');
      await ui.go(`access?api=${api}`);
      await ui.click('Enable authentication');
      await ui.isRefused({ ...twice('first'), Password: 'other' }, 'The two passwords differ');
      assert.ok(await isOpen());
      await ui.submit(twice('first'));
      await ui.sees(`${api} authentication is on`);
      assert.ok(!(await isOpen()));
      if (api === 'v2')
        assert.equal((await fetch(`${member.clientURL}/v2/keys/a`, { method: 'PUT' })).status, 401);
      await ui.click('Disable authentication');
      await ui.submit();
      await ui.sees(/authentication (is|may be) off/);
      assert.ok(await isOpen());

      await ui.click('Enable authentication');
      await ui.page.getByLabel('I know the password of root').check();
      await ui.click('Enable');
      await (api === 'v2' ? ui.click('Sign in to v2') : ui.sees('This cluster requires authentication'));
      await ui.submit({ User: 'root', Password: 'first' });
      await ui.sees(`${api} authentication is on`);
    });
  }

  test(
    'on etcd 3.4, a sign-in opens the page if authentication is off by then',
    needs(GO_ETCD),
    async (t) => {
      const { client, member } = await startCluster(t, { kinds: ['go'], hasAuth: true });
      const relay = await startEtcdctlUi([`--endpoints=${member.clientURL}`]);
      t.after(() => relay.stop());
      const ui = await openConsole(t, relay.url.href);
      await ui.sees('This cluster requires authentication');
      await client.auth.disable();
      await ui.submit(ROOT);
      await ui.sees('Connected to');
      assert.equal(await ui.page.getByText('Sign out').count(), 0);
    },
  );

  test('names and passwords are checked, and refusals are explained', async (t) => {
    const { client, ui } = await startConsole(t, { hasAuth: true });
    await ui.go('access');
    await ui.click('New user');
    for (const Name of [' ', 'ann ']) await ui.isRefused({ Name, ...twice('pw') }, 'A name cannot be blank');
    await ui.isRefused({ Name: 'ann', Password: 'typo' }, 'The two passwords differ');
    await ui.click('Cancel');
    await ui.click('New role');
    await ui.isRefused({ Name: ' role' }, 'A name cannot be blank');
    await ui.click('Cancel');
    await ui.click('Delete user root');
    await ui.isRefused({}, 'the user root and its role root must stay');
    assert.deepEqual((await client.auth.userList()).users, ['root']);
  });

  test('a v2 sign-in checks the password, and the next v2 user finds nothing of the last', async (t) => {
    const { member, ui } = await startConsole(t);
    await member.v2('PUT', '/secret?value=secret');
    await ui.go('keys?api=v2');
    await ui.click('v2 user: default');
    await ui.isRefused(VERA, 'v2 authentication is off');
    await ui.click('Cancel');
    await putV2(member, 'users/root', { user: 'root', password: ROOT.Password });
    await putV2(member, 'users/vera', { user: 'vera', password: VERA.Password });
    await putV2(member, 'enable');
    await ui.click('Sign in to v2');
    for (const User of ['root', 'vera', 'nobody'])
      await ui.isRefused({ User, Password: 'wrong' }, 'The name or password is wrong');
    await ui.submit(ROOT);
    await ui.item('/secret').click();
    await ui.sees(/^Modified$/);
    await ui.click('v2 user: root');
    await ui.submit(VERA);
    await ui.sees('v2 user: vera');
    await assertNothingSecret(ui);
    await ui.click('v2 user: vera');
    await ui.submit(ROOT);
    await ui.item('/secret').waitFor();
    await ui.click('Sign out');
    await ui.page.getByRole('button', { name: 'Sign in to v2' }).first().waitFor();
    await assertNothingSecret(ui);
  });

  for (const [kind, options] of [
    ['ours', {}],
    ['go', needs(GO_ETCD)],
  ] as const) {
    test(`a v2 user signs in at the directory of their role, and lists it (${kind})`, options, async (t) => {
      const { member } = await startCluster(t, { kinds: [kind], args: ['--enable-v2'] });
      await member.v2('PUT', '/app/key?value=v');
      await putV2(member, 'users/root', { user: 'root', password: ROOT.Password });
      for (const [role, read] of Object.entries({ guest: [], app: ['/app/*'] }))
        await putV2(member, `roles/${role}`, { role, permissions: { kv: { read, write: [] } } });
      await putV2(member, 'users/vera', { user: 'vera', password: VERA.Password, roles: ['app'] });
      await putV2(member, 'enable');
      const { url, stop } = await startEtcdctlUi([`--endpoints=${member.clientURL}`]);
      t.after(stop);
      const ui = await openConsole(t, `${url.href}#/keys?api=v2&prefix=/app/`);
      await ui.click('v2 user: default');
      await ui.submit(VERA);
      await ui.click('Measure space');
      await ui.page.getByRole('link', { name: '/app/key' }).waitFor();
    });
  }

  test("Back does not lead to the last user's key", async (t) => {
    const { ui } = await startConsole(t, { hasAuth: true });
    await ui.go('keys?key=/secret');
    await ui.sees('This key does not exist');
    await ui.go('leases');
    await ui.click('Sign out root');
    await ui.submit(ROOT);
    await ui.page.goBack();
    await ui.sees('All keys');
    await assertNothingSecret(ui);
  });

  test('with JWTs, a change of the users asks for a new login and keeps the draft', async (t) => {
    const secret = join(scratch(t), 'key');
    writeFileSync(secret, 'x'.repeat(32));
    const args = [`--auth-token=jwt,priv-key=${secret},sign-method=HS256`];
    const { client, ui } = await startConsole(t, { args, hasAuth: true });
    await client.put('/key', 'old');
    await ui.go('keys?key=/key');
    await ui.click('Edit');
    await ui.fill('Value', 'new');
    await client.auth.roleAdd('another');
    await ui.sees('session has expired');
    await ui.submit({ Password: ROOT.Password });
    await ui.click('Save');
    await ui.sees('Saved');
    assert.equal(await client.get('/key'), 'new');
  });
});
