// Sends extreme parameters, names and bodies to every v2 route, at a leader and a follower. Without auth, each request
// also goes to Go etcd 3.4, the last version that has this API.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { type V2Route, v2Routes } from '../../../packages/server/dist/api/dispatch/v2-routes.js';
import { keyParameters } from '../../../packages/server/dist/api/v2/key-request.js';
import { type MemberKind, TestCluster, type TestMember } from '../harness/cluster.ts';
import { GO_ETCD, hasGoEtcd, missing } from '../harness/tools.ts';
import { metric } from '../proxy/fixtures.ts';
import { type Exception, V2_EXCEPTIONS } from './exceptions.ts';
import { HttpTransport } from './transports.ts';

const INTEGERS = [0n, -1n, 2n ** 53n, 2n ** 63n - 1n, 2n ** 63n, -(2n ** 63n), 2n ** 64n - 1n, 2n ** 64n];
const HUGE = '9'.repeat(40_000);
const TEXTS = {
  empty: '',
  true: 'true',
  huge: HUGE,
  ...Object.fromEntries(INTEGERS.map((n) => [n, String(n)])),
};
const NAMES = {
  none: '',
  zero: '/0',
  largest: `/${'f'.repeat(16)}`,
  beyond: `/${'f'.repeat(17)}`,
  nul: '/%00',
  huge: `/${HUGE}`,
};
const JSON_VALUES = {
  null: 'null',
  zero: '0',
  largest: `${2n ** 64n}`,
  empty: '""',
  huge: `"${HUGE}"`,
  list: '[]',
  nulls: '[null]',
  texts: '[""]',
  object: '{}',
};

/** For each service that takes JSON, a plausible body and the paths of its fields. */
const BODIES: Partial<
  Record<V2Route['service'], { base: Readonly<Record<string, string>>; fields: readonly string[] }>
> = {
  members: { base: {}, fields: ['peerURLs'] },
  users: { base: { user: 'swept', password: 'p' }, fields: ['user', 'password', 'roles', 'grant', 'revoke'] },
  roles: {
    base: { role: 'swept' },
    fields: [
      'role',
      'permissions',
      'permissions.kv',
      'permissions.kv.read',
      'grant',
      'grant.kv.write',
      'revoke.kv.read',
    ],
  },
};

interface V2Request {
  readonly name: string;
  readonly method: string;
  readonly path: string;
  readonly json?: string;
  /** A key to create first. */
  readonly key?: string;
}

function* keyRequests(route: V2Route, run: string): Generator<V2Request> {
  let count = 0;
  for (const method of route.methods) {
    for (const parameter of keyParameters) {
      for (const [name, value] of Object.entries(TEXTS)) {
        // A key of its own, because a TTL that wraps around expires at a time that differs between the clusters.
        const key = `${route.path}/swept/${run}/${count++}`;
        const wait = parameter === 'waitIndex' && method === 'GET' ? '&wait=true' : '';
        const path = `${key}?${parameter}=${value}${wait}`;
        yield { name: `${method} ${route.path} ${parameter}=${name}`, method, path, key };
      }
    }
  }
}

function* requestsOf(route: V2Route, run: string): Generator<V2Request> {
  // The test itself switches auth on.
  const methods = route.service === 'enable' ? ['GET'] : (route.childMethods ?? route.methods);
  for (const method of methods) {
    for (const [name, rest] of Object.entries(NAMES))
      yield { name: `${method} ${route.path} name=${name}`, method, path: route.path + rest };
  }
  if (route.service === 'keys') yield* keyRequests(route, run);
  const { base = {}, fields = [] } = BODIES[route.service] ?? {};
  const targets = route.service === 'members' ? { POST: '', PUT: '/0' } : { PUT: '/swept' };
  for (const [method, rest] of Object.entries(targets)) {
    for (const field of fields) {
      const others = Object.entries(base).flatMap(([name, text]) =>
        name === field ? [] : `"${name}":"${text}",`,
      );
      for (const [name, value] of Object.entries(JSON_VALUES)) {
        const object = field.split('.').reduceRight((inner, part) => `{"${part}":${inner}}`, value);
        yield {
          name: `${method} ${route.path} ${field}=${name}`,
          method,
          path: route.path + rest,
          json: `{${others.join('')}${object.slice(1)}`,
        };
      }
    }
  }
}

