// What the console's pages show stays current, in view, and on its own page.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { scratch } from '../archive/tools.ts';
import { CertificateAuthority } from '../harness/certificates.ts';
import { launchBrowser, withoutBrowser } from '../harness/chromium.ts';
import { freePort, startMember } from '../harness/process.ts';
import { ConsolePage } from './browser.ts';
import { startConsole } from './start.ts';

describe('pages of the web console', { skip: withoutBrowser }, () => {
  test('a v2 directory is created with a TTL, and TTLs count down', async (t) => {
    const { member, ui } = await startConsole(t);
    const nodeOf = async (path: string) => JSON.parse(await member.v2('GET', path)).node;
    await ui.go('keys?api=v2');
    await ui.click('New key');
    await ui.isRefused({ Key: '/dir/', Value: 'text' }, 'is a directory');
    await ui.click('Cancel');
    await ui.click('New key');
    await ui.submit({ Key: '/dir/', 'TTL in seconds': '7200' });
    await ui.sees('The directory /dir/ expires in');
    assert.equal((await nodeOf('/dir')).dir, true);

    await member.v2('PUT', '/dir/sub/key?value=v&ttl=59');
    await ui.go('keys?api=v2&key=/dir/sub/key');
    await ui.sees('The directory /dir/ expires in');
    const ttl = ui.page.locator('dt:text-is("TTL") + dd');
    await ttl.filter({ hasNotText: await ttl.innerText() }).waitFor();
    await ui.capture('v2-expiry');

    await ui.go('keys?api=v2&prefix=/dir/');
    await ui.sees('Delete prefix');
    await ui.click('Change TTL');
    await ui.submit();
    await ui.page.getByText('expires in').waitFor({ state: 'detached' });
    assert.deepEqual([(await nodeOf('/dir')).ttl, (await nodeOf('/dir/sub/key')).value], [undefined, 'v']);
  });

  test('a long search ignores case in any script, and follows renames', async (t) => {
    const { client, ui } = await startConsole(t);
    await Promise.all(Array.from({ length: 5100 }, (_, at) => client.put(`/filler/${at}`, '')));
    for (const key of ['/z/Ärger-1', '/z/Ärger-2']) await client.put(key, '');
    await ui.go('keys');
    await ui.fill('Search keys', 'äRGER');
    await ui.item('/z/Ärger-1').click();
    await ui.click('Rename');
    await ui.submit({ 'New key': '/z/Ärger-3' });
    await ui.item('/z/Ärger-3').waitFor();
    await client.delete('/z/Ärger-2');
    await ui.item('/z/Ärger-2').waitFor({ state: 'detached' });
    assert.deepEqual(await ui.page.getByRole('treeitem').allTextContents(), ['/z/Ärger-3']);
  });

  test('refusals of maintenance are explained', async (t) => {
    const { cluster, ui } = await startConsole(t, { kinds: ['ours', 'ours', 'ours'] });
    await ui.go('maintenance');
    await ui.click('Compact history');
    await ui.isRefused({ 'Oldest revision to keep': '999' }, 'has not reached that revision yet');
    await ui.click('Cancel');
    await ui.click('Transfer leadership');
    const leader = await cluster.leader();
    const { id } = await cluster.members.find((member) => member !== leader)!.status();
    await leader.call('maintenance/transfer-leadership', { targetID: id });
    await ui.isRefused({}, 'Another member has become the leader');
  });

  test('every link and button is in view in a narrow window', async (t) => {
    const { client, ui } = await startConsole(t, { hasAuth: true });
    const role = 'a-role-with-a-long-name-'.repeat(4);
    await client.auth.roleAdd(role);
    await client.auth.userGrantRole('root', role);
    await ui.go('access');
    await ui.page.getByLabel(`Revoke ${role} from root`).waitFor();
    for (const width of [390, 700, 950]) {
      await ui.page.setViewportSize({ width, height: 860 });
      for (const control of await ui.page.locator('a, button').all()) {
        const box = (await control.boundingBox())!;
        assert.ok(box.x + box.width <= width, `${await control.textContent()} at ${width} px`);
      }
    }
  });

  test('the scroll position and a filter stay behind on their page', async (t) => {
    const { client, ui } = await startConsole(t);
    for (let id = 1n; id <= 40n; id++) await client.lease.grant(600, 0xa00n + id);
    await ui.page.setViewportSize({ width: 1360, height: 300 });
    await ui.go('leases?id=a01');
    await ui.sees('1 lease');
    await ui.go('leases');
    await ui.sees('40 leases');
    await ui.page.evaluate('scrollTo(0, 200)');
    await ui.go('maintenance');
    await ui.sees('Download snapshot');
    assert.equal(await ui.page.evaluate('scrollY'), 0);
  });

  test('the console works over TLS', async (t) => {
    const directory = scratch(t);
    const authority = new CertificateAuthority(directory, 'ca');
    const { cert, key } = authority.issue('member', {
      commonName: 'member',
      alternativeNames: ['IP:127.0.0.1'],
    });
    const clientPort = await freePort();
    const secure = `https://127.0.0.1:${await freePort()}`;
    const member = await startMember({
      dataDir: join(directory, 'data'),
      clientPort,
      peerPort: await freePort(),
      args: [
        `--listen-client-urls=http://127.0.0.1:${clientPort},${secure}`,
        `--cert-file=${cert}`,
        `--key-file=${key}`,
      ],
    });
    const browser = await launchBrowser();
    t.after(() => Promise.all([browser.close(), member.end('SIGKILL')]));
    const ui = new ConsolePage(await browser.newPage({ ignoreHTTPSErrors: true }));
    await ui.page.goto(`${secure}/ui/#/keys`);
    await ui.sees(/^Live$/);
    await ui.click('New key');
    await ui.submit({ Key: 'key', Value: 'over TLS' });
    await ui.sees(/^Modified$/);
    await member.put('key', 'changed');
    await ui.sees('changed');
    assert.deepEqual(ui.errors, []);
  });
});
