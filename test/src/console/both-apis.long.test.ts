// The console, while one API's authentication also protects a part of the other.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { CHEAP_BCRYPT, passwordOf, Session } from '../auth/session.ts';
import { launchBrowser, withoutBrowser } from '../harness/chromium.ts';
import { TestCluster } from '../harness/cluster.ts';
import { ConsolePage } from './browser.ts';

async function start(t: TestContext) {
  const cluster = await TestCluster.start({ kinds: ['ours'], args: CHEAP_BCRYPT });
  const browser = await launchBrowser();
  t.after(() => browser.close().then(() => cluster.dispose()));
  const member = cluster.members[0]!;
  return { member, open: () => ConsolePage.open(browser, `${member.clientURL}/ui/`) };
}

test('the v3 root sees the v2 keys, which are not reported as open', { skip: withoutBrowser }, async (t) => {
  const { member, open } = await start(t);
  await member.v2('PUT', '/setting?value=protected');
  const session = Session.connect(member);
  await session.enableAuth().finally(() => session.close());
  const ui = await open();
  await ui.fill('User', 'root');
  await ui.fill('Password', passwordOf('root'));
  await ui.click('Sign in');
  await ui.page.getByRole('cell', { name: 'Leader', exact: true }).waitFor();
  await ui.go('keys?api=v2');
  await ui.item('/setting').click();
  await ui.sees('protected');
  await ui.go('cluster');
  await ui.page.getByRole('cell', { name: 'Leader', exact: true }).waitFor();
  assert.doesNotMatch(await ui.page.innerText('body'), /change v2 keys/);
  assert.deepEqual(ui.errors, []);
});

test('the v2 root manages the v3 users', { skip: withoutBrowser }, async (t) => {
  const { member, open } = await start(t);
  const put = (path: string, body?: object) =>
    fetch(`${member.clientURL}/v2/auth/${path}`, { method: 'PUT', body: JSON.stringify(body) });
  await put('users/root', { user: 'root', password: 'v2' });
  assert.equal((await put('enable')).status, 200);
  const ui = await open();
  await ui.go('access');
  await ui.click('New role');
  await ui.fill('Name', 'shop');
  await ui.page.locator('dialog [type=submit]').click();
  await ui.sees('needs the v2 root role');
  await ui.click('Cancel');
  await ui.go('access?api=v2');
  await ui.click('Sign in to v2');
  await ui.submit({ User: 'root', Password: 'v2' });
  await ui.go('access');
  await ui.click('New role');
  await ui.submit({ Name: 'shop' });
  assert.deepEqual((await member.call('auth/role/list', {}))['roles'], ['shop']);
  assert.deepEqual(ui.errors, []);
});
