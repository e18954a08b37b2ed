// The console writes what it has shown, and loses no text.
import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { EtcdClient } from '@quorate/client';
import { withoutBrowser } from '../harness/chromium.ts';
import { eventually } from '../harness/cluster.ts';
import type { ConsolePage } from './browser.ts';
import { startConsole } from './start.ts';

const keyFile = (keys: Readonly<Record<string, string>>): Buffer =>
  Buffer.from(JSON.stringify({ prefix: '/', keys }));

async function edit(ui: ConsolePage, key: string, text: string): Promise<void> {
  await ui.go(`keys?key=${key}`);
  await ui.page.locator('h2', { hasText: key }).waitFor();
  await ui.click('Edit');
  await ui.fill('Value', text);
}

const keysOf = async (client: EtcdClient): Promise<string[]> =>
  (await client.kv.getPrefix('/')).map(({ key }) => Buffer.from(key).toString());

describe('changes in the web console', { skip: withoutBrowser }, () => {
  test('a review shows every difference, and asks before it writes broken JSON', async (t) => {
    const { client, ui } = await startConsole(t);
    const json = (first: string, last: string): string =>
      JSON.stringify({ first, pad: 'x'.repeat(400), last });
    const lines = (word: string): string => Array.from({ length: 30 }, (_, at) => `${word} ${at}`).join('\n');
    await client.put('/json', json('old', 'theirs'));
    await client.put('/lines', lines('old'));
    await ui.go('keys');
    await ui.click('Import');
    await ui.reviewImport(
      keyFile({
        '/json': json('mine', 'old'),
        '/lines': lines('new'),
        '/new': `{"pad":"${'x'.repeat(400)}",end}`,
      }),
    );
    for (const text of [
      /\+ +"first": "mine"/,
      /- +"last": "theirs"/,
      '+ new 29',
      ',end}',
      '/new is not valid JSON',
    ])
      await ui.sees(text);
    await ui.capture('review');
    await ui.click('Write 3 changes');
    assert.equal(await client.get('/new'), undefined);
    await ui.page.getByLabel('Write the invalid value anyway').check();
    await ui.submit();
    assert.equal(await client.get('/json'), json('mine', 'old'));
  });

  test('the same new field on both sides is a conflict', async (t) => {
    const { client, ui } = await startConsole(t);
    await client.put('/key', '{"a":1,"b":2,"c":3}');
    await edit(ui, '/key', '{"new":"mine","a":1,"b":2,"c":3}');
    await client.put('/key', '{"a":1,"b":2,"c":3,"new":"theirs"}');
    await ui.click('Save');
    await ui.sees('is compared with yours');
    assert.equal(await ui.page.getByRole('button', { name: 'Merge and save' }).count(), 0);
  });

  test('text that is typed during a save is kept, also after a merge', async (t) => {
    const { client, ui } = await startConsole(t);
    const typeDuring = async (button: string, text: string): Promise<void> => {
      const { arrived, release } = await ui.hold('/v3/kv/txn', /request_put/);
      await ui.click(button);
      await arrived;
      await ui.fill('Value', text);
      release();
      await ui.page.locator('button:disabled').first().waitFor({ state: 'detached' });
    };
    await client.put('/key', 'a=0\nb=0\n');
    await edit(ui, '/key', 'a=1\nb=0\n');
    await typeDuring('Save', 'a=2\nb=0\n');
    assert.equal(await client.get('/key'), 'a=1\nb=0\n');
    await client.put('/key', 'a=1\nb=theirs\n');
    await ui.click('Save');
    await typeDuring('Merge and save', 'a=3\nb=0\n');
    assert.equal(await client.get('/key'), 'a=2\nb=theirs\n');
    await ui.click('Merge and save');
    await ui.sees(/^Modified$/);
    assert.equal(await client.get('/key'), 'a=3\nb=theirs\n');

    await ui.click('New key');
    await ui.fill('Key', '/new');
    await ui.reply('dismiss', () => typeDuring('Create', 'typed later'));
    assert.equal(await ui.page.getByLabel('Value').textContent(), 'typed later');
  });

  test('a save that has been sent cannot be discarded', async (t) => {
    const { client, ui } = await startConsole(t);
    await client.put('/key', 'old');
    await edit(ui, '/key', 'new');
    const { arrived, release } = await ui.hold('/v3/kv/txn', /request_put/);
    await ui.click('Save');
    await arrived;
    assert.ok(await ui.page.getByRole('button', { name: 'Discard' }).isDisabled());
    release();
    await ui.sees('Saved');
  });

  test('a filled form asks before a reload or another page discards it, and closes with its page', async (t) => {
    const { ui } = await startConsole(t);
    await ui.go('keys');
    await ui.click('New key');
    await ui.fill('Value', 'a long text');
    assert.match(await ui.reply('dismiss', () => ui.page.evaluate('location.reload()')), /^beforeunload/);
    assert.match(await ui.reply('dismiss', () => ui.go('leases')), /Discard/);
    assert.equal(await ui.page.getByLabel('Value').textContent(), 'a long text');
    await ui.reply('accept', () => ui.go('leases'));
    await ui.page.locator('dialog').waitFor({ state: 'detached' });
  });

  test('a new key with broken JSON needs consent, and a refused one leaves no lease', async (t) => {
    const { client, ui } = await startConsole(t, { args: ['--prefix-quota=/full/=1keys'] });
    await client.put('/full/one', '');
    await ui.go('keys');
    await ui.click('New key');
    const create = () =>
      ui.isRefused({ Key: '/full/two', Value: '{"a":', 'TTL in seconds': '600' }, 'Nothing was saved');
    assert.match(await ui.reply('dismiss', create), /not valid JSON/);
    await ui.isRefused({ Value: '{}' }, 'quota exceeded');
    assert.deepEqual([await keysOf(client), (await client.lease.list()).leases], [['/full/one'], []]);
  });

  test('a revocation stops at keys that it has not shown, and a lock is released from its card', async (t) => {
    const { client, ui } = await startConsole(t);
    const claim = await client.lock('/deploy');
    await ui.go('locks');
    await ui.click('Release');
    await ui.sees('This deletes its 1 key');
    await client.kv.put('/late', '', { lease: claim.lease });
    await ui.isRefused({}, 'The lease now has 2 keys');
    await ui.click('Cancel');
    assert.equal((await keysOf(client)).length, 2);
    await ui.click('Release');
    await ui.page.locator('dialog').getByText('/late').waitFor();
    await ui.submit();
    await eventually('the holder to notice', 30_000, async () => claim.signal.aborted || undefined);
    assert.deepEqual(await keysOf(client), []);
  });

  test('Cancel stops a delete until it is sent, and a later failure is reported', async (t) => {
    const { client, member, ui } = await startConsole(t);
    await client.put('/dir/key', '');
    const writes: string[] = [];
    ui.page.on(
      'request',
      (request) => /delete_range/.test(request.postData() ?? '') && writes.push(request.url()),
    );
    await ui.go('keys?prefix=/dir/');
    await ui.click('Delete prefix');
    await ui.sees('Delete 1 key?');
    const count = await ui.hold('/v3/kv/range', new RegExp(`${btoa('/dir/')}.*count_only`));
    await ui.click('Delete 1 key');
    await count.arrived;
    await ui.click('Cancel');
    count.release();

    await ui.click('Delete prefix');
    await ui.sees('Delete 1 key?');
    assert.deepEqual([writes, await keysOf(client)], [[], ['/dir/key']]);
    const write = await ui.hold('/v3/kv/txn', /delete_range/);
    await ui.click('Delete 1 key');
    await ui.sees('cannot be cancelled');
    assert.equal(await ui.page.getByRole('button', { name: 'Cancel' }).count(), 0);
    await ui.click('Close');
    await member.end('SIGKILL');
    write.release();
    await ui.sees('The outcome is unknown: Delete 1 key');
  });

  test('Undelete offers the latest delete first, and touches only its keys', async (t) => {
    const { client, ui } = await startConsole(t);
    for (const key of ['/one/a', '/two/a', '/small/a', '/small/b']) await client.put(key, 'old');
    for (const key of ['/one/a', '/two/a']) await client.delete(key);
    const overwrite = (value: string) =>
      client.txn().put('/big/a', value).put('/big/b', value).put('/big/c', value).commit();
    await ui.go('keys');
    await ui.click('Undelete');
    await ui.sees('deleted "/two/a"');
    assert.equal(await ui.page.getByText('deleted 2 keys').count(), 0);
    await ui.click('Cancel');

    for (let round = 0; round < 12; round++) await overwrite(`${round}`);
    await client.kv.deletePrefix('/small/');
    await overwrite('later');
    await client.put('/small/a', 'later');
    await ui.click('Undelete');
    await ui.page.getByRole('radio', { name: 'deleted 2 keys under "/small/"', checked: true }).waitFor();
    await ui.page.getByLabel('Also revert').check();
    await ui.click('Review changes');
    await ui.sees('1 to create, 1 to update, 0 to delete');
    await ui.submit();
    const values = await Promise.all(['/small/a', '/small/b', '/big/a'].map((key) => client.get(key)));
    assert.deepEqual(values, ['old', 'old', 'later']);
  });

  test('a snapshot that fails while another page is open is reported there', async (t) => {
    const { member, ui } = await startConsole(t);
    const { arrived, release } = await ui.hold('/v3/maintenance/snapshot');
    await ui.go('maintenance');
    await ui.click('Download snapshot');
    await arrived;
    await ui.go('leases');
    await ui.sees('No leases found');
    await member.end('SIGKILL');
    release();
    await ui.sees('The snapshot was not saved');
  });

  test('an edit survives a failover', async (t) => {
    const { client, member, ui } = await startConsole(t, { kinds: ['ours', 'ours', 'ours'] });
    await client.put('/key', 'old');
    await edit(ui, '/key', 'new');
    await member.end('SIGKILL');
    await ui.sees(new RegExp(`Connected to (?!${member.name})`));
    await ui.sees(/^Live$/);
    await ui.click('Save');
    await ui.sees('Saved');
    assert.equal(await client.get('/key'), 'new');
  });

  test('an import that a failover interrupts says how far it got, and continues', async (t) => {
    const { client, member, ui } = await startConsole(t, { kinds: ['ours', 'ours', 'ours'] });
    const keys = Array.from({ length: 300 }, (_, at) => `/${100 + at}`);
    await ui.go('keys');
    await ui.click('Import');
    await ui.reviewImport(keyFile(Object.fromEntries(keys.map((key) => [key, 'value']))));
    await ui.page.getByLabel('Write in 3 transactions').check();
    const second = await ui.hold('/v3/kv/txn', new RegExp(btoa('/228')));
    await ui.click('Write 300 changes');
    await second.arrived;
    await member.end('SIGKILL');
    second.release();
    await ui.sees('128 of 300 changes confirmed');
    await ui.sees(new RegExp(`Connected to (?!${member.name})`));
    await ui.sees(/^Live$/);
    await ui.click('Write 300 changes');
    await ui.page.getByLabel('Write in 2 transactions').check();
    await ui.submit();
    assert.deepEqual(await keysOf(client), keys);
  });
});
