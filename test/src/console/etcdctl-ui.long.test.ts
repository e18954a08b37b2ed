// `etcdctl ui`: its guards, a member that requires client certificates, and Go etcd.
import assert from 'node:assert/strict';
import { get } from 'node:http';
import { join } from 'node:path';
import { after, test } from 'node:test';
import type { Browser } from 'playwright-core';
import { CHEAP_BCRYPT, passwordOf, Session } from '../auth/session.ts';
import { CertificateAuthority } from '../harness/certificates.ts';
import { launchBrowser, withoutBrowser } from '../harness/chromium.ts';
import { programOf, TestCluster, type TestMember } from '../harness/cluster.ts';
import { freePort, startMember, temporaryDirectory } from '../harness/process.ts';
import { missing, NEWER_GO_ETCD } from '../harness/tools.ts';
import { startGrpcProxy } from '../proxy/fixtures.ts';
import { ConsolePage, startEtcdctlUi } from './browser.ts';

let browser: Browser | undefined;
after(() => browser?.close());

async function open(url: URL): Promise<ConsolePage> {
  browser ??= await launchBrowser();
  return ConsolePage.open(browser, url.href);
}

async function createKey(ui: ConsolePage, api: string): Promise<void> {
  await ui.go(`keys?api=${api}`);
  await ui.sees('No keys yet');
  await ui.sees(/^Live$/);
  await ui.click('New key');
  await ui.submit({ Key: '/a/b', Value: 'relayed' });
  await ui.item('b').waitFor();
  await ui.sees('relayed');
}

test('a member with client certificates and no console of its own', async (t) => {
  const directory = temporaryDirectory();
  const authority = new CertificateAuthority(directory.path, 'ca');
  const { cert, key } = authority.issue('root', { commonName: 'root', alternativeNames: ['IP:127.0.0.1'] });
  const clientPort = await freePort();
  const [plain, secure] = [`http://127.0.0.1:${clientPort}`, `https://127.0.0.1:${await freePort()}`];
  const member = await startMember({
    dataDir: join(directory.path, 'data'),
    clientPort,
    peerPort: await freePort(),
    args: [
      `--listen-client-urls=${plain},${secure}`,
      `--cert-file=${cert}`,
      `--key-file=${key}`,
      `--trusted-ca-file=${authority.cert}`,
      '--client-cert-auth',
      '--enable-ui=false',
      ...CHEAP_BCRYPT,
    ],
  });
  t.after(() => member.dispose().then(directory.dispose));
  const session = Session.connect(member);
  await session.enableAuth().finally(() => session.close());
  assert.equal((await fetch(`${plain}/ui/`)).status, 404);
  const { url, stop } = await startEtcdctlUi([
    `--endpoints=https://127.0.0.1:${await freePort()},${secure}`,
    `--cert=${cert}`,
    `--key=${key}`,
    `--cacert=${authority.cert}`,
  ]);
  t.after(stop);

  await t.test('requests need the token, a loopback Host and the same Origin', async () => {
    const status = (path: string, headers: Record<string, string>): Promise<number | undefined> =>
      new Promise((resolve, reject) =>
        get(url.origin, { path, headers }, (response) => resolve(response.resume().statusCode)).on(
          'error',
          reject,
        ),
      );
    const token = { 'x-console-token': url.searchParams.get('token')! };
    for (const path of ['/metrics', '/v2/keys/', '/ui/config.json']) {
      assert.equal(await status(path, { ...token, origin: url.origin }), 200);
      for (const headers of [
        {},
        { 'x-console-token': 'wrong' },
        { ...token, host: 'other.example' },
        { ...token, origin: 'null' },
      ]) {
        assert.equal(await status(path, headers), 403);
      }
    }
    assert.equal(await status('/ui/../metrics', {}), 404);
    assert.equal(await status('/members/1/metrics', token), 503);
    assert.equal(
      (await fetch(`${url.origin}/v3/kv/put`, { method: 'POST', headers: token, body: '{' })).status,
      400,
    );
  });

  await t.test("the page acts as the certificate's user", { skip: withoutBrowser }, async () => {
    const ui = await open(new URL('/ui/', url));
    await ui.sees('token is missing');
    await ui.page.goto(url.href);
    await ui.sees(/Expires in 4\d h/);
    assert.doesNotMatch(ui.page.url(), /token/);
    await createKey(ui, 'v3');
    await ui.go('activity');
    await ui.page.getByRole('link', { name: '/a/', exact: true }).waitFor();
    assert.deepEqual(ui.errors, []);
    await ui.page.close();
  });
});

