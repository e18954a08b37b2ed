// How the console shows and edits data, in Chromium. The cases share one page and run in order.
import assert from 'node:assert/strict';
import { after, afterEach, before, describe, test } from 'node:test';
import { EtcdClient } from '@quorate/client';
import { PermissionType } from '@quorate/proto';
import type { Browser, Locator } from 'playwright-core';
import { CHEAP_BCRYPT, passwordOf, Session } from '../auth/session.ts';
import { launchBrowser, withoutBrowser } from '../harness/chromium.ts';
import { TestCluster } from '../harness/cluster.ts';
import { ConsolePage } from './browser.ts';
import { recorded } from './kubernetes-objects.ts';

const MARKUP = '<img src=x onerror=alert(1)>';

describe('data in the web console', { skip: withoutBrowser }, () => {
  let cluster: TestCluster;
  let client: EtcdClient;
  let browser: Browser;
  let ui: ConsolePage;
  const downloads: string[] = [];
  const put = (key: string, value: string): Promise<unknown> =>
    client.kv.put(key, Buffer.from(value, 'latin1'));
  const card = (name: string): Locator =>
    ui.page.locator('.card', { has: ui.page.getByRole('link', { name, exact: true }) });
  const cardShows = (name: string, hasText: RegExp): Promise<void> =>
    card(name).filter({ hasText }).waitFor();
  const open = async (key: string, query = ''): Promise<void> => {
    await ui.go(`keys?key=${key}${query}`);
    await ui.page.locator('h2', { hasText: key }).waitFor();
    await ui.sees(/^Modified$/);
  };

  before(async () => {
    cluster = await TestCluster.start({ kinds: ['ours'], args: CHEAP_BCRYPT });
    const member = cluster.members[0]!;
    const session = Session.connect(member);
    await session.enableAuth().finally(() => session.close());
    client = new EtcdClient({
      endpoints: [member.clientURL],
      username: 'root',
      password: passwordOf('root'),
    });
    browser = await launchBrowser();
    ui = await ConsolePage.open(browser, `${member.clientURL}/ui/#/keys`);
    ui.page.on('request', (request) =>
      downloads.push(...(/(?<=\/ui\/)\w+(?=-\w+\.js$)/.exec(request.url()) ?? [])),
    );
    await ui.submit({ User: 'root', Password: passwordOf('root') });
  });
  afterEach(async () => {
    assert.deepEqual(ui.errors.splice(0), []);
    assert.equal(await ui.page.locator('main img[src=x]').count(), 0);
  });
  after(async () => {
    client?.close();
    await Promise.all([browser?.close(), cluster?.dispose()]);
  });

  test('a Kubernetes object is YAML in its value, on the watch page and in its history', async () => {
    const { key, value, yaml } = recorded('Deployment');
    await put(key, value);
    assert.deepEqual(downloads, []);
    await open(key);
    const shown = await ui.page.locator('.object pre').innerText();
    assert.equal(
      shown.replace('  managedFields: (folded)\n', ''),
      yaml.replace(/(?<=resourceVersion: ")\d+/, '2'),
    );
    assert.deepEqual(downloads, ['decode']);
    await ui.capture('kubernetes');
    await ui.click('(folded)');
    await ui.sees('manager: kubectl');

    await ui.go('watch');
    await ui.sees('Watching');
    await put(key, value.replace('\x08\x05\x12', '\x08\x07\x12'));
    await ui.sees('replicas: 7');
    await put(recorded('ConfigMap').key, recorded('ConfigMap').value);
    await ui.sees(`_c: ${MARKUP}`);
    await ui.capture('kubernetes-watch');
    await ui.click('Deployment (apps/v1)');
    await ui.sees('replicas: 7');

    await open(key);
    await ui.click('History');
    await ui.sees(/- +replicas: 5\s*\+ +replicas: 7/);
    await ui.capture('kubernetes-history');
    await ui.click('Edit raw');
    for (const name of ['Control+End', 'f', 'f', 'Control+Enter'])
      await ui.page.getByLabel('Value').press(name);
    await ui.sees('Save invalid Kubernetes data?');
    for (const name of ['Cancel', 'Discard']) await ui.click(name);
  });

  test("a Secret's data is nowhere in the page until it is clicked, and an encrypted one names its provider", async () => {
    const { key, value } = recorded('Secret');
    const seesHidden = async (text: string): Promise<void> => {
      await ui.sees(text);
      assert.doesNotMatch(await ui.page.content(), new RegExp(`correct-|${btoa('correc')}`));
    };
    await ui.go('watch');
    await ui.sees('Watching');
    for (const version of [value, value.replaceAll('horse', 'mouse')]) await put(key, version);
    await seesHidden('password: (hidden)');
    await open(key);
    await seesHidden('password: (hidden)');
    await ui.click('(hidden)');
    await ui.sees(btoa('correct-mouse'));
    await ui.click('History');
    await seesHidden('password: (hidden, changed)');
    await client.kv.delete(key);
    await ui.go('keys?prefix=/registry/secrets/');
    await ui.sees('Nothing stored here');
    await ui.click('Undelete');
    await ui.page.getByRole('radio').first().waitFor();
    await ui.click('Review changes');
    await seesHidden('password: (hidden)');
    await ui.capture('secret');
    await ui.click('Cancel');
    await put(key, 'k8s:enc:aescbc:v1:key1:\xff');
    await open(key);
    await ui.sees('provider aescbc v1 and the key "key1"');
  });

  test('the editor highlights, folds and searches, and asks before it saves a syntax error', async () => {
    for (const [syntax, value] of [
      ['JSON', `{\n  "name": "${MARKUP}",\n  "replicas": 1\n}`],
      ['YAML', `web:\n  name: ${MARKUP}\n  replicas: 1\n`],
    ] as const) {
      const key = `/app/${syntax}`;
      await put(key, value);
      await open(key);
      await ui.click('Edit');
      await ui.page.locator('.cm-line span', { hasText: 'replicas' }).waitFor();
      await ui.page.getByTitle('Fold line', { exact: true }).first().click();
      await ui.page.locator('.cm-foldPlaceholder').click();
      await ui.click('Find');
      await ui.page.keyboard.type('1');
      await ui.page.keyboard.press('Enter');
      await ui.page.locator('.cm-searchMatch-selected').waitFor();
      await ui.capture(`editor-${syntax}`);
      for (const name of ['Escape', 'Control+End', '2', '/', 'Control+Enter'])
        await ui.page.keyboard.press(name);
      await ui.sees(`Save invalid ${syntax}?`);
      assert.equal(await client.get(key), value);
      await ui.submit();
      assert.equal(await client.get(key), `${value}2/`);
    }
  });

  test('a value that is saved unchanged keeps its bytes', async () => {
    for (const [index, value] of [
      '\xef\xbb\xbfa: 1 \r\nb:\t\xe2\x80\xa8\xc2\xa0\n\n',
      'a\rb\xff',
    ].entries()) {
      await put(`/same/${index}`, value);
      const stored = await client.kv.get(`/same/${index}`);
      await open(`/same/${index}`);
      await ui.click('Edit');
      for (const name of ['0', 'Backspace', 'Control+Enter']) await ui.page.getByLabel('Value').press(name);
      await ui.sees(/^Modified$/);
      assert.deepEqual(await client.kv.get(`/same/${index}`), stored);
    }
  });

  test('typing keeps tabs and a byte order mark', async () => {
    for (const [at, [before, keys, after]] of (
      [
        ['all:\n\tfirst', 'Control+End Enter x', 'all:\n\tfirst\n\tx'],
        ['a\tb', 'ArrowRight Shift+Enter', 'a\n\tb'],
        ['[\n\t{}]', 'Control+End ArrowLeft Backspace Enter }', '[\n\t{\n\t}]'],
        ['\ufeffa', 'Enter Control+Home x', '\ufeffx\na'],
        ['\ufeffa', 'Control+End Enter b', '\ufeffa\nb'],
      ] as const
    ).entries()) {
      await put(`/blank${at}`, Buffer.from(before).toString('latin1'));
      await open(`/blank${at}`);
      await ui.click('Edit');
      const editor = ui.page.getByLabel('Value', { exact: true });
      for (const name of [...keys.split(' '), 'Control+Enter']) await editor.press(name);
      await ui.sees(/^Modified$/);
      assert.equal(Buffer.from((await client.kv.get(`/blank${at}`))!.value).toString(), after);
    }
  });

  test('Indent JSON keeps a byte order mark', async () => {
    await put('/bom', '\xef\xbb\xbf{"a":1}');
    await open('/bom');
    for (const name of ['Edit', 'Indent JSON', 'Save']) await ui.click(name);
    await ui.sees(/^Modified$/);
    assert.equal(Buffer.from((await client.kv.get('/bom'))!.value).toString(), '\ufeff{\n  "a": 1\n}');
  });

  test('Ctrl+Enter saves an object although the editor and the decoder cannot be downloaded', async (t) => {
    const { value } = recorded('ConfigMap');
    await put('/object', value);
    const tab = await ConsolePage.open(browser, `${cluster.members[0]!.clientURL}/ui/#/keys?key=/object`);
    t.after(() => tab.page.close());
    await tab.page.route(/\/(codemirror|decode)-\w+\.js$/, (route) => route.abort());
    await tab.submit({ User: 'root', Password: passwordOf('root') });
    await tab.click('Edit raw');
    for (const name of ['Control+End', 'f', 'f', 'Control+Enter'])
      await tab.page.locator('textarea').press(name);
    await tab.sees('Save without a check?');
    await tab.submit();
    assert.equal(Buffer.from((await client.kv.get('/object'))!.value).toString('latin1'), `${value}\xff`);
  });

  test('copy, rename and a new TTL take one revision each, and lose to another writer', async () => {
    const { ID: lease } = await client.lease.grant(3600);
    await client.kv.put('/app/a', 'first', { lease });
    await open('/app/a');
    for (const [action, label] of [
      ['Copy', 'New key'],
      ['Rename', 'New key'],
      ['Change TTL', 'TTL in seconds'],
    ] as const) {
      await ui.click(action);
      await ui.fill(label, '600');
      await client.kv.put('/app/a', `before ${action}`, { lease });
      await ui.click(action);
      await ui.sees('The key has changed');
      await ui.click('Cancel');
      await ui.sees(`before ${action}`);
    }
    assert.equal(await client.get('600'), undefined);
    const { modRevision, value } = (await client.kv.get('/app/a'))!;
    await ui.click('Rename');
    await ui.fill('New key', '/app/JSON');
    await ui.click('Rename');
    await ui.sees('already exists');
    await ui.capture('rename');
    await ui.submit({ 'New key': '/app/b' });
    await open('/app/b');
    await ui.click('Copy');
    await ui.submit({ 'New key': '/app/c' });
    await open('/app/c');
    await ui.click('Change TTL');
    await ui.submit({ 'TTL in seconds': '600' });
    const [a, b, c] = await Promise.all(['a', 'b', 'c'].map((name) => client.kv.get(`/app/${name}`)));
    assert.deepEqual(
      [a, b?.lease, b?.modRevision, c?.modRevision, c?.value],
      [undefined, lease, modRevision + 1, modRevision + 3, value],
    );
    await ui.sees(c!.lease.toString(16));
    await ui.sees(/^(9|10) min$/);
    await ui.click('Change TTL');
    await ui.submit({ 'TTL in seconds': '' });
    assert.equal((await client.kv.get('/app/c'))?.lease, 0n);
  });

  test('folders have counts with any separator, and a link opens a key beyond the first page', async () => {
    await Promise.all(Array.from({ length: 130 }, (_, index) => put(`user:${100 + index}.name`, '')));
    await open('user:220.name', '&separator=:');
    await ui.item('user:').getByText('130').waitFor();
    const { y } = (await ui.item('220.name').boundingBox())!;
    assert.ok(y > 0 && y < 860, 'the key is scrolled into view');
    await ui.capture('deep-link');
    for (const last of ['199.name', '219.name']) {
      await ui.item('Show more in between').click();
      await ui.item(last).waitFor();
    }
    assert.equal(await ui.page.locator('.branch [role=treeitem]').count(), 130);
    await ui.page.getByLabel('Separator').selectOption('.');
    await ui.page.getByRole('treeitem', { name: 'name', exact: true, selected: true }).waitFor();
    await ui.page.getByLabel('Separator').selectOption('/');
  });

  test("semaphores, queues and schedules appear as the client's recipes left them", async () => {
    const options = { ttlSeconds: 600, onError() {} };
    const pool = client.semaphore('/pool', 2);
    const first = await pool.acquire({ ttlSeconds: 600 });
    await pool.tryAcquire({ ttlSeconds: 600 });
    const third = pool.acquire({ ttlSeconds: 600 });
    const queue = client.queue('/app/emails');
    for (const job of ['welcome', 'receipt']) await queue.push(job);
    const consumer = queue.consume(
      () => Promise.reject(new Error(MARKUP, { cause: new Error('mailbox full') })),
      { ...options, maxDeliveries: 1 },
    );
    const schedule = client.schedule('/report', '* * * * * *', () => {}, options);
    await ui.go('locks');
    await cardShows('/app/emails', /Dead2.*<img.*Caused by .*mailbox full/s);
    await consumer.stop();
    for (const job of ['invoice', 'newsletter']) await queue.push(job);
    await queue.push('reminder', { delayMs: 3_600_000 });
    await queue.take({ ttlSeconds: 600 });
    await cardShows('/app/emails', /Running1Waiting1Delayed1Dead2.*Runninginvoice.*Waitingnewsletter/);
    await cardShows('/pool', /Semaphore2 permits · 2 held · 1 waiting.*Holder.*Holder.*Waiter 1/);
    await cardShows('/report', new RegExp(`Leader.*:${process.pid}.*Last tick\\d{4}-`));
    await ui.capture('recipes');

    await Promise.all([schedule.stop(), first.release(), third]);
    await ui.click('Retry');
    await ui.submit();
    const { value, deliveries } = await queue.take({ ttlSeconds: 600 });
    assert.deepEqual([value, deliveries, await queue.deadLetters.size()], ['receipt', 1, 1]);
    await cardShows('/pool', /2 held · 0 waiting.*do not tell how many permits/);
    await cardShows('/report', /No replica is running/);
    assert.equal(await ui.page.locator('main .card').count(), 3);
  });

  test("an edit of a lock's key says what it does, and whatever blocks a lock is listed", async () => {
    for (const [name, value] of Object.entries({ rollout: '', primary: 'node-1' })) {
      const { ID: lease } = await client.lease.grant(600);
      const key = `${name}/${lease.toString(16)}`;
      await client.kv.put(key, value, { lease });
      await ui.go(`keys?prefix=${name}/`);
      await ui.click('Delete prefix');
      await ui.sees(`This affects the lock, election or semaphore ${name}`);
      await ui.click('Cancel');
      await ui.click('New key');
      await ui.page.locator('dialog').waitFor();
      await ui.page.keyboard.type('note\n');
      await ui.sees(`${name}/note would block the lock`);
      await ui.click('Cancel');
      await open(key);
      for (const verb of ['Delete', 'Rename', 'Change TTL']) {
        await ui.click(verb);
        await ui.sees('Its owner loses the lock');
        if (verb !== 'Change TTL') await ui.click('Cancel');
      }
      await ui.capture('lock-ttl');
      await ui.submit({ 'TTL in seconds': value && '3600' });
      await client.lease.revoke(lease);
    }
    await put('orders/1234567890abcdef', 'an order');
    await ui.go('locks');
    for (const name of ['rollout', 'primary']) await cardShows(name, /Blocked.*Other key in the way/);
    assert.equal(await card('orders').count(), 0);
    await ui.capture('blocked');
    await ui.fill('Look up by name or prefix', 'orders');
    await cardShows('orders', /Blocked/);
  });

  test('typing replaces a prefilled field, and Escape asks before it discards text', async () => {
    const dialog = ui.page.locator('dialog');
    const pressEscape = (reply: 'accept' | 'dismiss'): Promise<unknown> =>
      Promise.all([
        ui.page.waitForEvent('dialog').then((question) => question[reply]()),
        ui.page.keyboard.press('Escape'),
      ]);
    await put('draft', 'v');
    await open('draft');
    await ui.click('Rename');
    await dialog.press('Escape');
    await dialog.waitFor({ state: 'detached' });
    await ui.click('Rename');
    await dialog.waitFor();
    await ui.page.keyboard.type('final');
    for (let count = 0; count < 3; count++) await pressEscape('dismiss');
    assert.equal(await dialog.getByRole('textbox').inputValue(), 'final');
    await pressEscape('accept');
    await ui.click('New key');
    await ui.fill('Value', 'a long text');
    await pressEscape('accept');
    await dialog.waitFor({ state: 'detached' });
  });

  test('a reader of one prefix sees only its recipes and counts, and can change nothing', async () => {
    await client.auth.roleAdd('reader');
    await client.auth.roleGrantPermission('reader', {
      permType: PermissionType.READ,
      key: Buffer.from('/app/'),
      rangeEnd: Buffer.from('/app0'),
    });
    await client.auth.userAdd({ name: 'vera', password: 'pw' });
    await client.auth.userGrantRole('vera', 'reader');
    await ui.go('locks');
    await ui.click('Sign out root');
    await ui.submit({ User: 'vera', Password: 'pw' });
    const isRefused = async (action: string, fields: Record<string, string> = {}): Promise<void> => {
      await ui.click(action);
      for (const [label, text] of Object.entries(fields)) await ui.fill(label, text);
      await ui.page.locator('dialog [type=submit]').click();
      await ui.sees('Your roles do not allow this');
      await ui.click('Cancel');
    };
    await isRefused('Retry');
    assert.equal(await ui.page.locator('main .card').count(), 1);
    await open('/app/b');
    await ui.item('/app/').getByText(/^\d+$/).waitFor();
    await isRefused('Rename', { 'New key': '/app/d' });
    await isRefused('Change TTL', { 'TTL in seconds': '1' });
  });
});
