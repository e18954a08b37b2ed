// Every secret setting gets a marker, which must then appear in no response, log, metric or error.
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { flagTable } from '@quorate/server/internal';
import { TestCluster, type TestMember } from '../harness/cluster.ts';
import { command, temporaryDirectory } from '../harness/process.ts';
import { CHEAP_BCRYPT, Session } from './session.ts';

const MARKER = 'hunter2';
const secretFlags = flagTable.filter(({ secret }) => secret).map(({ name }) => name);

function assertHidden(
  program: 'etcd' | 'etcdctl',
  args: readonly string[],
  env: Record<string, string> = {},
): string {
  const directory = temporaryDirectory();
  const { stdout, stderr } = spawnSync(process.execPath, [command(program), ...args], {
    cwd: directory.path,
    env: { ...process.env, ...env },
    encoding: 'utf8',
    timeout: 60_000,
  });
  directory.dispose();
  const output = stdout + stderr;
  assert.ok(output !== '' && !output.includes(MARKER), `${args.join(' ')}: ${output}`);
  return output;
}

test('every flag that takes a user or a password is marked as secret', () => {
  const expected = flagTable.filter(
    ({ name, kind }) => kind.type === 'string' && /(user|password|secret)$/.test(name),
  );
  for (const { name } of expected) assert.ok(secretFlags.includes(name), name);
});

test('a member and etcdctl show no secret', async (t) => {
  const secrets = secretFlags.filter((name) => name.startsWith('join')).map((name) => `--${name}=${MARKER}`);
  const cluster = await TestCluster.start({
    kinds: ['ours'],
    args: [...CHEAP_BCRYPT, '--log-level=debug', ...secrets],
  });
  t.after(() => cluster.dispose());
  const member = cluster.members[0] as TestMember;
  const session = Session.connect(member);
  await session.enableAuth().finally(() => session.close());
  const ctl = ['--endpoints', member.clientURL, '--debug'];
  assert.match(
    assertHidden('etcdctl', [...ctl, `--user=root:${MARKER}`, 'get', 'k']),
    /ETCDCTL_USER=\(hidden\)/,
  );
  assertHidden('etcdctl', [...ctl, '--user=root', `--password=${MARKER}`, 'get', 'k']);
  assertHidden('etcdctl', [...ctl, 'get', 'k'], { ETCDCTL_AUTH_JWT_TOKEN: MARKER, ETCDCTL_PASWORD: MARKER });
  for (const word of [`-uroot:${MARKER}`, `--user root:${MARKER}`, `---password=${MARKER}`])
    assertHidden('etcdctl', [...ctl, 'get', 'k', word]);
  const v2 = [...ctl, '-u', `root:secret-of-root`, 'user', 'add', `ann:${MARKER}`];
  assert.match(assertHidden('etcdctl', v2, { ETCDCTL_API: '2' }), /cURL/);

  const routes = ['debug/vars', 'metrics', 'health', 'livez?verbose', 'readyz?verbose', 'version', 'ui/'];
  for (const route of [...routes, 'v2/members', 'v2/stats/self', 'v2/stats/leader']) {
    const response = await fetch(`${member.clientURL}/${route}`);
    assert.ok(!`${[...response.headers]}${await response.text()}`.includes(MARKER), route);
  }
  assert.ok(!member.log.includes(MARKER));
});

test('a start that fails shows no secret', () => {
  const secrets = secretFlags.flatMap((name) => [`--${name}`, `root:${MARKER}`]);
  assertHidden('etcd', [...secrets, MARKER]);
  assertHidden('etcd', [`--join-user:${MARKER}`]);
  assertHidden('etcd', [`--listen-client-urls=http://root:${MARKER},x@127.0.0.1:1`]);
  assertHidden('etcd', [
    `--discovery=ftp://root:${MARKER}@127.0.0.1:1/token`,
    '--listen-peer-urls=unix://peer:0',
    '--listen-client-urls=unix://client:0',
    '--advertise-client-urls=unix://client:0',
  ]);
  assertHidden('etcd', [
    'grpc-proxy',
    'start',
    '--listen-addr=127.0.0.1:0',
    `--endpoints=http://root:${MARKER}@127.0.0.1:1/x`,
    `--user=${MARKER}`,
  ]);
});
