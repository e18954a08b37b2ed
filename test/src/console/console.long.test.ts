// The console in Chromium, on three members with authentication. The cases share one page and run in order.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { after, afterEach, before, describe, test } from 'node:test';
import { EtcdClient } from '@quorate/client';
import type { Browser } from 'playwright-core';
import { CHEAP_BCRYPT, passwordOf, Session } from '../auth/session.ts';
import { launchBrowser, withoutBrowser } from '../harness/chromium.ts';
import { TestCluster, type TestMember } from '../harness/cluster.ts';
import { ConsolePage } from './browser.ts';

const KEY = '/config/checkout/settings';
const settings = (replicas: number): string =>
  JSON.stringify({ replicas, region: 'eu-west', features: { wallet: true } });

describe('web console', { skip: withoutBrowser }, () => {
  let cluster: TestCluster;
  let home: TestMember;
  let client: EtcdClient;
  let browser: Browser;
  let ui: ConsolePage;
  const stored = async (key: string | Buffer): Promise<string> =>
    Buffer.from((await client.kv.get(key))!.value).toString('latin1');

  before(async () => {
    cluster = await TestCluster.start({
      kinds: ['ours', 'ours', 'ours'],
      args: [...CHEAP_BCRYPT, '--enable-v2', '--election-timeout=2500', '--prefix-quota=/<b>/=4keys'],
    });
    const leader = await cluster.leader();
    home = cluster.members.find((member) => member !== leader)!;
    const session = Session.connect(home);
    await session.enableAuth().finally(() => session.close());
    client = new EtcdClient({
      endpoints: [leader.clientURL],
      username: 'root',
      password: passwordOf('root'),
    });
    browser = await launchBrowser();
    ui = await ConsolePage.open(browser, `${home.clientURL}/ui`);
  });
  afterEach(() => assert.deepEqual(ui.errors.splice(0), []));
  after(async () => {
    client?.close();
    await Promise.all([browser?.close(), cluster?.dispose()]);
  });

  test('signing in needs the right password', async () => {
    await ui.fill('User', 'root');
    await ui.fill('Password', 'wrong');
    await ui.click('Sign in');
    await ui.sees('The name or password is wrong.');
    await ui.capture('sign-in');
    await ui.submit({ Password: passwordOf('root') });
    await ui.sees('can survive 1 member failure');
  });

  test('the tree follows writes, and works from the keyboard', async () => {
    await ui.page.keyboard.press('2');
    await ui.sees('No keys yet');
    await ui.capture('empty');
    await client.kv.put(KEY, settings(1), { lease: (await client.lease.grant(3600, 0xabcn)).ID });
    await ui.item('/config/').press('ArrowRight');
    await ui.item('checkout/').press('ArrowRight');
    await ui.item('settings').waitFor();
    for (const key of ['ArrowDown', 'Enter']) await ui.page.keyboard.press(key);
    await ui.sees('"replicas": 1');
    await ui.capture('key');
  });

  test('an edit keeps the lease, and a conflict overwrites nothing until asked', async () => {
    await ui.click('Edit');
    await ui.fill('Value', settings(3));
    await client.kv.put(KEY, settings(2), { ignoreLease: true });
    await ui.click('Save');
    await ui.sees('changed while you were editing');
    await ui.capture('conflict');
    assert.equal(await stored(KEY), settings(2));
    await ui.click('Overwrite with mine');
    await ui.sees(/^Modified$/);
    assert.equal(await stored(KEY), settings(3));
    assert.equal((await client.kv.get(KEY))?.lease, 0xabcn);
  });

  test('the history shows each change and rolls back', async () => {
    await ui.click('History');
    await ui.sees('Version 3');
    await ui.page.getByRole('button', { name: 'Version 2' }).click();
    await ui.sees(/- +"replicas": 1/);
    await ui.capture('history');
    await ui.click('Roll back to this');
    await ui.submit();
    assert.equal(await stored(KEY), settings(2));
  });

  test('markup stays text, and invalid UTF-8 survives a link and an edit', async () => {
    const markup = '<img src=x onerror=alert(1)>';
    const binary = Buffer.from('bin\xff\0#&%', 'latin1');
    await client.kv.put(markup, '<script>alert(2)</script>');
    await client.kv.put(binary, Buffer.of(0xc3, 0x28));
    await ui.item(markup).click();
    await ui.sees('<script>alert(2)</script>');
    assert.equal(await ui.page.locator('main img, main script').count(), 0);
    await ui.item('bin\\xff\\x00#&%').click();
    await ui.page.reload();
    await ui.sees('c3 28');
    await ui.click('Edit');
    await ui.fill('Value', 'ff 0d 0a');
    await ui.click('Save');
    await ui.sees('000000 ff 0d 0a');
    await ui.capture('hex');
    assert.equal(await stored(binary), '\xff\r\n');
  });

  test('a prefix is paged, searched, measured, and counted before it is deleted', async () => {
    await Promise.all(
      Array.from({ length: 60 }, (_, index) => client.kv.put(`/jobs/${index + 10}`, 'queued')),
    );
    await ui.item('/jobs/').click();
    await ui.item('Show more').click();
    await ui.item('69').waitFor();
    await ui.page
      .getByRole('row', { name: /^\/jobs\/\d+ 1 \d+ B 0 B/ })
      .first()
      .waitFor();
    await ui.fill('Search keys', 'OBS/');
    await ui.item('/jobs/59').waitFor();
    await ui.item('Show more').click();
    await ui.item('/jobs/69').waitFor();
    await ui.click('Delete prefix');
    await ui.sees('Delete 60 keys?');
    await client.kv.put('/jobs/late', '');
    await ui.click('Delete 60 keys');
    await ui.sees('now has 61 keys');
    await ui.capture('delete');
    await client.kv.delete('/jobs/late');
    await ui.submit();
    await ui.sees('No matches');
    assert.deepEqual(await client.kv.getPrefix('/jobs/'), []);
  });

  test('a deleted prefix and a deleted key can be undeleted', async () => {
    await client.kv.put('/jobs/10', 'newer');
    await ui.go('keys?prefix=/jobs/');
    await ui.click('Undelete');
    await ui.sees('deleted 60 keys under "/jobs/"');
    await ui.click('Review changes');
    await ui.sees('Keeping 1 key that changed');
    await ui.submit();
    assert.deepEqual([await stored('/jobs/10'), await stored('/jobs/69')], ['newer', 'queued']);

    await client.kv.put('/jobs/10', 'newest');
    await client.kv.delete('/jobs/10');
    await ui.go('keys?key=/jobs/10');
    await ui.sees('This key was deleted at revision');
    await ui.page.getByRole('button', { name: 'Version 1' }).click();
    await ui.click('Undelete');
    await ui.submit();
    assert.equal(await stored('/jobs/10'), 'newer');
  });

  test('an edited export is imported after a review, and overwrites nothing unseen', async () => {
    await ui.go('keys?prefix=/jobs/1');
    await ui.click('Export');
    const [download] = await Promise.all([ui.page.waitForEvent('download'), ui.submit()]);
    const edited = readFileSync(await download.path(), 'utf8').replace('newer', '010');
    await ui.click('Import');
    await ui.reviewImport(Buffer.from(`${edited}  /jobs/11: twice\n`));
    await ui.sees('line 13: the key "/jobs/11" is already on line 4');
    await ui.reviewImport(Buffer.from(`\ufeff${edited.replaceAll('\n', '\r\n')}`, 'utf16le'));
    await ui.sees('0 to create, 1 to update, 0 to delete');
    await client.kv.put('/jobs/10', 'unseen');
    await ui.click('Write 1 change');
    await ui.sees('- unseen');
    assert.equal(await stored('/jobs/10'), 'unseen');
    await ui.submit();
    assert.equal(await stored('/jobs/10'), '010');
  });

  test("a conflict keeps the other writer's lines, and asks before a leased key becomes permanent", async () => {
    await ui.click('New key');
    await ui.submit({ Key: '/ini', 'TTL in seconds': '600' });
    const { lease } = (await client.kv.get('/ini'))!;
    await client.kv.put('/ini', 'a=1\r\nb=1\r\n', { ignoreLease: true });
    await ui.sees('b=1');
    await ui.click('Edit');
    await ui.fill('Value', 'a=2\nb=1\n');
    await client.kv.put('/ini', 'a=1\r\nb=2\r\n', { ignoreLease: true });
    await ui.click('Save');
    await ui.click('Merge and save');
    await ui.sees(/a=2\s+b=2/);
    await ui.sees(/^Modified$/);
    assert.equal(await stored('/ini'), 'a=2\r\nb=2\r\n');

    await ui.click('Edit');
    await ui.fill('Value', 'mine');
    await client.lease.revoke(lease);
    await ui.click('Save');
    await ui.click('Create it again');
    await ui.sees('Without a TTL the key becomes permanent');
    assert.equal(await client.kv.get('/ini'), undefined);
    await ui.submit();
    assert.equal(await stored('/ini'), 'mine');
  });

  test('activity names who writes where, and the space ranking includes history', async () => {
    for (let round = 0; round < 5; round++)
      await client.kv.put('/<i>/churn', round < 4 ? 'x'.repeat(100_000) : '');
    await ui.go('keys');
    await ui.page
      .locator('tbody tr:first-child')
      .filter({ hasText: /^\/<i>\/.*391 KiB/ })
      .waitFor();
    await ui.go('activity');
    await ui.page.getByLabel('Order').selectOption('bytesIn');
    await ui.page.locator('tbody tr').first().getByRole('link', { name: '/<i>/' }).waitFor();
    await ui.click('User');
    await ui.page.getByRole('cell', { name: 'root', exact: true }).waitFor();
    await ui.click('Measure space');
    await ui.page.getByRole('row', { name: /^\/<i>\/ .* 391 KiB/ }).waitFor();
    await ui.capture('activity');
  });

  test('activity shows the usage of a prefix quota', async () => {
    await client.kv.put('/<b>/k', 'v');
    await ui.page.getByRole('row', { name: /^\/<b>\/ .*7 B .*1 of 4 .*25%/ }).waitFor();
    await ui.capture('quotas');
    await client.kv.delete('/<b>/k');
  });

  test('a v2 edit detects a conflict and keeps the TTL', async () => {
    await ui.go('keys?api=v2');
    await ui.sees('No keys yet');
    await home.v2('PUT', '/service/leader?value=first&ttl=900');
    await ui.item('/service/').click();
    await ui.item('leader').click();
    await ui.click('Edit');
    await ui.fill('Value', 'mine & é');
    await home.v2('PUT', '/service/leader?value=theirs&ttl=900');
    await ui.click('Save');
    await ui.click('Overwrite with mine');
    await ui.sees(/^TTL$/);
    const { node } = JSON.parse(await home.v2('GET', '/service/leader'));
    assert.deepEqual([node.value, node.ttl > 0], ['mine & é', true]);
    await ui.page.locator('pre.value', { hasText: 'mine & é' }).waitFor();
    await ui.click('Change TTL');
    await ui.submit({ 'TTL in seconds': '' });
    const permanent = JSON.parse(await home.v2('GET', '/service/leader')).node;
    assert.deepEqual([permanent.value, permanent.ttl], ['mine & é', undefined]);
  });

  test('a watch misses nothing while paused', async () => {
    for (const api of ['v2', 'v3']) {
      await ui.go(`watch?api=${api}`);
      await ui.page.getByLabel(api === 'v2' ? 'Directory to watch' : 'Prefix to watch').waitFor();
      await ui.sees('Watching');
      await ui.click('Pause');
      for (const value of ['starting', 'ready'])
        await (api === 'v2' ? home.v2('PUT', `/state?value=${value}`) : client.kv.put('/state', value));
      await ui.click('Resume');
      await ui.sees('2 events');
    }
    await ui.capture('watch');
  });

  test('locks show holder and waiters, and revoking a lease passes the lock on', async () => {
    for (const lease of [0xf00dn, 0xbeefn]) {
      await client.lease.grant(3600, lease);
      await client.kv.put(`/deploy/${lease.toString(16)}`, '', { lease });
    }
    await client.kv.put('/scheduler/abc', 'node-1', { lease: 0xabcn });
    await ui.go('locks');
    for (const name of ['Holder f00d', 'If a lock, waiter 1 beef', 'Leader abc'])
      await ui.page.getByRole('row', { name }).waitFor();
    await ui.capture('locks');
    await ui.page.getByRole('link', { name: 'f00d' }).click();
    await ui.sees('1 lease');
    await ui.capture('leases');
    await ui.page.setViewportSize({ width: 390, height: 844 });
    const { width, height } = (await ui.page.getByRole('link', { name: '/deploy/f00d' }).boundingBox())!;
    assert.ok(width > 4 * height, 'on a phone the key is on one line');
    await ui.page.setViewportSize({ width: 1360, height: 860 });
    await ui.click('Revoke');
    await ui.submit();
    await ui.go('locks');
    await ui.page.getByRole('row', { name: 'Holder beef' }).waitFor();
  });

  test('a user created in the console has exactly the rights of its role', async () => {
    await ui.go('access');
    await ui.click('New role');
    await ui.submit({ Name: 'viewer' });
    await ui.click('Grant permission');
    await ui.submit({ 'Key or prefix': '/config/' });
    await ui.click('New user');
    await ui.submit({ Name: 'vera', Password: 'pw', 'Repeat the password': 'pw' });
    await ui.sees('vera');
    await ui.click('Grant role');
    await ui.page.locator('select').selectOption('viewer');
    await ui.submit();
    await ui.page.getByLabel('Revoke viewer from vera').waitFor();
    await ui.capture('access');

    const vera = await ConsolePage.open(browser, `${home.clientURL}/ui/#/keys?key=${KEY}`);
    await vera.submit({ User: 'vera', Password: 'pw' });
    await vera.item('settings').waitFor();
    assert.deepEqual(await vera.page.getByRole('treeitem').locator('span').allTextContents(), [
      '/config/',
      'checkout/',
      'settings',
    ]);
    await vera.click('Edit');
    await vera.fill('Value', 'draft');
    await client.auth.userChangePassword('vera', 'new');
    await vera.sees('session has expired');
    await vera.submit({ Password: 'new' });
    assert.equal(await vera.page.getByLabel('Value').textContent(), 'draft');
    await vera.click('Save');
    await vera.click('Save anyway');
    await vera.sees('Your roles do not allow this');
    await vera.click('Cancel');
    await vera.click('Discard');
    await vera.fill('Search keys', 'e');
    await vera.item(KEY).waitFor();
    assert.equal(await vera.page.getByRole('treeitem').count(), 1);
    await vera.go('keys?prefix=/config/');
    await vera.sees('Needs the root role');
    await vera.page.getByRole('row', { name: '/config/checkout/ 1 85 B' }).waitFor();
    await vera.go('activity');
    await vera.sees('so it needs the root role');
    await vera.go('access');
    await vera.sees('do not give you access');
    await vera.capture('forbidden');
    await vera.go('cluster');
    await vera.sees('can survive 1 member failure');
    await vera.page.close();
  });

  test('an alarm shows on every page until it is disarmed', async () => {
    const { token } = await home.call('auth/authenticate', { name: 'root', password: passwordOf('root') });
    const memberID = String((await client.cluster.memberList()).members[0]!.ID);
    await fetch(`${home.clientURL}/v3/maintenance/alarm`, {
      method: 'POST',
      headers: { authorization: String(token) },
      body: JSON.stringify({ action: 'ACTIVATE', alarm: 'NOSPACE', memberID }),
    });
    await ui.sees('The NOSPACE alarm is raised');
    await ui.page
      .getByRole('alert')
      .getByText(/alarm disarm/)
      .waitFor();
    await ui.page.getByRole('link', { name: 'Details' }).click();
    await ui.sees(/etcdctl --endpoints \S+ .*alarm disarm/);
    for (const [action, result] of [
      ['Defragment', 'Defragmented m1'],
      ['Compare data', '3 members hold the same data'],
      ['Disarm alarm', 'Disarmed the NOSPACE alarm'],
    ] as const) {
      await ui.click(action);
      await Promise.all([ui.sees(result), ui.submit()]);
    }
    await client.kv.put('/state', 'writable');
  });

  test('maintenance downloads a snapshot, compacts and transfers leadership', async () => {
    await ui.go('maintenance');
    const [download] = await Promise.all([ui.page.waitForEvent('download'), ui.click('Download snapshot')]);
    const file = readFileSync(await download.path());
    assert.deepEqual(createHash('sha256').update(file.subarray(0, -32)).digest(), file.subarray(-32));
    await ui.capture('maintenance');
    await ui.click('Compact history');
    await ui.submit();
    await assert.rejects(client.kv.range({ key: Buffer.from(KEY), revision: 2 }), /compacted/);
    await ui.click('Transfer leadership');
    await ui.page.locator('select').selectOption({ label: home.name });
    await ui.submit();
    await ui.sees(`${home.name} is the leader`);
  });

  test('v2 authentication has its own sign-in, and the snapshot page offers no download without it', async () => {
    await ui.go('access?api=v2');
    await ui.sees('v2 authentication is off');
    await ui.click('New user');
    await ui.submit({ Name: 'root', Password: 'v2-é', 'Repeat the password': 'v2-é' });
    const headers = { authorization: `Basic ${btoa(`root:${passwordOf('root')}`)}` };
    assert.equal((await fetch(`${home.clientURL}/v2/auth/enable`, { method: 'PUT', headers })).status, 200);
    await ui.go('maintenance');
    await ui.sees('needs the v2 root user');
    assert.equal(await ui.page.getByRole('button', { name: 'Download snapshot' }).count(), 0);
    await ui.go('access?api=v2');
    await ui.click('Sign in to v2');
    await ui.submit({ User: 'root', Password: 'v2-é' });
    await ui.sees('guest');
  });

  test('the page survives the death of the leader that served it, and reports each further loss', async () => {
    await ui.click('Switch theme');
    await ui.go('cluster');
    await home.end('SIGKILL');
    await ui.sees('cannot survive another failure');
    await ui.page.getByRole('row', { name: new RegExp(`^${home.name} .*Down`) }).waitFor();
    await ui.page.getByRole('cell', { name: 'Leader', exact: true }).waitFor();
    await ui.page
      .getByRole('cell', { name: /^Quorate \d+\.\d+\.\d/ })
      .first()
      .waitFor();
    await ui.capture('leader-killed');
    await ui.go('keys');
    await ui.click('New key');
    await ui.submit({ Key: 'after', Value: 'failover' });
    assert.equal(await stored('after'), 'failover');
    await ui.go('cluster');
    await cluster.live()[1]!.end('SIGKILL');
    await ui.sees('has lost quorum');
    await ui.go('keys');
    await ui.page.getByRole('alert').getByText('has lost quorum').waitFor();
    assert.equal(await ui.page.locator('.good').count(), 0);
    const visitor = await ConsolePage.open(browser, `${cluster.live()[0]!.clientURL}/ui/`);
    await visitor.page.locator('dialog').getByText('This member has no leader').waitFor();
    await visitor.page.close();
    await cluster.live()[0]!.end('SIGKILL');
    await ui.sees('Disconnected');
    await ui.capture('disconnected');
  });
});
