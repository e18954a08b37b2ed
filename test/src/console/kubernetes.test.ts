// The decoder and `--decode`, on objects that a real kube-apiserver stored.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeKubernetes } from '@quorate/admin/kubernetes';
import { EtcdClient } from '@quorate/client';
import { runCommand } from '../conformance/run-command.ts';
import { Child } from '../harness/child.ts';
import { TestCluster } from '../harness/cluster.ts';
import { command } from '../harness/process.ts';
import { assertDecodes, readRecording, recorded } from './kubernetes-objects.ts';

test("every kind decodes to the API server's JSON, and to the text that kubectl prints", () => {
  const objects = readRecording();
  assert.ok(new Set(objects.map(({ kind }) => kind)).size >= 30);
  for (const object of objects) assertDecodes(object);
});

test("a Secret's data is hidden also in the copy that kubectl apply keeps", () => {
  const { value, yaml } = recorded('Secret');
  const { text } = decodeKubernetes(value, { hidesSecrets: true, managedFields: 'show' })!;
  for (const secret of ['correct-horse', btoa('correct-horse')])
    assert.deepEqual([yaml.includes(secret), text.includes(secret)], [true, false]);
});

test('get and watch print YAML with --decode, and the stored bytes without it', async (t) => {
  const cluster = await TestCluster.start({ kinds: ['ours'] });
  const { clientURL } = cluster.members[0]!;
  const client = new EtcdClient({ endpoints: [clientURL] });
  t.after(() => client.close());
  t.after(() => cluster.dispose());
  const { value, yaml } = recorded('Deployment');
  const stored = Buffer.from(value, 'latin1');
  const at = (revision: number): string =>
    yaml.replace(/resourceVersion: .*/, `resourceVersion: "${revision}"`);
  for (const key of ['/a', '/a', '/b']) await client.kv.put(key, stored);
  await client.kv.put('/c', 'plain');

  const etcdctl = [command('etcdctl'), `--endpoints=${clientURL}`];
  const get = (...args: string[]) =>
    runCommand(process.execPath, [...etcdctl, 'get', '--prefix', '/', ...args]);
  assert.equal((await get()).stdout, `/a\n${stored}\n/b\n${stored}\n/c\nplain\n`);
  assert.equal((await get('--decode')).stdout, `/a\n${at(3)}\n/b\n${at(4)}\n/c\nplain\n`);
  assert.equal(
    (await get('--decode', '--stream', '--print-value-only')).stdout,
    `${at(3)}\n---\n${at(4)}\n---\nplain\n`,
  );
  assert.match((await get('--decode', '-w', 'json')).stderr, /--decode is only for/);

  const watch = new Child([
    process.execPath,
    ...etcdctl,
    'watch',
    '--decode',
    '--prev-kv',
    '--rev=3',
    '--prefix',
    '/',
  ]);
  t.after(() => watch.end('SIGTERM'));
  await watch.waitFor('the last event', () => watch.stdout.endsWith('plain\n'));
  assert.equal(watch.stdout, `PUT\n/a\n${at(2)}\n/a\n${at(3)}\nPUT\n/b\n${at(4)}\nPUT\n/c\nplain\n`);
});
