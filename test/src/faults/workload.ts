// Starts every front end on one member, the victim, with a read, an active and an idle watch, a held lock and a wait for a
// lock. After a fault it checks what became of each.
import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import type { Claim, EtcdClient } from '@quorate/client';
import { eventually, sleep, type TestMember } from '../harness/cluster.ts';
import { clientOf, putV2, startGateway, startGrpcProxy, startV2Proxy, until } from '../proxy/fixtures.ts';
import {
  bareGrpc,
  type Contender,
  etcdctl,
  type FrontEnd,
  library,
  type Observer,
  v2Client,
} from './front-ends.ts';

/** How soon each front end must have recovered, once a healthy member is available. */
const RECOVERY_MS = 5000;

interface Application {
  readonly front: FrontEnd;
  readonly active: Observer;
  readonly idle: Observer;
  readonly holder: Contender | undefined;
  readonly waiter: Contender | undefined;
}

export class Workload {
  readonly victim: TestMember;
  readonly others: readonly [TestMember, TestMember];
  readonly #t: TestContext;
  /** The test's own client, which avoids the victim. */
  readonly client: EtcdClient;
  readonly #prefix: string;
  readonly #applications: Application[] = [];
  /** The locks for which the applications wait. */
  readonly #blockers: Claim[] = [];

  private constructor(t: TestContext, victim: TestMember, members: readonly TestMember[]) {
    this.#t = t;
    this.#prefix = t.name.replace(/\W+/g, '-');
    this.victim = victim;
    this.others = members.filter((member) => member !== victim) as [TestMember, TestMember];
    this.client = clientOf(t, this.others[0].clientURL);
  }

