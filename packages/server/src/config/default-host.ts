// Finds the address at which other machines can reach this one, from the routing table.
import { readFileSync } from 'node:fs';
import { hostInterfaces } from '@quorate/host';

/** The IPv4 address of the default route's interface, or empty if it is unknown. */
export function defaultHost(): string {
  let routes: string;
  try {
    routes = readFileSync('/proc/net/route', 'latin1');
  } catch {
    return '';
  }
  const addresses = hostInterfaces()[interfaceOfDefaultRoute(routes)];
  return addresses?.find(({ family }) => family === 'IPv4')?.address ?? '';
}

/** Parses Linux's routing table. Returns an empty string if there is no default route. */
export function interfaceOfDefaultRoute(routes: string): string {
  const found = routes
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([, destination, , , , , , mask]) => destination === '00000000' && mask === '00000000')
    .sort((a, b) => Number(a[6]) - Number(b[6]));
  return found[0]?.[0] ?? '';
}
