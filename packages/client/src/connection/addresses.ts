/** Expands endpoints into addresses, because each address of a host name can be a different member. */
import { isIP } from 'node:net';
import { systemClock } from '@quorate/base';
import { addressesOf, setPausableTimeout } from '@quorate/wire';
import { LOOKUP_WAIT_MS } from '../common/limits.ts';
import type { Endpoint } from './endpoint.ts';

export interface Address {
  readonly endpoint: Endpoint;
  /** Undefined unless the endpoint has a host name that was resolved. */
  readonly ip: string | undefined;
}

export function isSameAddress(a: Address, b: Address | undefined): boolean {
  return a.endpoint.text === b?.endpoint.text && a.ip === b.ip;
}

export class AddressBook {
  readonly endpoints: readonly Endpoint[];
  readonly #names: ReadonlySet<string>;
  /** The last successful lookup of each name, which bridges a DNS outage. */
  readonly #ips = new Map<string, readonly string[]>();

  constructor(endpoints: readonly Endpoint[]) {
    this.endpoints = endpoints;
    this.#names = new Set(
      endpoints.flatMap(({ target }) => ('host' in target && isIP(target.host) === 0 ? [target.host] : [])),
    );
  }

  /** As of the last lookups. A name without a result is dialed as it is, which reports the resolver's error. */
  get addresses(): Address[] {
    return this.endpoints.flatMap((endpoint) => {
      const ips = 'host' in endpoint.target ? this.#ips.get(endpoint.host) : undefined;
      return (ips ?? [undefined]).map((ip) => ({ endpoint, ip }));
    });
  }

  /** Resolves every name again. A slow lookup does not hold up the other endpoints; the next search uses its result. */
  async refresh(): Promise<void> {
    if (this.#names.size === 0) return;
    await new Promise<void>((resolve) => {
      const timer = setPausableTimeout(systemClock, LOOKUP_WAIT_MS, resolve);
      void Promise.all([...this.#names].map((name) => this.#lookUp(name))).then(() => {
        timer.cancel();
        resolve();
      });
    });
  }

  async #lookUp(name: string): Promise<void> {
    const ips = await addressesOf(name);
    if (ips.length > 0) this.#ips.set(name, [...new Set(ips)]);
  }
}
