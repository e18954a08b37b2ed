// Looks a name up in the hosts file and in DNS, in the order of nsswitch.conf, without using the thread pool.
import type { LookupAddress, LookupOptions, promises } from 'node:dns';
import { isIP } from 'node:net';
import { addressesInHostsFile, readSystemFile } from './hosts-file.ts';
import { searchNames } from './resolve-srv.ts';

/**
 * Matches the nsswitch.conf sources that are skipped, with their `[actions]`. They resolve only `.local`, the machine's own name
 * and its containers.
 */
const LOCAL_SOURCES = /\b(mdns\w*|myhostname|mymachines)(\s*\[.*?\])?/g;
/**
 * The errors after which the next search domain is tried. After any other error, a later domain could yield a different host than
 * usual.
 */
const CONTINUES_SEARCH = new Set(['ENOTFOUND', 'ENODATA']);

/**
 * Takes about as long as the system resolver would.
 * @returns no addresses if the name has none, or if a source that only the system can read might take precedence
 */
export async function lookupDirectly(
  host: string,
  family: LookupOptions['family'],
  resolver: promises.Resolver,
): Promise<LookupAddress[]> {
  const [, sources = 'files dns'] = /^\s*hosts:([^#\n]*)/m.exec(readSystemFile('/etc/nsswitch.conf')) ?? [];
  const order = sources.replace(LOCAL_SOURCES, '').replace(/\bresolve\b/, 'files dns');
  let isReliable = true;
  for (const source of new Set(order.match(/\S+/g))) {
    let addresses: string[] = [];
    if (source === 'files') addresses = addressesInHostsFile(host);
    else if (source === 'dns') addresses = await queryDns(host, resolver);
    else isReliable = false;
    // Outside Linux, the system may choose a name server by domain, as for a VPN, so a direct query could give a different
    // result.
    if (source === 'dns' && process.platform !== 'linux') isReliable = false;
    const found = addresses
      .map((address) => ({ address, family: isIP(address) }))
      .filter((entry) => !family || entry.family === family);
    if (found.length > 0) return isReliable ? found : [];
  }
  return [];
}

async function queryDns(host: string, resolver: promises.Resolver): Promise<string[]> {
  const { LOCALDOMAIN, RES_OPTIONS = '' } = process.env;
  const overrides = `\noptions ${RES_OPTIONS}\n${LOCALDOMAIN ? `search ${LOCALDOMAIN}` : ''}`;
  for (const name of searchNames(host, readSystemFile('/etc/resolv.conf') + overrides)) {
    const results = await Promise.allSettled([resolver.resolve4(name), resolver.resolve6(name)]);
    if (!results.every((result) => 'reason' in result && CONTINUES_SEARCH.has(result.reason.code)))
      return results.flatMap((result) => ('value' in result ? result.value : []));
  }
  return [];
}
