// `--discovery-srv`: builds the initial cluster from DNS SRV records.

import { Resolver } from 'node:dns/promises';
import { joinHostPort, socketHost } from '@quorate/base';
import { resolveHost, resolveSrv } from '@quorate/wire';
import type { Logger } from '../../contracts/logger.ts';

export interface SrvRecord {
  /** Host name, with or without the final dot. */
  readonly name: string;
  readonly port: number;
}

/** The DNS lookups that discovery needs. */
export interface DnsResolver {
  /** SRV records of a full service name. */
  srv(name: string): Promise<readonly SrvRecord[]>;
  /** Resolves a host name, preferring IPv4. */
  address(host: string): Promise<string>;
}

export interface SrvOptions {
  readonly domain: string;
  /** `--discovery-srv-name`. */
  readonly serviceName: string;
  /** Name of this member. */
  readonly name: string;
  /** `--initial-advertise-peer-urls`: identifies this member's own records. */
  readonly peerURLs: readonly string[];
  readonly resolver: DnsResolver;
  readonly logger: Logger;
}

/** The system's resolver, or one that queries the given servers (`address:port`) for SRV records. */
export function dnsResolver(servers: readonly string[] = []): DnsResolver {
  return {
    srv: (name) => {
      // Create a resolver for each lookup: it reads resolv.conf only once, and a member may wait a long time for its records.
      const resolver = new Resolver();
      if (servers.length > 0) resolver.setServers(servers);
      return resolveSrv(name, resolver);
    },
    address: async (host) => {
      const found = await resolveHost(host);
      const best = found.find(({ family }) => family === 4) ?? found[0];
      if (best === undefined) throw new Error(`lookup ${host}: no such host`);
      return best.address;
    },
  };
}

interface OwnUrl {
  readonly url: string;
  readonly scheme: string;
}

export interface SrvMembers {
  /** The members whose SRV records and addresses were resolved. */
  readonly initialCluster: string;
  /** Errors of failed lookups, each of which may mean that a member is missing from the list. */
  readonly unresolved: readonly string[];
  /** The hosts without an address, this member's included. */
  readonly unknownHosts: readonly string[];
  /** etcd's error message if the list cannot be used to bootstrap or join a cluster. */
  readonly failure: string | undefined;
}

/**
 * Looks up the members. Records that resolve to a local peer URL belong to this member. The other members get numeric
 * placeholder names, which they replace when they publish their attributes.
 */
export async function srvMembers(options: SrvOptions): Promise<SrvMembers> {
  const { name, domain, logger } = options;
  const suffix = options.serviceName === '' ? '' : `-${options.serviceName}`;
  const own = await ownAddresses(options);
  if ('host' in own)
    return { initialCluster: '', unresolved: [own.reason], unknownHosts: [own.host], failure: own.reason };
  const unresolved: string[] = [];
  const unknownHosts: string[] = [];
  const found: string[] = [];
  const problems: string[] = [];
  let unnamed = 0;
  for (const [service, scheme] of [
    [`etcd-server-ssl${suffix}`, 'https'],
    [`etcd-server${suffix}`, 'http'],
  ] as const) {
    const members: string[] = [];
    const failures: string[] = [];
    const lookups = (await records(options.resolver, service, domain, failures)).map(async (record) => {
      const host = record.name.replace(/\.$/, '');
      return { record, host, address: await options.resolver.address(host).catch((error: Error) => error) };
    });
    for (const { record, host, address } of await Promise.all(lookups)) {
      const url = `${scheme}://${joinHostPort(host, record.port)}`;
      if (typeof address !== 'string') {
        failures.push(reasonOf(address, host));
        unknownHosts.push(host);
        continue;
      }
      const ours = own.get(joinHostPort(address, record.port));
      if (ours === undefined) members.push(`${unnamed++}=${url}`);
      else if (ours.scheme === scheme) members.push(`${name}=${url}`);
      else {
        failures.push(
          `bootstrap at ${url} from DNS for ${service} has scheme mismatch with expected peer ${ours.url}`,
        );
      }
    }
    // A domain usually has only one of the two services.
    unresolved.push(...failures.filter((text) => text !== `lookup _${service}._tcp.${domain}: no such host`));
    const problem = `error querying DNS SRV records for _${service} ${failures.join(', ')}`;
    if (members.length === 0) problems.push(problem);
    logger.info(`get cluster for ${service.replace(suffix, '')} SRV`, {
      'service-scheme': scheme,
      'service-name': service,
      'server-name': name,
      'discovery-srv': domain,
      'advertise-peer-urls': options.peerURLs,
      'found-cluster': members,
      ...(failures.length === 0 ? {} : { error: problem }),
    });
    found.push(...members);
  }
  const isListed = found.some((pair) => pair.startsWith(`${name}=`));
  const missing =
    found.length === 0 ? problems.join('; ') : `cannot find local etcd member "${name}" in SRV records`;
  return {
    initialCluster: found.join(','),
    unresolved,
    unknownHosts,
    failure: isListed ? undefined : missing,
  };
}

async function records(
  resolver: DnsResolver,
  service: string,
  domain: string,
  failures: string[],
): Promise<readonly SrvRecord[]> {
  const name = `_${service}._tcp.${domain}`;
  try {
    const found = await resolver.srv(name);
    if (found.length === 0) failures.push(`lookup ${name}: no such host`);
    return found;
  } catch (error) {
    failures.push(reasonOf(error as Error, name));
    return [];
  }
}

/** Formats a lookup error, with Go's message for a name that does not exist. */
function reasonOf(error: NodeJS.ErrnoException, name: string): string {
  const isMissing = error.code === 'ENOTFOUND' || error.code === 'ENODATA';
  return `lookup ${name}: ${isMissing ? 'no such host' : error.message}`;
}

async function ownAddresses({
  peerURLs,
  resolver,
}: SrvOptions): Promise<ReadonlyMap<string, OwnUrl> | { host: string; reason: string }> {
  const own = new Map<string, OwnUrl>();
  for (const url of peerURLs) {
    const match = /^(https?):\/\/(\[[^\]]*\]|[^:/]*):(\d+)\/?$/.exec(url);
    if (match === null) continue; // A Unix socket has no DNS record.
    const [, scheme, host, port] = match as unknown as [string, string, string, string];
    const bare = socketHost(host);
    let address: string;
    try {
      address = await resolver.address(bare);
    } catch (error) {
      return { host: bare, reason: reasonOf(error as Error, bare) };
    }
    own.set(joinHostPort(address, Number(port)), { url, scheme });
  }
  return own;
}
