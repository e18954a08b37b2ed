// Compares lists of member URLs by the addresses that they resolve to.
import { isIP } from 'node:net';
import { addressesOf } from '@quorate/wire';

/** The canonical spelling of a URL, and the same with each address of its host. */
async function meanings(text: string): Promise<string[]> {
  if (text.startsWith('unix') || !URL.canParse(text)) return [text.replace('://', ':')];
  const { protocol, hostname, port } = new URL(text);
  const host = hostname.replace(/^\[|\]$/g, '');
  const addresses = isIP(host) === 0 ? await addressesOf(host) : [];
  return [host.replace(/\.$/, ''), ...addresses].map((address) => `${protocol} ${address} ${port}`);
}

/** The host names among these URLs that have no address. */
export async function unresolvedNames(urls: readonly string[]): Promise<string[]> {
  const hosts = urls.flatMap((url) =>
    url.startsWith('unix') || !URL.canParse(url) ? [] : [new URL(url).hostname],
  );
  const names = [...new Set(hosts)].filter((host) => !host.startsWith('[') && isIP(host) === 0);
  const addresses = await Promise.all(names.map(addressesOf));
  return names.filter((_name, at) => addresses[at]!.length === 0);
}

/** Like `sameAddresses`, but also names the hosts that may make the lists the same once they resolve. */
export async function compareAddresses(a: readonly string[], b: readonly string[]) {
  // Check this first, so that a name that appears between the two steps is not taken for a mismatch.
  const unresolved = couldMatch(a, b) ? await unresolvedNames([...a, ...b]) : [];
  const isSame = await sameAddresses(a, b);
  return { isSame, unresolved: isSame ? [] : unresolved };
}

/** Whether the lists differ, but only in their hosts. */
function couldMatch(a: readonly string[], b: readonly string[]): boolean {
  const withoutHosts = (urls: readonly string[]): string =>
    String(urls.map((url) => url.replace(/\/\/.*:/, '')).sort());
  return String(a.toSorted()) !== String(b.toSorted()) && withoutHosts(a) === withoutHosts(b);
}

function covers(these: readonly string[][], those: readonly string[][]): boolean {
  const known = new Set(these.flat());
  return those.every((url) => url.some((meaning) => known.has(meaning)));
}

/** Compares as etcd does: literally, then by resolved addresses, in any order. */
export async function sameAddresses(a: readonly string[], b: readonly string[]): Promise<boolean> {
  if (a.length !== b.length) return false;
  if ([...a].sort().join() === [...b].sort().join()) return true;
  const [left, right] = await Promise.all([Promise.all(a.map(meanings)), Promise.all(b.map(meanings))]);
  return covers(left, right) && covers(right, left);
}
