// etcd's check of incoming peer connections: a certificate that names any host must name the connection's source.
import type { X509Certificate } from 'node:crypto';
import dns from 'node:dns/promises';
import { setTimeout } from 'node:timers/promises';
import { alternativeNames, matchesHost } from '@quorate/tls';
import { addressesOf, namesInHostsFile } from '@quorate/wire';

/** The forward lookups get this head start, which usually saves the reverse one. */
const REVERSE_LOOKUP_DELAY_MS = 500;

/**
 * Each lookup creates a resolver, because a resolver reads resolv.conf only once. The process's default resolver is asked too if
 * its servers differ, because an embedding program may have set them.
 */
function reverseLookups(address: string): Promise<string[]>[] {
  const system = new dns.Resolver();
  const resolvers = String(system.getServers()) === String(dns.getServers()) ? [system] : [system, dns];
  return resolvers.map((resolver) => resolver.reverse(address));
}

/** Whether a forward or reverse lookup links one of the names to the address. A slow lookup does not delay a match. */
async function resolvesTo(hosts: readonly string[], address: string): Promise<boolean> {
  const isCovered = (name: string): boolean =>
    hosts.some((host) => (host.startsWith('*.') ? name.endsWith(host.slice(1)) : name === host));
  const forward = hosts
    .filter((host) => !host.startsWith('*'))
    .map(async (host) => (await addressesOf(host)).includes(address));
  if (await Promise.race([anyTrue(forward), setTimeout(REVERSE_LOOKUP_DELAY_MS, false, { ref: false })]))
    return true;
  if (namesInHostsFile(address).some(isCovered)) return true;
  const reverse = reverseLookups(address).map(async (lookup) => (await lookup).some(isCovered));
  return anyTrue([...forward, ...reverse]);
}

function anyTrue(checks: readonly Promise<boolean>[]): Promise<boolean> {
  return Promise.any(checks.map(async (check) => (await check) || Promise.reject())).catch(() => false);
}

/** Why the certificate may not be used from this address, in etcd's words. A Unix socket has no address to check. */
export function sourceMismatch(
  leaf: X509Certificate,
  { remoteAddress }: { readonly remoteAddress?: string | undefined },
): string | undefined | Promise<string | undefined> {
  const { addresses, hosts } = alternativeNames(leaf);
  if (remoteAddress === undefined || addresses.length + hosts.length === 0) return undefined;
  // A link-local address carries its interface, which no certificate can name.
  const address = remoteAddress.replace(/^::ffff:(?=\d+\.)|%.*$/g, '');
  if (matchesHost(leaf, address)) return undefined;
  if (hosts.length === 0) return `x509: certificate is valid for ${addresses.join(', ')}, not ${address}`;
  const refusal = `tls: "${address}" does not match any of DNSNames ${JSON.stringify(hosts)}`;
  return resolvesTo(hosts, address).then((matches) => (matches ? undefined : refusal));
}
