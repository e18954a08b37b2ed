// Three clients of one member that make drawn calls and die, for the models of the recipes.
import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { type Random, seededRandom } from '@quorate/base';
import { EtcdClient, hasReason } from '@quorate/client';
import { Network } from '../../client/servers.ts';

/** No lease expires by itself, however busy the machine is. */
export const LONG_LIVED = { ttlSeconds: 600 };
const SETTLE_TIMEOUT_MS = 20_000;

export class World {
  readonly observer: EtcdClient;
  readonly #random: Random;
  readonly #trace: string[];
  readonly #clients = new Map<EtcdClient, { readonly network: Network; readonly leases: bigint[] }>();
  readonly #errors: unknown[] = [];

  constructor(observer: EtcdClient, seed: number) {
    this.observer = observer;
    this.#random = seededRandom(seed);
    this.#trace = [`seed ${seed}`];
    for (let count = 0; count < 3; count++) this.#connect();
  }

  get clients(): EtcdClient[] {
    return [...this.#clients.keys()];
  }

  pick<T>(values: readonly T[]): T | undefined {
    return values[this.#random.nextBelow(Math.max(1, values.length))];
  }

  /**
   * Takes drawn steps, each followed by `compare`, until there were `count` and each kind was among them.
   * @param steps each returns false if it is impossible in the present state
   */
  async walk(
    count: number,
    steps: readonly ((client: EtcdClient) => Promise<unknown>)[],
    compare: () => Promise<void>,
  ): Promise<void> {
    const isMissing = ({ name }: { name: string }): boolean => !this.#trace.includes(name);
    try {
      while (this.#trace.length <= count || steps.some(isMissing)) {
        const step = this.pick(steps)!;
        this.#trace.push(step.name);
        if ((await step(this.pick(this.clients)!)) === false) this.#trace.pop();
        else await compare();
      }
    } catch (cause) {
      throw new Error(`${this.#trace.join(', ')}: ${cause}`, { cause });
    }
  }

  /** Makes the next `settlesAt` throw an error from the background. */
  fail(error: unknown): void {
    this.#errors.push(error);
  }

  async settlesAt<T>(expected: T, observe: () => Promise<T>): Promise<void> {
    const deadlineMs = performance.now() + SETTLE_TIMEOUT_MS;
    for (;;) {
      const actual = await observe();
      assert.ifError(this.#errors[0]);
      if (isDeepStrictEqual(actual, expected)) return;
      if (performance.now() > deadlineMs) assert.deepEqual(actual, expected);
      await sleep(5);
    }
  }

  /** Disconnects a client before it can clean up, and revokes its leases as their expiry would. A new client takes its place. */
  async kill(client: EtcdClient): Promise<void> {
    const { network, leases } = this.#clients.get(client)!;
    this.#clients.delete(client);
    this.#connect();
    await network.outage(async () => {
      client.close();
      for (const id of leases)
        await this.observer.lease
          .revoke(id)
          .catch((error: Error) => assert.ok(hasReason(error, 'leaseNotFound'), error));
    });
  }

  [Symbol.dispose](): void {
    for (const client of this.clients) client.close();
  }

  #connect(): void {
    const network = new Network();
    const client = new EtcdClient({ endpoints: this.observer.endpoints, dial: network.dial });
    const leases: bigint[] = [];
    const grant = client.lease.grant.bind(client.lease);
    client.lease.grant = async (...args) => {
      const response = await grant(...args);
      leases.push(response.ID);
      return response;
    };
    this.#clients.set(client, { network, leases });
  }
}
