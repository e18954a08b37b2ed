// Runs the client's tests against Quorate and each Go etcd that is installed.

import { after, before, describe, type TestContext } from 'node:test';
import { pathToFileURL } from 'node:url';
import { type ClientOptions, EtcdClient, GrpcCode, GrpcError } from '@quorate/client';
import { connectGrpc, type GrpcChannel } from '@quorate/wire';
import { eventually, TestCluster } from '../harness/cluster.ts';
import { GO_ETCD, missing, NEWER_GO_ETCD, needs, released } from '../harness/tools.ts';

const SERVERS = [
  { name: 'Quorate', kind: 'ours', skip: false },
  { name: 'Go etcd 3.4', kind: 'go', skip: missing(GO_ETCD) },
  { name: 'newer Go etcd', kind: 'newer-go', skip: missing(NEWER_GO_ETCD) },
] as const;

export interface Server {
  readonly cluster: TestCluster;
  readonly isQuorate: boolean;
  /** A client that is closed with the test. */
  connect(t: TestContext, options?: Partial<ClientOptions>): EtcdClient;
}

export function onEveryServer(
  options: { readonly size: number; readonly args: readonly string[] },
  define: (server: Server) => void,
): void {
  for (const { name, kind, skip } of SERVERS) {
    describe(name, { skip, timeout: 180_000 }, () => {
      let cluster: TestCluster;
      before(async () => {
        cluster = await TestCluster.start({ kinds: Array(options.size).fill(kind), args: options.args });
      });
      after(() => cluster?.dispose());
      define({
        isQuorate: kind === 'ours',
        get cluster() {
          return cluster;
        },
        connect(t, overrides) {
          const client = new EtcdClient({
            endpoints: cluster.members.map(({ clientURL }) => clientURL),
            ...overrides,
          });
          t.after(() => client.close());
          return client;
        },
      });
    });
  }
}

/** A client's network connection that a test can take down. */
export class Network {
  readonly #channels: GrpcChannel[] = [];
  #isDown = false;

  readonly dial: ClientOptions['dial'] = (target, options) => {
    if (this.#isDown) throw new Error('the network is down');
    const channel = connectGrpc(target, options);
    this.#channels.push(channel);
    return channel;
  };

  async outage(meanwhile: () => Promise<unknown>): Promise<void> {
    this.#isDown = true;
    for (const channel of this.#channels) channel.close({ force: true });
    await meanwhile();
    this.#isDown = false;
  }
}

/** The first `count` items, or all of them. */
export async function take<T>(source: AsyncIterable<T>, count = Number.POSITIVE_INFINITY): Promise<T[]> {
  const items: T[] = [];
  for await (const item of source) if (items.push(item) === count) break;
  return items;
}

export const until = (what: string, condition: () => boolean | Promise<boolean>): Promise<unknown> =>
  eventually(what, 60_000, async () => (await condition()) || undefined);

/** Applies every transaction twice: its first response is lost. */
export const losingResponses: ClientOptions['dial'] = (target, options) => {
  const channel = connectGrpc(target, options);
  const unary = channel.unary.bind(channel);
  channel.unary = async (path, request, settings) => {
    const response = await unary(path, request, settings);
    if (!path.endsWith('/Txn') || answered.has(request as object)) return response;
    answered.add(request as object);
    throw new GrpcError(GrpcCode.Unavailable, 'transport is closing');
  };
  return channel;
};
const answered = new WeakSet<object>();

/** Test options for the tests that use `connectReleased`. */
export const withRelease = needs(released('dist/client.js'));

/** A client of the last release that is closed with the test. */
export async function connectReleased(t: TestContext, { endpoints }: EtcdClient): Promise<EtcdClient> {
  const build = (await import(pathToFileURL(released('dist/client.js')).href)) as {
    readonly EtcdClient: typeof EtcdClient;
  };
  const client = new build.EtcdClient({ endpoints });
  t.after(() => client.close());
  return client;
}

/** A single member that elects itself and commits quickly. */
export const QUICK_MEMBER = {
  size: 1,
  args: ['--heartbeat-interval=20', '--election-timeout=200', '--unsafe-no-fsync'],
};

export const ROOT = { username: 'root', password: 'secret' };

export async function enableAuth({ auth }: EtcdClient): Promise<void> {
  await auth.userAdd({ name: 'root', password: ROOT.password });
  await auth.roleAdd('root');
  await auth.userGrantRole('root', 'root');
  await auth.enable();
}