async function send(
  transport: HttpTransport,
  { method, path, json }: Omit<V2Request, 'name'>,
  user?: string,
): Promise<number> {
  const headers = {
    ...(json !== undefined && { 'Content-Type': 'application/json' }),
    ...(user !== undefined && { Authorization: `Basic ${btoa(`${user}:p`)}` }),
  };
  const response = await transport.request(method, path, headers, json);
  if (path.includes('wait=true')) response.destroy();
  else await response.toArray();
  return response.statusCode as number;
}

async function start(t: TestContext, kinds: readonly MemberKind[]) {
  const args = [
    '--strict-reconfig-check=false',
    '--election-timeout=10000',
    '--unsafe-no-fsync',
    '--log-level=error',
  ];
  const cluster = await TestCluster.start({ kinds, args, ourArgs: ['--bcrypt-cost=4'] });
  t.after(() => cluster.dispose());
  const leader = await cluster.leader();
  const follower = cluster.members.find((member) => member !== leader) ?? leader;
  const connect = ({ clientPort }: TestMember): HttpTransport => {
    const transport = new HttpTransport(clientPort);
    t.after(() => transport.close());
    return transport;
  };
  return { members: cluster.members, leader: connect(leader), follower: connect(follower) };
}

test('no extreme parameter of a v2 route crashes or stalls a member', async (t) => {
  const [ours, go] = await Promise.all([
    start(t, ['ours', 'ours']),
    hasGoEtcd ? start(t, ['go']) : undefined,
  ]);
  const used = new Set<Exception>();
  let total = 0;

  const sweep = async (
    via: 'leader' | 'follower',
    user: string | undefined,
    other?: HttpTransport,
  ): Promise<void> => {
    const problems: string[] = [];
    const check = async (request: V2Request): Promise<void> => {
      const label = `${request.name} as ${user ?? 'anonymous'} via ${via}`;
      const exceptions = V2_EXCEPTIONS.filter((exception) => exception.request.test(label));
      const statusAt = async (transport: HttpTransport): Promise<number> => {
        if (request.key !== undefined)
          await send(transport, { method: 'PUT', path: `${request.key}?value=0` }, user);
        return send(transport, request, user);
      };
      const isCompared = other !== undefined && !exceptions.some(({ spareGo }) => spareGo);
      const [got, expected] = await Promise.all([
        statusAt(ours[via]),
        isCompared ? statusAt(other) : undefined,
      ]).catch((error: Error) => assert.fail(`${label}: ${error.message}`));
      total++;
      if (got === expected) return;
      const exception = exceptions.find(
        ({ statuses, spareGo }) => spareGo || statuses?.test(`${got} ${expected}`),
      );
      if (exception !== undefined && got < 500) used.add(exception);
      else if (isCompared || got >= 500) problems.push(`${label}: ${got}, and from Go etcd ${expected}`);
    };
    for (const route of v2Routes) {
      const requests = [...requestsOf(route, `${via}-${user}`)];
      for (const request of requests) if (request.key === undefined) await check(request);
      const independent = requests.filter(({ key }) => key !== undefined).values();
      await Promise.all(
        Array.from({ length: 8 }, async () => {
          for (const request of independent) await check(request);
        }),
      );
    }
    if (problems.length > 0) assert.fail(problems.join('\n'));
  };

  for (const via of ['leader', 'follower'] as const)
    await t.test(`without auth, at the ${via}`, () => sweep(via, undefined, go?.leader));

  const put = async (path: string, body: object): Promise<void> => {
    const status = await send(ours.leader, {
      method: 'PUT',
      path: `/v2/auth/${path}`,
      json: JSON.stringify(body),
    });
    assert.ok(status < 300, `${path}: ${status}`);
  };
  const kv = { read: ['/swept/*'], write: ['/swept/*'] };
  await put('roles/restricted', { role: 'restricted', permissions: { kv } });
  await put('roles/guest', { role: 'guest' });
  for (const user of ['restricted', 'root'])
    await put(`users/${user}`, { user, password: 'p', roles: [user] });
  await put('enable', {});
  await t.test('anonymous', () => sweep('leader', undefined));
  await t.test('restricted', () => sweep('leader', 'restricted'));
  await t.test('root', () => sweep('follower', 'root'));

  t.diagnostic(`${total} requests`);
  for (const { clientURL, log } of ours.members)
    assert.equal(await metric(`${clientURL}/metrics`, 'quorate_request_internal_errors_total'), 0, log);
  const skip = missing(GO_ETCD);
  await t.test('the statuses were compared with Go etcd, and every exception is needed', { skip }, () => {
    assert.deepEqual(
      V2_EXCEPTIONS.filter((exception) => !used.has(exception)),
      [],
    );
  });
});
