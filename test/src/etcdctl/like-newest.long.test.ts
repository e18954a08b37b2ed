// What scripts and dashboards read, beside the newest Go etcd and its etcdctl.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QUORATE_VERSION } from '@quorate/base';
import { skip } from '../cluster/newer-go.ts';
import { runCommand } from '../conformance/run-command.ts';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { command } from '../harness/process.ts';
import { NEWER_GO_ETCDCTL } from '../harness/tools.ts';

const run = async (name: 'etcdctl' | 'etcdutl', ...args: string[]): Promise<string> =>
  (await runCommand(process.execPath, [command(name), ...args])).stdout;

function cellsOf(table: string): Record<string, string | undefined> {
  const [titles = [], values = []] = table
    .split('\n')
    .filter((line) => /^[|│]/.test(line))
    .map((line) =>
      line
        .split(/[|│]/)
        .slice(1, -1)
        .map((cell) => cell.trim()),
    );
  return Object.fromEntries(titles.map((title, at) => [title, values[at]]));
}

async function timedRequests(member: TestMember): Promise<string[]> {
  const key = btoa(member.name);
  for (const [path, body] of [
    ['kv/put', { key }],
    ['kv/put', { key, lease: 5 }],
    ['kv/range', { key }],
    ['kv/range', { key, revision: 999 }],
    ['kv/txn', { success: [{ request_range: { key } }] }],
    ['kv/txn', { success: [{ request_put: { key } }] }],
    ['kv/deleterange', { key }],
    ['kv/compaction', { revision: 999 }],
    ['lease/grant', { ID: 7, TTL: 600 }],
    ['lease/timetolive', { ID: 7 }],
    ['lease/revoke', { ID: 7 }],
    ['maintenance/alarm', {}],
    ['auth/status', {}],
    ['auth/role/add', { name: member.name }],
    ['auth/user/get', { name: 'nobody' }],
  ] as const) {
    // The metric shows which of them failed.
    await member.call(path, body, 30_000).catch(() => {});
  }
  const page = await (await fetch(`${member.clientURL}/metrics`)).text();
  return [...(page.match(/^etcd_server_request_duration_seconds_count(?!.*"Cluster).*/gm) ?? [])].sort();
}

test('beside the newest Go etcd', { skip }, async (t) => {
  const cluster = await TestCluster.start({
    kinds: ['ours', 'newer-go'],
    args: ['--election-timeout', '3000'],
  });
  t.after(() => cluster.dispose());
  const [ours, go] = cluster.members as [TestMember, TestMember];
  const at = `--endpoints=${ours.clientURL}`;

  await t.test('requests are timed under the same labels', async () => {
    const expected = await timedRequests(go);
    assert.equal(expected.length, 13);
    assert.deepEqual(await timedRequests(ours), expected);
  });

  await t.test('endpoint status has the same cells, and the older columns keep their places', async () => {
    const args = [at, 'endpoint', 'status', '-w', 'table'];
    const cells = await eventually('two equal reports of an idle member', 20_000, async () => {
      const theirs = await runCommand(NEWER_GO_ETCDCTL, args);
      const found = cellsOf(await run('etcdctl', ...args));
      assert.deepEqual(found, cellsOf(theirs.stdout));
      return found;
    });
    assert.equal(
      Object.keys(cells).slice(0, 10).join(),
      'ENDPOINT,ID,VERSION,DB SIZE,IS LEADER,IS LEARNER,RAFT TERM,RAFT INDEX,RAFT APPLIED INDEX,ERRORS',
    );
  });

  await t.test('snapshot status counts the keys that exist', async () => {
    for (const key of ['twice', 'twice', ours.name]) await ours.put(key, 'v');
    const file = `${ours.dataDir}.db`;
    await run('etcdctl', at, 'snapshot', 'save', file);
    for (const tool of ['etcdctl', 'etcdutl'] as const) {
      assert.match(await run(tool, 'snapshot', 'status', file), /^\w+, \d+, 2, \d+ kB, [\d.]*\n$/);
    }
  });

  await t.test('doctor names the software of each member', async () => {
    assert.match(
      await run('etcdctl', at, 'doctor'),
      new RegExp(`^Software: Go etcd 3\\.\\S+ on m2; Quorate ${QUORATE_VERSION} on m1\\.$`, 'm'),
    );
  });
});
