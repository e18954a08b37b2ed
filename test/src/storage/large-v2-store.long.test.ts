// A v2 store that is larger than the default heap. A small --max-heap-size stands in for that default of 4 GiB.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { command } from '../harness/process.ts';

const KEYS = 80;
/** Node.js keeps strings of over 1 MB outside the heap. */
const value = 'v'.repeat(500_000);
const smallHeap: TestMember['program'] = [process.execPath, '--max-heap-size=32', command('etcd')];

async function put(member: TestMember, key: number): Promise<void> {
  const body = new URLSearchParams({ value });
  const response = await fetch(`${member.clientURL}/v2/keys/${key}`, { method: 'PUT', body });
  assert.equal(response.status, 201, (await response.text()).slice(0, 200));
}

async function holds(member: TestMember, key: number): Promise<void> {
  await eventually(`key ${key} on ${member.name}`, 60_000, async () =>
    !member.running || (await member.v2('GET', `/${key}`)).includes(value) ? true : undefined,
  );
  assert.ok(member.running, member.log.slice(-3000));
  assert.equal(member.log.match(/restarting with a larger heap/g)?.length, 1);
}

test('it opens, takes writes and reaches a new member without NODE_OPTIONS', async (t) => {
  const args = [
    '--unsafe-no-fsync',
    '--quota-v2-bytes=-1',
    '--snapshot-count=10',
    '--snapshot-catchup-entries=1',
  ];
  const cluster = await TestCluster.start({ kinds: ['ours'], args });
  t.after(() => cluster.dispose());
  const [first] = cluster.members as [TestMember];
  for (let key = 0; key < KEYS; key++) await put(first, key);
  await first.end('SIGKILL');

  first.program = smallHeap;
  cluster.startMember(first, 'new');
  await holds(first, KEYS - 1);
  await put(first, KEYS);

  const second = await cluster.make('ours');
  second.program = smallHeap;
  await first.call('cluster/member/add', { peerURLs: [second.peerURL], isLearner: true });
  cluster.startMember(second, 'existing');
  await holds(second, KEYS);
  await second.end('SIGTERM');
  assert.match(second.log, /closed etcd server/);
});