for (const kind of ['go', 'newer-go'] as const) {
  test(`${kind} etcd with --user`, {
    skip: withoutBrowser || missing(...programOf(kind)),
  }, async (t) => {
    const cluster = await TestCluster.start({ kinds: [kind, kind], args: CHEAP_BCRYPT });
    t.after(() => cluster.dispose());
    const member = cluster.members[0]!;
    const session = Session.connect(member);
    await session.enableAuth().finally(() => session.close());
    const { url, stop } = await startEtcdctlUi([
      `--endpoints=${member.clientURL}`,
      `--user=root:${passwordOf('root')}`,
    ]);
    t.after(stop);
    const ui = await open(url);
    await ui.sees('2 of 2 voting members are up');
    await ui.page.getByRole('row', { name: /^m2 .* of 2 GiB/ }).waitFor();
    await createKey(ui, 'v3');
    await ui.click('Delete');
    await ui.submit();
    // The history then ends after the prefix's last event.
    await ui.click('New key');
    await ui.submit({ Key: 'other' });
    await ui.go('keys?prefix=/a/');
    await ui.click('Undelete');
    await ui.sees('deleted "/a/b"');
    await ui.click('Review changes');
    await ui.click('Write 1 change');
    await ui.item('/a/').waitFor();
    await ui.sees('Not reported by this member');
    await ui.go('activity');
    await ui.sees('records no activity');
    if (kind === 'go') {
      await createKey(ui, 'v2');
      await ui.go('maintenance');
      await ui.click('Download snapshot');
      await ui.sees('leaves its v2 keys out of a snapshot');
      await ui.go('access?api=v2');
      await ui.click('New role');
      await ui.submit({ Name: 'app' });
      await ui.click('Grant permission');
      await ui.submit({ 'Key or prefix': '/a/' });
      await ui.sees('read /a/*');
    } else {
      await ui.go('keys?api=v2');
      await ui.sees('does not serve the v2 API');
      await ui.go('maintenance');
      await Promise.all([ui.page.waitForEvent('download'), ui.click('Download snapshot')]);
      await cluster.members[1]!.end('SIGKILL');
      await ui.click('Download snapshot');
      await ui.sees(/No quorum has confirmed.*--consistency s/);
    }
    assert.deepEqual(ui.errors, []);
    await ui.page.close();
  });
}

test('the charts fill at once, and v2 is offered only if it is on', { skip: withoutBrowser }, async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours'], args: ['--enable-v2=false'] });
  t.after(() => cluster.dispose());
  browser ??= await launchBrowser();
  const page = await browser.newPage({ viewport: { width: 1360, height: 860 } });
  t.after(() => page.close());
  const ui = new ConsolePage(page);
  // The page's clock advances by less than one regular poll, however slow this machine is.
  await page.clock.install({ time: 0 });
  await page.clock.pauseAt(Date.now());
  await page.goto(`${cluster.members[0]?.clientURL}/ui/`);
  await ui.sees('Members');
  const legend = page.locator('.legend', { hasText: /^v3 [\d.,]+\/s$/ });
  await page.clock.runFor(400);
  await legend.waitFor();
  await page.clock.resume();
  assert.equal(await page.locator('.legend', { hasText: 'v2' }).count(), 0);
  for (const [route, title] of [
    ['keys', 'The v3 key space'],
    ['watch', 'Prefix to watch'],
    ['access', 'Who may read'],
  ] as const) {
    await ui.go(route);
    await page.getByText(title).or(page.getByLabel(title)).first().waitFor();
    assert.doesNotMatch(await page.innerText('body'), /\bv2\b/);
  }
  await ui.go('keys?api=v2');
  await ui.sees('does not serve the v2 API');
  assert.deepEqual(ui.errors, []);
});

test('a mixed cluster, through a Go member and through a proxy with a namespace', {
  skip: withoutBrowser || missing(NEWER_GO_ETCD),
}, async (t) => {
  const cluster = await TestCluster.start({
    kinds: ['ours', 'newer-go', 'newer-go'],
    args: ['--unsafe-no-fsync'],
  });
  t.after(() => cluster.dispose());
  const [ours, go] = cluster.members as [TestMember, TestMember];
  for (const value of ['x'.repeat(100_000), '']) await ours.put('team/churn/k', value);
  const openAt = async (endpoint: string): Promise<ConsolePage> => {
    const { url, stop } = await startEtcdctlUi([`--endpoints=${endpoint}`]);
    t.after(stop);
    return open(url);
  };

  const proxied = await openAt((await startGrpcProxy(t, ours.clientURL, '--namespace=team/')).url);
  await proxied.sees('3 of 3 voting members are up');
  await proxied.sees('No problems found');
  await proxied.capture('proxy');
  await proxied.go('keys');
  await proxied.sees('Not reported through a proxy');
  await proxied.page.getByRole('row', { name: /^churn\/ 1 / }).waitFor();
  await proxied.sees(/^Live$/);
  assert.deepEqual(proxied.errors, []);
  await proxied.page.close();

  const ui = await openAt(go.clientURL);
  await ui.go('keys');
  await ui.page.getByRole('row', { name: /^team\/ .* 98 KiB/ }).waitFor();
  await ui.page.close();
});
