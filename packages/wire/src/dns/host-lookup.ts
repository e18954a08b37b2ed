// Resolves host names for every outgoing connection, so that one hanging lookup does not delay the others. libuv runs only two
// calls of the system resolver at once, for the whole process, and cannot cancel them. See DESIGN.md.
import dns, { type LookupAddress, type LookupOptions } from 'node:dns';
import type { LookupFunction } from 'node:net';
import { systemClock, type Timer } from '@quorate/base';
import { LOOKUP_QUEUE_TIMEOUT_MS, LOOKUP_RETRY_MS, LOOKUP_TURN_MS, SLOW_LOOKUP_MS } from '../limits.ts';
import { setPausableTimeout } from '../pausable-timeout.ts';
import { lookupDirectly } from './direct-lookup.ts';

/** The pending lookups and system resolver calls, both keyed by name and options. A call may outlast the lookup that began it. */
const lookups = new Map<string, Promise<LookupAddress[]>>();
const systemCalls = new Map<string, Promise<LookupAddress[]>>();
/** The lookups that wait until the system resolver is idle. */
const queue = new Set<() => void>();

/** `dns.lookup` with `all`. Concurrent lookups of a name share one result. */
export function resolveHost(host: string, options: LookupOptions = {}): Promise<LookupAddress[]> {
  const key = lookupKey(host, options);
  const lookup = lookups.get(key) ?? lookUp(key, host, options).finally(() => lookups.delete(key));
  lookups.set(key, lookup);
  return lookup;
}

export function lookupKey(host: string, { family = 0, hints = 0 }: LookupOptions): string {
  return `${host} ${family} ${hints}`;
}

/** Makes the `lookup` option of a socket. It calls back outside the promise, which would catch the socket's exceptions. */
export function asLookupFunction(
  resolve: (host: string, options: LookupOptions) => Promise<LookupAddress[]>,
): LookupFunction {
  return (host, options, done) => {
    resolve(host, options).then(
      (found) =>
        process.nextTick(done, null, ...(options.all ? [found] : [found[0]?.address, found[0]?.family])),
      (error) => process.nextTick(done, error),
    );
  };
}

export const lookupHost: LookupFunction = asLookupFunction(resolveHost);

/** The addresses of a host, or none if the lookup fails. */
export async function addressesOf(host: string): Promise<readonly string[]> {
  return (await resolveHost(host).catch(() => [])).map(({ address }) => address);
}

function callSystem(key: string, host: string, options: LookupOptions): Promise<LookupAddress[]> {
  const call =
    systemCalls.get(key) ??
    new Promise<LookupAddress[]>((resolve, reject) =>
      dns.lookup(host, { ...options, all: true }, (error, found) => (error ? reject(error) : resolve(found))),
    ).finally(() => {
      systemCalls.delete(key);
      if (systemCalls.size === 0) queue.values().next().value?.();
    });
  systemCalls.set(key, call);
  return call;
}

function lookUp(key: string, host: string, options: LookupOptions): Promise<LookupAddress[]> {
  let timer: NodeJS.Timeout | undefined;
  let expiry: Timer | undefined;
  let resolver: dns.promises.Resolver | undefined;
  let isOver = false;
  let takeTurn: () => void;
  return new Promise<LookupAddress[]>((resolve, reject) => {
    takeTurn = (): void => {
      queue.delete(takeTurn);
      expiry?.cancel();
      callSystem(key, host, options).then(resolve, reject);
    };
    const bypass = async (): Promise<void> => {
      const beganMs = performance.now();
      resolver = new dns.promises.Resolver();
      const found = await lookupDirectly(host, options.family, resolver);
      if (isOver) return;
      // If the direct lookup was fast, skip the queue and use libuv's second resolver thread: this call is likely to free it
      // quickly too.
      const goesAhead = queue.has(takeTurn) && performance.now() - beganMs < SLOW_LOOKUP_MS;
      if (goesAhead) takeTurn();
      if (found.length === 0) bypassAfter(LOOKUP_RETRY_MS);
      else timer = setTimeout(resolve, goesAhead ? SLOW_LOOKUP_MS : 0, found);
    };
    const bypassAfter = (delayMs: number): void => {
      timer = setTimeout(() => bypass().catch(takeTurn), delayMs).unref();
    };
    if (systemCalls.size === 0 || systemCalls.has(key)) takeTurn();
    else {
      queue.add(takeTurn);
      expiry = setPausableTimeout(systemClock, LOOKUP_QUEUE_TIMEOUT_MS, () => reject(timedOut(host)));
    }
    bypassAfter(queue.has(takeTurn) ? LOOKUP_TURN_MS : SLOW_LOOKUP_MS);
  }).finally(() => {
    isOver = true;
    queue.delete(takeTurn);
    clearTimeout(timer);
    expiry?.cancel();
    resolver?.cancel();
  });
}

/** The error that the system resolver reports when a lookup times out. */
function timedOut(hostname: string): Error {
  const details = { code: 'EAI_AGAIN', syscall: 'getaddrinfo', hostname };
  return Object.assign(new Error(`getaddrinfo EAI_AGAIN ${hostname}`), details);
}
