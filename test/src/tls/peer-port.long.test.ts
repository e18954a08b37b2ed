// The peer port, where one CA signs the certificates of members and of clients.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { issue, type Profile } from '../../../packages/tls/dist/testing/pki.js';
import { runCommand } from '../conformance/run-command.ts';
import { TestCluster } from '../harness/cluster.ts';
import { temporaryDirectory } from '../harness/process.ts';
import { needs } from '../harness/tools.ts';

const ca = await issue({ subject: 'CN=ca', isCa: true });
const PROFILES = {
  member: { usages: ['server', 'client'] },
  dialer: { usages: ['client'], hosts: [] },
  app: { usages: ['client'] },
  hostless: { usages: ['server', 'client'], hosts: [] },
} satisfies Record<string, Profile>;
const ADD_LEARNER = '{"kind":"addLearner","peerURLs":["https://127.0.0.1:1"]}';

/** Starts two members, which must agree on a write. @returns a function that asks the first, over HTTP/1.1 and HTTP/2 */
async function start(t: TestContext, flags: readonly string[]) {
  const [directory, cluster] = [temporaryDirectory(), new TestCluster([])];
  t.after(() => cluster.dispose().then(directory.dispose));
  const file = (name: string) => join(directory.path, name);
  for (const name of ['ca.crt', 'peer-ca.crt']) writeFileSync(file(name), ca.cert);
  for (const [name, profile] of Object.entries(PROFILES)) {
    const { cert, key } = await issue({ issuer: ca, subject: `CN=${name}`, ...profile });
    writeFileSync(file(`${name}.crt`), cert);
    writeFileSync(file(`${name}.key`), key);
  }
  const members = [await cluster.make('ours'), await cluster.make('ours')];
  for (const member of members) member.peerScheme = 'https';
  const all = [
    ...['--peer-cert-file=@member.crt', '--peer-key-file=@member.key', '--peer-client-cert-auth'],
    ...['--peer-trusted-ca-file=@ca.crt', '--trusted-ca-file=@ca.crt', ...flags],
  ].map((flag) => flag.replace('@', file('/')));
  for (const member of members) cluster.startMember(member, 'new', members, all);
  await cluster.healthy();
  await members[1]!.put('k', 'v');
  const { header } = (await members[0]!.call('maintenance/status', {})) as { header: Record<string, string> };
  const hex = (field: string) => BigInt(header[field]!).toString(16);
  return async (who: keyof typeof PROFILES, path: string, body?: string, version = '--http1.1') => {
    const { stdout } = await runCommand('curl', [
      ...['-s', version, '-o', file('body'), '-w', '%{http_code}', '--cacert', file('ca.crt')],
      ...['--cert', file(`${who}.crt`), '--key', file(`${who}.key`), '-H', 'X-Server-Version: 3.7.0'],
      ...['-H', `X-Etcd-Cluster-ID: ${hex('cluster_id')}`, '-H', `X-Server-From: ${hex('member_id')}`],
      ...(body === undefined ? [] : ['-d', body]),
      members[0]!.peerURL + path,
    ]);
    return Number(stdout);
  };
}

test(
  'a certificate that no server can use gets only what the client port tells anybody',
  needs('curl'),
  async (t) => {
    const ask = await start(t, []);
    for (const who of ['app', 'hostless'] as const) {
      for (const version of ['--http1.1', '--http2']) {
        for (const path of ['/raft/snapshot', '/self-heal', '/raft/stream/message/1', '/members/hashkv'])
          assert.equal(await ask(who, path, undefined, version), 401, path);
        for (const path of ['/self-heal', '/raft', '/raft/snapshot', '/members/promote/1', '/leases'])
          assert.equal(await ask(who, path, ADD_LEARNER, version), 401, path);
      }
      for (const path of ['/version', '/members', '/readyz']) assert.equal(await ask(who, path), 200, path);
    }
    assert.equal(await ask('member', '/raft/snapshot'), 403);
    assert.equal(await ask('member', '/self-heal', undefined, '--http2'), 200);
  },
);

const SEPARATE = ['--peer-client-cert-file=@dialer.crt', '--peer-client-key-file=@dialer.key'];

test(
  'members may dial with client certificates, which get neither the store nor a new member',
  needs('curl'),
  async (t) => {
    const ask = await start(t, SEPARATE);
    assert.deepEqual(
      [await ask('app', '/raft/snapshot'), await ask('app', '/self-heal', ADD_LEARNER)],
      [403, 403],
    );
  },
);

for (const flag of ['--peer-cert-allowed-cn=member,dialer', '--peer-trusted-ca-file=@peer-ca.crt']) {
  test(`with ${flag}, a member's client certificate may change the members`, needs('curl'), async (t) => {
    const ask = await start(t, [...SEPARATE, flag]);
    // The request is invalid, so that the result does not depend on how long the members have been connected.
    assert.equal(await ask('dialer', '/self-heal', '{}'), 400);
  });
}
