import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';

const base64 = (text: string): string => Buffer.from(text).toString('base64');
const sizeOf = async (member: TestMember): Promise<number> =>
  Number((await member.call('maintenance/status', {}))['dbSize']);

async function dropJobs(member: TestMember): Promise<void> {
  await member.call('kv/deleterange', { key: base64('job/'), range_end: base64('job0') });
  await member.call('kv/compaction', { revision: (await member.status()).revision, physical: true });
}

test('--auto-defrag shrinks every file, but not while a member is down', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'], args: ['--auto-defrag'] });
  t.after(() => cluster.dispose());
  const leader = await cluster.leader();
  const down = cluster.members.find((member) => member !== leader) as TestMember;
  for (let at = 0; at < 6; at++) await leader.put(`job/${at}`, 'x'.repeat(500_000));
  await leader.put('kept', 'yes');
  await down.end('SIGTERM');
  await dropJobs(leader);
  await leader.child.prints(`member ${down.name} does not respond`, 60_000);
  assert.ok((await sizeOf(leader)) > 3e6);
  cluster.startMember(down, 'existing');
  await cluster.healthy();
  for (const member of cluster.members) {
    await eventually('a small file', 60_000, async () => (await sizeOf(member)) < 1e6 || undefined);
    assert.equal(await member.get('kept'), 'yes');
  }
});

test('--auto-defrag clears a NOSPACE alarm that partly empty pages keep raised, although its member is down', async (t) => {
  const cluster = await TestCluster.start({
    kinds: ['ours', 'ours', 'ours'],
    args: ['--auto-defrag', '--quota-backend-bytes=2000000'],
  });
  t.after(() => cluster.dispose());
  const member = await cluster.leader();
  const down = cluster.members.find((one) => one !== member) as TestMember;
  await assert.rejects(async () => {
    for (let batch = 0; ; batch++) {
      const keys = Array.from({ length: 60 }, (_, at) => `${at % 3 === 0 ? 'job' : 'kept'}/${batch}/${at}`);
      await member.call('kv/txn', {
        success: keys.map((key) => ({ request_put: { key: base64(key), value: base64('x'.repeat(400)) } })),
      });
    }
  }, /space exceeded/);
  await down.call('maintenance/alarm', {
    action: 'ACTIVATE',
    alarm: 'NOSPACE',
    memberID: (await down.status()).id,
  });
  await down.end('SIGKILL');
  await dropJobs(member);
  await member.child.prints('it clears NOSPACE', 60_000);
  await eventually('a write', 60_000, () => member.put('after', 'yes').then(() => true));
});

test('large values reuse scattered free pages, so the file needs no defragmentation', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours'], args: ['--max-txn-ops=500'] });
  t.after(() => cluster.dispose());
  const member = await cluster.leader();
  const put = (keys: string[], bytes: number) =>
    member.call('kv/txn', {
      success: keys.map((key) => ({ request_put: { key: base64(key), value: base64('x'.repeat(bytes)) } })),
    });
  // Each value has a page of its own, so deleting every other one leaves no two free pages together.
  for (let batch = 0; batch < 25; batch++)
    await put(
      Array.from({ length: 500 }, (_, at) => `${at % 2 === 0 ? 'job' : 'kept'}/${batch}/${at}`),
      2800,
    );
  await dropJobs(member);
  const before = await sizeOf(member);
  for (let at = 0; at < 200; at++) await put([`large/${at}`], 100_000);
  // It commits what has been written.
  await dropJobs(member);
  const grownBytes = (await sizeOf(member)) - before;
  assert.ok(grownBytes < 2e6, `the file grew by ${grownBytes} bytes`);
  assert.deepEqual([await member.count('kept/'), await member.count('large/')], [6250, 200]);
});
