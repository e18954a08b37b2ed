// Runs the client's tests against Quorate and each Go etcd that is installed.
import { after, before, describe, type TestContext } from 'node:test';
import { type ClientOptions, EtcdClient } from '@quorate/client';
import { connectGrpc, type GrpcChannel } from '@quorate/wire';
import { hasGoEtcd, NEWER_GO_ETCD, TestCluster } from '../harness/cluster.ts';

const SERVERS = [
  { name: 'Quorate', kind: 'ours', skip: false },
  { name: 'Go etcd 3.4', kind: 'go', skip: !hasGoEtcd && 'Go etcd is not installed' },
  { name: 'newer Go etcd', kind: 'newer-go', skip: !NEWER_GO_ETCD && 'QUORATE_NEWER_GO_ETCD is not set' },
] as const;

export interface Server {
  readonly cluster: TestCluster;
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
