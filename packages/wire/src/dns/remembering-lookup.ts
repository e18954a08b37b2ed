// A lookup for connections that must outlast the name server. It prefers a new result, and falls back on the last one.
import type { LookupAddress, LookupOptions } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { LOOKUP_FALLBACK_MS } from '../limits.ts';
import { asLookupFunction, lookupKey, resolveHost } from './host-lookup.ts';

/**
 * The `lookup` option for the sockets to a few fixed hosts. Once a name has resolved, its addresses are used whenever a lookup
 * is slow or fails. That includes "not found", which some resolvers also report if no name server responds.
 */
export function rememberingLookup(): LookupFunction {
  const known = new Map<string, LookupAddress[]>();
  /** For each pending lookup, when it has ended or become slow. Later connections thus do not wait for one that hangs. */
  const waits = new Map<string, Promise<void>>();

  async function refresh(key: string, host: string, options: LookupOptions): Promise<LookupAddress[]> {
    const found = await resolveHost(host, options);
    known.set(key, found);
    return found;
  }

  function refreshBriefly(key: string, host: string, options: LookupOptions): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const timer = setTimeout(resolve, LOOKUP_FALLBACK_MS);
    const end = (): void => {
      clearTimeout(timer);
      waits.delete(key);
      resolve();
    };
    refresh(key, host, options).then(end, end);
    waits.set(key, promise);
    return promise;
  }

  return asLookupFunction(async (host, options) => {
    const key = lookupKey(host, options);
    const last = known.get(key);
    if (last === undefined) return refresh(key, host, options);
    await (waits.get(key) ?? refreshBriefly(key, host, options));
    return known.get(key) ?? last;
  });
}
