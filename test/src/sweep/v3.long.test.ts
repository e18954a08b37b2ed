// Sends every variant of every RPC, as every caller and by every route, to Quorate and in lockstep to Go etcd.
// TEST_ONLY=REGEXP selects methods.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { GrpcCode } from '@quorate/base';
import { type AnyMethodInfo, services } from '@quorate/proto';
import { type MemberKind, TestCluster, type TestMember } from '../harness/cluster.ts';
import { missing, NEWER_GO_ETCD } from '../harness/tools.ts';
import { metric, startGrpcProxy } from '../proxy/fixtures.ts';
import { type Exception, V3_EXCEPTIONS } from './exceptions.ts';
import { CALLERS, type Caller, Fixture, plausibleRequests } from './fixture.ts';
import { GrpcTransport, HttpTransport, type Status, type Transport } from './transports.ts';
import { type Fields, MAX_REQUEST_BYTES, variantsOf } from './variants.ts';

const ROUTES = ['leader gRPC', 'follower JSON', 'proxy', 'follower gRPC', 'leader JSON'] as const;
type Route = (typeof ROUTES)[number];

const FLAGS = [
  `--max-request-bytes=${MAX_REQUEST_BYTES}`,
  '--bcrypt-cost=4',
  '--unsafe-no-fsync',
  '--strict-reconfig-check=false',
  '--auth-token-ttl=3600',
  '--log-level=error',
  // A loaded machine must not cause an election.
  '--election-timeout=10000',
];
const FAULTS: readonly number[] = [GrpcCode.Internal, GrpcCode.DeadlineExceeded, GrpcCode.Unavailable];
const ONLY = process.env['TEST_ONLY'];

const nameOf = ({ code }: Status): string =>
  Object.entries(GrpcCode).find(([, value]) => value === code)?.[0] ?? '';

class Target {
  readonly fixture: Fixture;
  readonly members: readonly TestMember[];
  readonly #routes: Readonly<Record<Route, Transport>>;

  constructor(members: readonly TestMember[], routes: Record<Route, Transport>, admin: GrpcTransport) {
    this.members = members;
    this.#routes = routes;
    this.fixture = new Fixture(admin);
  }

  /** Go etcd runs as one member without a proxy, which serves every route. */
  static async start(t: TestContext, kinds: readonly MemberKind[]): Promise<Target> {
    const cluster = await TestCluster.start({ kinds, args: FLAGS });
    t.after(() => cluster.dispose());
    const leader = await cluster.leader();
    const follower = cluster.members.find((member) => member !== leader) ?? leader;
    const proxyPort =
      follower === leader ? leader.clientPort : (await startGrpcProxy(t, leader.clientURL)).port;
    const routes = {
      'leader gRPC': new GrpcTransport(leader.clientPort),
      'leader JSON': new HttpTransport(leader.clientPort),
      'follower gRPC': new GrpcTransport(follower.clientPort),
      'follower JSON': new HttpTransport(follower.clientPort),
      proxy: new GrpcTransport(proxyPort),
    };
    for (const transport of Object.values(routes)) t.after(() => transport.close());
    const target = new Target(cluster.members, routes, routes['leader gRPC']);
    await target.fixture.create();
    return target;
  }

  variants(method: AnyMethodInfo) {
    return [...variantsOf(method.request, plausibleRequests(this.members[0]?.peerURL ?? ''))];
  }

  async send(
    method: AnyMethodInfo,
    fields: Fields,
    caller: Caller,
    route: Route,
  ): Promise<Status | undefined> {
    if (!(await this.fixture.before(method, fields))) return undefined;
    const status = await this.#routes[route].send(method, fields, this.fixture.tokens[caller]);
    if (status?.code === GrpcCode.OK) await this.fixture.after(method);
    else if (status !== undefined && FAULTS.includes(status.code)) this.assertRunning();
    // Many more would follow, each after the same wait.
    assert.notEqual(status?.code, GrpcCode.DeadlineExceeded, `${this.members[0]?.kind} did not respond`);
    return status;
  }

  assertRunning(): void {
    for (const { running, kind, log } of this.members)
      assert.ok(running, `${kind} has exited:\n${log.slice(-3000)}`);
  }
}

/** @returns a line for each request that went wrong */
async function sweep(
  name: string,
  method: AnyMethodInfo,
  [ours, go]: readonly [Target, Target | undefined],
  used: Set<Exception>,
): Promise<{ requests: number; problems: string[] }> {
  await Promise.all([ours.fixture.reset(method), go?.fixture.reset(method)]);
  const goVariants = go?.variants(method) ?? [];
  const problems: string[] = [];
  let requests = 0;
  for (const [index, variant] of ours.variants(method).entries()) {
    for (const caller of CALLERS) {
      // A request may succeed only once, so each route gets to be the first.
      for (const route of [
        ...ROUTES.slice(index % ROUTES.length),
        ...ROUTES.slice(0, index % ROUTES.length),
      ]) {
        const label = `${name} ${variant.name} as ${caller} via ${route}`;
        const exceptions = V3_EXCEPTIONS.filter(({ request }) => request.test(label));
        const [got, expected] = await Promise.all([
          ours.send(method, variant.fields, caller, route),
          exceptions.some(({ spareGo }) => spareGo)
            ? undefined
            : go?.send(method, goVariants[index]?.fields ?? {}, caller, route),
        ]).catch((error: Error) => assert.fail(`${label}: ${error.message}`));
        if (got === undefined) continue;
        requests++;
        const outcome = `${label}: ${nameOf(got)} (${got.message.slice(0, 100)})`;
        const exception = exceptions.find(
          ({ statuses, spareGo }) =>
            spareGo || (expected && statuses?.test(`${nameOf(got)} ${nameOf(expected)}`)),
        );
        if (FAULTS.includes(got.code)) problems.push(outcome);
        else if (got.code === expected?.code) continue;
        else if (exception !== undefined) used.add(exception);
        else if (expected !== undefined)
          problems.push(
            `${outcome}, but Go etcd says ${nameOf(expected)} (${expected.message.slice(0, 100)})`,
          );
      }
    }
  }
  return { requests, problems };
}

test('no extreme value of any field crashes or stalls a member', async (t) => {
  const targets = await Promise.all([
    Target.start(t, ['ours', 'ours']),
    missing(NEWER_GO_ETCD) ? undefined : Target.start(t, ['newer-go']),
  ]);
  const [ours] = targets;
  const used = new Set<Exception>();
  let total = 0;
  for (const [service, methods] of Object.entries(services)) {
    for (const [rpc, method] of Object.entries<AnyMethodInfo>(methods)) {
      const name = `${service}/${rpc}`;
      if (!new RegExp(ONLY ?? '').test(name)) continue;
      await t.test(name, async () => {
        const { requests, problems } = await sweep(name, method, targets, used);
        total += requests;
        if (problems.length > 0)
          assert.fail(`${problems.length} of ${requests} requests:\n${problems.join('\n')}`);
      });
    }
  }
  t.diagnostic(`${total} requests`);
  ours.assertRunning();
  for (const { clientURL, log } of ours.members)
    assert.equal(await metric(`${clientURL}/metrics`, 'quorate_request_internal_errors_total'), 0, log);
  const skip = missing(NEWER_GO_ETCD);
  await t.test('the statuses were compared with Go etcd, and every exception is needed', { skip }, () => {
    if (ONLY === undefined)
      assert.deepEqual(
        V3_EXCEPTIONS.filter((exception) => !used.has(exception)),
        [],
      );
  });
});
