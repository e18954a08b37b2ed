// A restore uses no revision and no v2 index that a client may have seen.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { identityOf, run, scratch } from '../archive/tools.ts';
import { TestCluster } from '../harness/cluster.ts';

const BUMP = 1_000_000_000;

test('a restore passes every revision and v2 index of the lost cluster, unless it is told not to', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours'] });
  t.after(() => cluster.dispose());
  const member = await cluster.leader();
  const file = join(scratch(t), 'backup.db');
  const save = () => run('etcdctl', [`--endpoints=${member.clientURL}`, 'snapshot', 'save', file]);
  const restore = async (tool: 'etcdctl' | 'etcdutl', ...flags: string[]): Promise<number> => {
    await member.end('SIGKILL');
    cluster.wipe(member);
    await run(tool, ['snapshot', 'restore', file, ...identityOf(member), ...flags]);
    cluster.startMember(member, 'new');
    await cluster.healthy();
    return (await member.status()).revision;
  };
  const setV2 = async (): Promise<number> =>
    JSON.parse(await member.v2('PUT', '/key?value=1')).node.modifiedIndex;
  await member.put('key', 'saved');
  await setV2();
  await save();
  let seenIndex = 0;
  for (let count = 0; count < 20; count++) seenIndex = await setV2();

  assert.equal(await restore('etcdutl', '--bump-revision=0'), 2);
  assert.ok((await setV2()) < seenIndex);

  assert.equal(await restore('etcdutl'), BUMP + 2);
  assert.equal(await member.get('key'), 'saved');
  await assert.rejects(member.call('kv/range', { key: btoa('key'), revision: 3 }), /compacted/);
  const waited = await fetch(`${member.clientURL}/v2/keys/key?wait=true&waitIndex=${seenIndex + 1}`);
  assert.match(await waited.text(), /"errorCode":401/);

  // This snapshot ends with the first restore's bump, but clients may have seen later revisions.
  await save();
  assert.equal(await restore('etcdctl'), 2 * BUMP + 2);
  assert.ok((await setV2()) > 2 * BUMP);
});
