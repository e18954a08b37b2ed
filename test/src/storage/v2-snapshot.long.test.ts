// The v2 store in snapshot files.
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { promisify } from 'node:util';
import { TestCluster } from '../harness/cluster.ts';
import { command } from '../harness/process.ts';
import { goCtl, needsGo, startGo, utl } from '../snapshot/tools.ts';
import { overwrite } from './store-file.ts';

test('a snapshot holds both APIs at one index, and respects v2 auth', async (t) => {
  const cluster = await TestCluster.start({
    kinds: ['ours'],
    args: ['--bcrypt-cost=4', '--cluster-version-limit=3.4'],
  });
  t.after(() => cluster.dispose());
  const member = await cluster.leader();
  const at = (name: string): string => `${member.dataDir}-${name}`;
  const save = (name: string, ...flags: string[]) =>
    promisify(execFile)(process.execPath, [
      command('etcdctl'),
      '--endpoints',
      member.clientURL,
      'snapshot',
      'save',
      at(name),
      ...flags,
    ]);
  const status = async (name: string) =>
    JSON.parse(await utl('snapshot', 'status', at(name), '-w', 'json')) as Record<string, number>;
  const putAuth = async (path: string, body: object): Promise<void> => {
    const response = await fetch(`${member.clientURL}/v2/auth/${path}`, {
      method: 'PUT',
      body: JSON.stringify(body),
    });
    assert.ok(response.ok, await response.text());
  };

  await t.test('under alternating writes, the two differ by at most one', async () => {
    let isSaved = false;
    const writePair = async (): Promise<void> => {
      await member.v2('POST', '/_hidden?value=v2-secret');
      await member.put('key', 'v3');
    };
    const writes = async (): Promise<void> => {
      while (!isSaved) await writePair();
    };
    await writePair();
    await Promise.all([
      writes(),
      save('busy').finally(() => {
        isSaved = true;
      }),
    ]);
    const { v2Keys = 0, revision = 0 } = await status('busy');
    assert.ok(v2Keys === revision - 1 || v2Keys === revision, `${v2Keys} v2 keys at revision ${revision}`);
  });

  await t.test(
    'Go restores the file, and the v2 data that it carries along is not trusted',
    needsGo,
    async () => {
      await goCtl('snapshot', 'restore', at('busy'), '--data-dir', at('go'));
      const go = await startGo(at('go'));
      t.after(() => go.dispose());
      assert.equal(await go.ctl('get', 'key'), 'key\nv3\n');
      await go.ctl('snapshot', 'save', at('from-go'));
      assert.equal((await status('from-go'))['v2Keys'], undefined);
    },
  );

  await t.test('only a v2 root gets the tree, and a restore keeps the users', async () => {
    for (const user of ['root', 'app']) await putAuth(`users/${user}`, { user, password: 'pw' });
    await putAuth('enable', {});
    await assert.rejects(save('anonymous', '--consistency=s'), /lacks the v2 keys.*--v2-user/);
    assert.ok(!readFileSync(at('anonymous.v3-only')).includes('v2-secret'));
    for (const user of ['app:pw', 'root:wrong'])
      await assert.rejects(save('no', '--v2-user', user), /v2 root role/);
    await save('root', '--v2-user', 'root:pw');
    const restored = await cluster.make('ours');
    await utl('snapshot', 'restore', at('root'), '--data-dir', restored.dataDir);
    cluster.startMember(restored, 'new', [restored]);
    await cluster.healthy();
    assert.equal(
      await restored.v2('GET', '/_hidden?sorted=true'),
      await member.v2('GET', '/_hidden?sorted=true'),
    );
    assert.equal((await restored.members()).length, 1);
    const users = `${restored.clientURL}/v2/auth/users`;
    assert.equal((await fetch(users)).status, 401);
    assert.equal(
      (await fetch(users, { headers: { authorization: `Basic ${btoa('root:pw')}` } })).status,
      200,
    );
  });

  await t.test('a newer format of the v2 data is refused', async () => {
    overwrite(at('root'), '{"format":1', '{"format":7');
    await assert.rejects(
      utl('snapshot', 'restore', at('root'), '--data-dir', at('x'), '--skip-hash-check'),
      /has format 7/,
    );
  });
});
