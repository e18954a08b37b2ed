// v2 auth against Go etcd 3.4: the same responses, and the same stored users and roles.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually, TestCluster, type TestMember } from '../harness/cluster.ts';
import { GO_ETCD, missing } from '../harness/tools.ts';

const options = { skip: missing(GO_ETCD), timeout: 180_000 };

/** `METHOD /path [user:password]`, and a body. */
type Step = readonly [line: string, body?: unknown];

async function send(member: TestMember, [line, body]: Step): Promise<string> {
  const [method = '', path, credentials] = line.split(' ');
  const headers = credentials === undefined ? {} : { authorization: `Basic ${btoa(credentials)}` };
  const response = await fetch(`${member.clientURL}/v2${path}`, {
    method,
    headers,
    body: JSON.stringify(body),
  });
  const text = (await response.text()).replace(/(ndex":)\d+/g, '$1N');
  return `${response.status} ${response.headers.get('content-type')} ${response.headers.get('allow')} ${text}`;
}

const user = (name: string, fields: object): Step => [
  `PUT /auth/users/${name} root:r`,
  { user: name, ...fields },
];
const role = (name: string, fields: object): Step => [
  `PUT /auth/roles/${name} root:r`,
  { role: name, ...fields },
];
const reading = (...read: string[]) => ({ kv: { read } });
const writing = (...write: string[]) => ({ kv: { write } });

const steps: readonly Step[] = [
  ['GET /auth/users'],
  ['GET /auth/roles/'],
  ['GET /auth/other'],
  ['PUT /auth/users'],
  ['POST /auth/roles/a'],
  ['GET /auth/users/a/b'],
  ['PUT /auth/enable'],
  ['DELETE /auth/enable'],
  ['PUT /auth/users/a'],
  ['PUT /auth/users/a', { user: 'b' }],
  ['PUT /auth/roles/a', []],
  user('a', {}),
  user('a', { grant: ['x'] }),
  user('root', { password: 'r' }),
  user('a', { Password: 'p' }),
  user('a', { password: 'p', roles: ['x'] }),
  user('a', { grant: ['x'], roles: ['x'] }),
  user('a', { grant: ['x'] }),
  user('a', { grant: ['x'] }),
  user('a', { revoke: ['y'] }),
  user('a', {}),
  role('root', {}),
  role('x', { grant: reading('/a') }),
  role('x', {}),
  role('x', {}),
  role('x', { grant: reading('/exact', '/d/*') }),
  role('x', { grant: reading('/exact') }),
  role('x', { revoke: reading('/none') }),
  role('x', { grant: reading('/b'), permissions: reading('/b') }),
  role('x', { grant: writing('/d/w*') }),
  ['GET /auth/users'],
  ['GET /auth/users/a/'],
  ['GET /auth/users/none'],
  ['DELETE /auth/users/none'],
  ['DELETE /auth/roles/none'],
  ['PUT /auth/enable'],
  ['GET /auth/enable'],
  ['PUT /auth/enable root:r'],
  ['GET /auth/roles root:r'],
  ['GET /auth/roles a:p'],
  ['DELETE /auth/enable'],
  ['DELETE /auth/users/root root:r'],
  ['PUT /keys/exact?value=1'],
  role('guest', { revoke: writing('/*') }),
  ['PUT /keys/exact?value=2'],
  ['GET /keys/exact a:p'],
  ['GET /keys/exact a:wrong'],
  ['GET /keys/exact?recursive=true a:p'],
  ['PUT /keys/d/w1?value=1 a:p'],
  ['PUT /keys/d/r a:p'],
  ['GET /keys/d a:p'],
  ['GET /keys/d/?recursive=true&quorum=true a:p'],
  ['DELETE /members/1 a:p'],
  user('a', { password: 'q' }),
  ['GET /keys/exact a:p'],
  ['GET /keys/exact a:q'],
  ['DELETE /auth/users/a root:r'],
  ['GET /keys/exact a:q'],
  ['DELETE /auth/roles/guest root:r'],
  ['GET /keys/exact'],
  ['DELETE /auth/enable root:r'],
  ['GET /keys/exact'],
];

/** Repeats a request until it gets the status: Go members decide from local state, which may lag. */
async function until(status: number, member: TestMember, step: Step): Promise<void> {
  await eventually(`${member.name}: ${step[0]}`, 30_000, async () => {
    assert.match(await send(member, step), new RegExp(`^${status} `));
    return true;
  });
}

test('responses equal those of Go etcd', options, async (t) => {
  const members: TestMember[] = [];
  for (const kind of ['go', 'ours'] as const) {
    const cluster = await TestCluster.start({ kinds: [kind], args: ['--bcrypt-cost=4'] });
    t.after(() => cluster.dispose());
    members.push(...cluster.members);
  }
  for (const member of members) await until(200, member, ['GET /auth/enable']);
  for (const step of steps) {
    const [go, ours] = await Promise.all(
      members.map(async (member) => `${JSON.stringify(step)} ${await send(member, step)}`),
    );
    assert.equal(ours, go);
    // Only Go etcd gives its guests every key.
    if (step[0] === 'PUT /auth/enable' && go?.includes('] 200 '))
      await until(200, members[1]!, role('guest', { grant: { kv: { read: ['/*'], write: ['/*'] } } }));
  }
});

test('a mixed cluster shares users and roles, also after restarts from snapshots', options, async (t) => {
  const cluster = await TestCluster.start({
    kinds: ['go', 'ours'],
    args: ['--snapshot-count=5', '--bcrypt-cost=4'],
  });
  t.after(() => cluster.dispose());
  const [go, ours] = cluster.members as [TestMember, TestMember];
  await until(201, ours, user('root', { password: 'r' }));
  await until(201, ours, role('guest', {}));
  await until(200, go, ['PUT /auth/enable']);
  await until(201, go, user('a', { password: 'pä' }));
  await until(200, ours, user('a', { grant: ['x'] }));
  await until(201, ours, role('x', { permissions: reading('/k') }));
  await until(200, go, role('x', { grant: writing('/k') }));
  const a = Buffer.from('a:pä').toString('latin1');
  await until(201, ours, [`PUT /keys/k ${a}`]);
  for (const member of cluster.members) await member.end('SIGKILL');
  for (const member of cluster.members) cluster.startMember(member, 'existing');
  for (const member of cluster.members) {
    await until(200, member, [`PUT /keys/k ${a}`]);
    assert.match(await send(member, ['GET /keys/k']), /^401 /);
  }
  await until(200, go, user('a', { revoke: ['x'] }));
  assert.doesNotMatch(await send(ours, [`PUT /keys/k ${a}`]), /^20/);
  await until(200, ours, ['DELETE /auth/enable root:r']);
  await until(200, go, ['GET /keys/k']);
});
