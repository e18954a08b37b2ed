// The address under which other machines reach this one, as far as the system tells.
import { readFileSync } from 'node:fs';
import { hostInterfaces } from '@quorate/host';

/** The IPv4 address of the interface behind which the default route begins; empty where that is not known. */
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

/** Reads Linux's table of routes; empty when there is no default one. */
export function interfaceOfDefaultRoute(routes: string): string {
  const found = routes
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
    .filter(([, destination, , , , , , mask]) => destination === '00000000' && mask === '00000000')
    .sort((a, b) => Number(a[6]) - Number(b[6]));
  return found[0]?.[0] ?? '';
}
