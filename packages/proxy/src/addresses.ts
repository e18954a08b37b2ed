// Turns a DNS name for several members into one endpoint for each address.
import type { LookupAddress } from 'node:dns';
import { isIP } from 'node:net';
import { resolveHost } from '@quorate/wire';
import type { PoolEndpoint } from './endpoint-pool.ts';

export type Lookup = (host: string) => Promise<readonly LookupAddress[]>;

export class AddressBook {
  /** The last successful resolution of each configured endpoint. */
  readonly #resolved: Map<PoolEndpoint, readonly PoolEndpoint[]>;
  readonly #lookup: Lookup;
  readonly #pending = new Set<PoolEndpoint>();

  constructor(endpoints: readonly PoolEndpoint[], lookup: Lookup = resolveHost) {
    this.#resolved = new Map(endpoints.map((endpoint) => [endpoint, [endpoint]]));
    this.#lookup = lookup;
  }

  get endpoints(): PoolEndpoint[] {
    return [...this.#resolved.values()].flat();
  }

  /** Resolves every name again. A name that does not resolve keeps its addresses. `onResolved` is called after each lookup. */
  async refresh(onResolved?: () => void): Promise<void> {
    await Promise.all([...this.#resolved.keys()].map((endpoint) => this.#resolve(endpoint).then(onResolved)));
  }

  async #resolve(endpoint: PoolEndpoint): Promise<void> {
    const { target, text } = endpoint;
    if ('path' in target || isIP(target.host) !== 0 || this.#pending.has(endpoint)) return;
    this.#pending.add(endpoint);
    const addresses = await this.#lookup(target.host).catch(() => []);
    this.#pending.delete(endpoint);
    if (addresses.length === 0) return;
    // One IPv4 and one IPv6 address are one host, and Node.js tries both.
    const isOneHost = new Set(addresses.map(({ family }) => family)).size === addresses.length;
    const atAddress = ({ address }: LookupAddress): PoolEndpoint => ({
      ...endpoint,
      text: `${text} (${address})`,
      target: { ...target, host: address },
    });
    this.#resolved.set(endpoint, isOneHost ? [endpoint] : addresses.map(atAddress));
  }
}
