// The v2 API on a member with the heap of a 256 MiB container.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { assertReported } from './piles.ts';

process.env['NODE_OPTIONS'] = '--max-old-space-size=128';
const value = 'v'.repeat(1_000_000);

test('a member that was filled and rewritten refuses more, restarts, and accepts deletes', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours'], args: ['--unsafe-no-fsync'] });
  t.after(() => cluster.dispose());
  const [member] = cluster.members as [TestMember];
  const put = async (key: number): Promise<number> => {
    const response = await fetch(`${member.clientURL}/v2/keys/dir/${key}`, {
      method: 'PUT',
      headers: { 'content-type': 'application/x-www-form-urlencoded' },
      body: `value=${value}`,
    });
    const text = await response.text();
    assert.ok(text.includes(response.ok ? `${value}"` : 'v2 store space exceeded'), text.slice(0, 200));
    return response.status;
  };
  let stored = 0;
  while ((await put(stored)) === 201) stored++;
  assert.equal(stored, 33);
  await assertReported(member, 'v2-store');
  for (let write = 0; write < 120; write++) assert.equal(await put(0), 200);

  await member.end('SIGKILL');
  cluster.startMember(member, 'new');
  const listing = await eventually('the restart', 60_000, () => member.v2('GET', '/dir'));
  assert.equal(JSON.parse(listing).node.nodes.length, stored);
  assert.equal(await put(stored), 507);
  assert.match(await member.v2('DELETE', '/dir?recursive=true'), /"action":"delete"/);
  assert.equal(await put(stored), 201);
});