  /** The v2 proxy chooses the victim. The other front ends start with the first of their endpoints. */
  static async start(t: TestContext, members: readonly TestMember[]): Promise<Workload> {
    const peers = members.map(({ name, peerURL }) => `${name}=${peerURL}`).join();
    const v2 = await startV2Proxy(t, `--initial-cluster=${peers}`);
    const { name } = (await (await fetch(`${v2.url}/v2/stats/self`)).json()) as { name: string };
    const workload = new Workload(t, members.find((member) => member.name === name) as TestMember, members);
    const endpoints = [workload.victim, ...workload.others].map(({ clientURL }) => clientURL);
    const [gateway, v2Gateway, grpc] = await Promise.all([
      startGateway(t, endpoints.join()),
      // Connections go to the endpoints in turn, so of the v2 client's two long polls one is on the victim.
      startGateway(t, endpoints.join()),
      startGrpcProxy(t, endpoints.join()),
    ]);
    await workload.#begin([
      library('client', clientOf(t, '', { endpoints })),
      etcdctl(t, endpoints.join()),
      library('client through the gateway', clientOf(t, gateway.url)),
      library('client through the gRPC proxy', clientOf(t, grpc.url)),
      bareGrpc(t, 'bare gRPC through the gRPC proxy', grpc.port),
      v2Client(t, 'v2 through the gateway', v2Gateway.url),
      v2Client(t, 'v2 through the v2 proxy', v2.url),
    ]);
    return workload;
  }

  /** Writes through both APIs. @returns the revision and the v2 index */
  async write(key: string, value: string): Promise<Record<FrontEnd['api'], number>> {
    const v3 = await this.client.put(this.#key(key), value);
    const response = await putV2(this.others[0].clientURL, this.#key(key), value);
    assert.ok(response.ok, await response.text());
    return { v3, v2: Number(response.headers.get('x-etcd-index')) };
  }

  /** Lets each front end run for about that many seconds of its own, however loaded the machine is. */
  async runFor(seconds: number): Promise<void> {
    for (let second = 0; second < seconds; second++)
      await Promise.all([
        sleep(1000),
        ...this.#applications.map(({ front }) => front.read(this.#key('active'))),
      ]);
  }

  /** Call as soon as a healthy member is available. Nothing was missed, so nothing may fail. */
  async expectRecovery(): Promise<void> {
    const startMs = performance.now();
    await this.write('active', 'after');
    await Promise.all(this.#blockers.map((claim) => claim.release()));
    await this.#expectAll(startMs, ({ front, active, waiter }) => ({
      read: async () => assert.equal(await front.read(this.#key('active')), 'after'),
      'active watch': () => assert.deepEqual([active.values, active.error], [['before', 'after'], undefined]),
      'lock waiter': () => assert.ok(waiter === undefined || waiter.acquired, waiter?.error),
    }));
    await this.write('idle', 'after');
    await this.#expectAll(startMs, ({ idle }) => ({
      'idle watch': () => assert.deepEqual([idle.values, idle.error], [['before', 'after'], undefined]),
    }));
    this.#assertLocksHeld();
  }

  /** Waits until the lease of each held lock has been renewed. */
  async expectRenewals(): Promise<void> {
    const { kvs } = await this.client.kv.range({ key: this.#key('held-'), rangeEnd: this.#key('held.') });
    assert.equal(kvs.length, this.#applications.filter(({ holder }) => holder !== undefined).length);
    const renewal = async (lease: bigint): Promise<void> => {
      let lowest = Number.POSITIVE_INFINITY;
      await until('a renewal', async () => {
        await sleep(200);
        const { TTL } = await this.client.lease.timeToLive(lease);
        lowest = Math.min(lowest, TTL);
        return TTL > lowest;
      });
    };
    await Promise.all(kvs.map(({ lease }) => renewal(lease)));
    this.#assertLocksHeld();
  }

  /** After a restore of a snapshot from before `start`. A v2 client must compare `X-Etcd-Index` itself. */
  async expectRollback(): Promise<void> {
    const restored = /the cluster was restored or replaced/;
    await this.#expectAll(performance.now(), ({ front, active, idle, holder, waiter }) => ({
      read: async () => assert.equal(await front.read(this.#key('active')), undefined),
      ...(front.api === 'v3' && {
        'active watch': () => assert.match(String(active.error), restored),
        'idle watch': () => assert.match(String(idle.error), restored),
      }),
      ...(holder !== undefined && {
        'lock holder': () => assert.match(String(holder.error), /lost the claim|session expired/),
        'lock waiter': () => assert.ok(waiter?.acquired || waiter?.error),
      }),
    }));
  }

  async #begin(fronts: readonly FrontEnd[]): Promise<void> {
    // The first event shows that a watch exists.
    const from = await this.write('idle', 'before');
    await this.write('active', 'before');
    for (const [at, front] of fronts.entries()) {
      const contested = this.#key(`contested-${at}`);
      if (front.lock) this.#blockers.push(await this.client.lock(contested, { ttlSeconds: 300 }));
      this.#applications.push({
        front,
        idle: front.watch(this.#key('idle'), from[front.api]),
        active: front.watch(this.#key('active'), from[front.api]),
        holder: front.lock?.(this.#key(`held-${at}`)),
        waiter: front.lock?.(contested),
      });
    }
    await until('the watches and locks', async () => {
      const isQueued = (await this.client.count(this.#key('contested-'))) === 2 * this.#blockers.length;
      const isReady = ({ active, idle, holder }: Application): boolean =>
        active.values.length === 1 && idle.values.length === 1 && holder?.acquired !== false;
      return isQueued && this.#applications.every(isReady);
    });
  }

  /** Repeats each check until it passes, and reports all that never do. */
  async #expectAll(
    startMs: number,
    checksOf: (application: Application) => Record<string, () => unknown>,
  ): Promise<void> {
    const failures: string[] = [];
    const times: string[] = [];
    const expect = async (what: string, check: () => unknown): Promise<void> => {
      const leftMs = startMs + RECOVERY_MS - performance.now();
      const passing = eventually(what, leftMs, async () => Promise.resolve(check()).then(() => true));
      let timer: NodeJS.Timeout | undefined;
      const hanging = new Promise((_, reject) => {
        timer = setTimeout(reject, leftMs + 100, new Error(`${what}: no response`));
      });
      await Promise.race([passing, hanging]).catch((error: Error) => failures.push(error.message));
      clearTimeout(timer);
    };
    await Promise.all(
      this.#applications.map(async (application) => {
        const { name } = application.front;
        const checks = Object.entries(checksOf(application));
        await Promise.all(checks.map(([what, check]) => expect(`${name}, ${what}`, check)));
        times.push(`${name} ${Math.round(performance.now() - startMs)} ms`);
      }),
    );
    this.#t.diagnostic(times.join(', '));
    assert.deepEqual(failures, []);
  }

  #assertLocksHeld(): void {
    for (const { front, holder } of this.#applications) assert.equal(holder?.error, undefined, front.name);
  }

  #key(name: string): string {
    return `${this.#prefix}-${name}`;
  }
}
