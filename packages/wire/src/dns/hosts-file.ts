// Lookups in the hosts file. `dns.reverse` omits the first name of a line, which is usually the full one.
import { readFileSync } from 'node:fs';
import { isIP, isIPv6, SocketAddress } from 'node:net';

const HOSTS_FILE =
  process.platform === 'win32' ? `${process.env['SystemRoot']}\\System32\\drivers\\etc\\hosts` : '/etc/hosts';

function canonical(address: string): string {
  return isIPv6(address) ? new SocketAddress({ address, family: 'ipv6' }).address : address;
}

/** Empty if the file cannot be read. It is synchronous because the thread pool may be full. */
export function readSystemFile(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

function linesOf(path: string): string[][] {
  return readSystemFile(path)
    .split('\n')
    .map((line) => line.replace(/#.*/s, '').trim().split(/\s+/));
}

/** Every name that the file gives to the address. */
export function namesInHostsFile(address: string, path = HOSTS_FILE): string[] {
  const wanted = canonical(address);
  return linesOf(path).flatMap(([first = '', ...names]) =>
    canonical(first.replace(/%.*/, '')) === wanted ? names.map((name) => name.replace(/\.$/, '')) : [],
  );
}

export function addressesInHostsFile(host: string): string[] {
  const wanted = host.toLowerCase();
  return linesOf(HOSTS_FILE).flatMap(([address = '', ...names]) =>
    names.some((name) => name.toLowerCase() === wanted) && isIP(address) !== 0 ? [canonical(address)] : [],
  );
}
