// SRV look-ups with the resolver's search list, which Node.js applies only to addresses. In Kubernetes it lets the
// domain `etcd` stand for `etcd.default.svc.cluster.local`.
import { promises as dns, type SrvRecord } from 'node:dns';
import { readSystemFile } from './hosts-file.ts';

/** The names to try for `name`, in the order that resolv.conf(5) gives. */
export function searchNames(name: string, resolvConf: string): string[] {
  if (name.endsWith('.')) return [name];
  let domains: string[] = [];
  let ndots = 1;
  for (const line of resolvConf.split('\n')) {
    const [keyword, ...values] = line
      .replace(/[#;].*/, '')
      .trim()
      .split(/\s+/);
    if (keyword === 'search' || keyword === 'domain') domains = values.filter((domain) => domain !== '.');
    if (keyword === 'options') ndots = Number(/\bndots:(\d+)/.exec(values.join(' '))?.[1] ?? ndots);
  }
  const qualified = domains.map((domain) => `${name}.${domain}`);
  return name.split('.').length > ndots ? [name, ...qualified] : [...qualified, name];
}

/** The records of the first name in the search list that has any. @throws the resolver's error for `name` itself */
export async function resolveSrv(
  name: string,
  resolver: Pick<dns.Resolver, 'resolveSrv'> = dns,
  resolvConfPath = '/etc/resolv.conf',
): Promise<SrvRecord[]> {
  let failure: unknown;
  for (const candidate of searchNames(name, readSystemFile(resolvConfPath))) {
    try {
      return await resolver.resolveSrv(candidate);
    } catch (error) {
      if (candidate === name) failure = error;
    }
  }
  throw failure;
}
