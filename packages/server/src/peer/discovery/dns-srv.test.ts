import assert from 'node:assert/strict';
import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { Resolver } from 'node:dns/promises';
import type { AddressInfo } from 'node:net';
import { after, test } from 'node:test';
import { eventually } from '@quorate/base/testing';
import { silentLogger } from '../../contracts/logger.ts';
import { type DnsResolver, dnsResolver, type SrvOptions, type SrvRecord, srvMembers } from './dns-srv.ts';
import { DiscoveryFailure } from './failures.ts';

async function srvCluster(options: SrvOptions): Promise<string> {
  const { initialCluster, failure } = await srvMembers(options);
  if (failure !== undefined) throw new DiscoveryFailure(failure);
  return initialCluster;
}

/** A fake resolver with fixed SRV records and host addresses. An IP address resolves to itself. */
function table(
  services: Record<string, readonly SrvRecord[]>,
  hosts: Record<string, string> = {},
): DnsResolver {
  const missing = (): Error => Object.assign(new Error('query ENOTFOUND'), { code: 'ENOTFOUND' });
  return {
    srv: async (name) => {
      const found = services[name];
      if (found === undefined) throw missing();
      return found;
    },
    address: async (host) => {
      const found = /^[\d.]+$|:/.test(host) ? host : hosts[host];
      if (found === undefined) throw missing();
      return found;
    },
  };
}

function find(resolver: DnsResolver, peerURLs: readonly string[], serviceName = ''): Promise<string> {
  return srvCluster({
    domain: 'example.com',
    serviceName,
    name: 'me',
    peerURLs,
    resolver,
    logger: silentLogger,
  });
}

const plain = '_etcd-server._tcp.example.com';
const secure = '_etcd-server-ssl._tcp.example.com';
const hosts = { 'a.example.com': '10.0.0.1', 'b.example.com': '10.0.0.2', 'c.example.com': '10.0.0.3' };

test('a record that resolves to a local peer URL gets the member name, and the others get numeric names', async () => {
  const records = [
    { name: 'a.example.com', port: 2380 },
    { name: 'b.example.com.', port: 2380 },
    { name: 'c.example.com', port: 2380 },
  ];
  assert.equal(
    await find(table({ [plain]: records }, hosts), ['http://10.0.0.2:2380']),
    '0=http://a.example.com:2380,me=http://b.example.com:2380,1=http://c.example.com:2380',
  );
  assert.equal(
    await find(table({ [secure]: records }, hosts), ['https://c.example.com:2380']),
    '0=https://a.example.com:2380,1=https://b.example.com:2380,me=https://c.example.com:2380',
  );
});

test('the service name is appended to both the TLS and the plaintext SRV service', async () => {
  const resolver = table(
    {
      '_etcd-server-ssl-blue._tcp.example.com': [{ name: 'a.example.com', port: 1 }],
      '_etcd-server-blue._tcp.example.com': [{ name: 'b.example.com', port: 1 }],
    },
    hosts,
  );
  assert.equal(
    await find(resolver, ['http://10.0.0.2:1'], 'blue'),
    '0=https://a.example.com:1,me=http://b.example.com:1',
  );
});

test('a member with several peer URLs matches the record of each', async () => {
  const records = [
    { name: 'a.example.com', port: 1 },
    { name: 'a.example.com', port: 2 },
  ];
  assert.equal(
    await find(table({ [plain]: records }, hosts), ['http://a.example.com:1', 'http://a.example.com:2']),
    'me=http://a.example.com:1,me=http://a.example.com:2',
  );
});

test('missing records are reported with etcd’s messages', async () => {
  await assert.rejects(find(table({}), ['http://10.0.0.1:1']), {
    name: 'DiscoveryFailure',
    message: `error querying DNS SRV records for _etcd-server-ssl lookup ${secure}: no such host; error querying DNS SRV records for _etcd-server lookup ${plain}: no such host`,
  });
  const others = table({ [plain]: [{ name: 'a.example.com', port: 1 }] }, hosts);
  await assert.rejects(find(others, ['http://10.0.0.9:1']), {
    message: 'cannot find local etcd member "me" in SRV records',
  });
  await assert.rejects(find(others, ['http://unknown:1']), { message: 'lookup unknown: no such host' });
  await assert.rejects(find(others, ['https://10.0.0.1:1']), {
    message:
      /bootstrap at http:\/\/a\.example\.com:1 from DNS for etcd-server has scheme mismatch with expected peer https:\/\/10\.0\.0\.1:1/,
  });
  const halfKnown = table(
    {
      [plain]: [
        { name: 'gone', port: 1 },
        { name: 'a.example.com', port: 1 },
      ],
    },
    hosts,
  );
  assert.equal(await find(halfKnown, ['http://10.0.0.1:1']), 'me=http://a.example.com:1');
});

// ------------------------------------------------------------------------------------------------------- dnsmasq

const dnsmasq = ['/usr/sbin/dnsmasq', '/usr/bin/dnsmasq'].find(
  (path) => spawnSync(path, ['--version']).status === 0,
);
let server: ChildProcess | undefined;
after(() => server?.kill());

async function freeUdpPort(): Promise<number> {
  const socket = createSocket('udp4');
  await new Promise<void>((resolve) => socket.bind(0, '127.0.0.1', resolve));
  const { port } = socket.address() as AddressInfo;
  await new Promise<void>((resolve) => socket.close(resolve));
  return port;
}

test('members are discovered through a real DNS server', {
  skip: dnsmasq === undefined ? 'dnsmasq is not installed' : false,
}, async () => {
  const port = await freeUdpPort();
  server = spawn(
    dnsmasq as string,
    [
      ...['--keep-in-foreground', '--conf-file=/dev/null', '--no-resolv', '--no-hosts', '--pid-file'],
      ...[`--port=${port}`, '--listen-address=127.0.0.1', '--bind-interfaces', '--user=', '--local=/test/'],
      ...['--srv-host=_etcd-server._tcp.cluster.test,localhost,32001'],
      ...['--srv-host=_etcd-server._tcp.cluster.test,localhost,32002'],
      ...['--srv-host=_etcd-server._tcp.cluster.test,localhost,32003'],
      ...['--srv-host=_etcd-server-ssl-blue._tcp.cluster.test,localhost,32004'],
    ],
    { stdio: 'ignore' },
  );
  const resolver = dnsResolver([`127.0.0.1:${port}`]);
  await eventually('dnsmasq to start', 5000, () => resolver.srv('_etcd-server._tcp.cluster.test'));
  const options = { domain: 'cluster.test', name: 'me', resolver, logger: silentLogger };
  const found = await srvCluster({ ...options, serviceName: '', peerURLs: ['http://127.0.0.1:32002'] });
  const pairs = found.split(',');
  assert.equal(pairs.length, 3);
  assert.ok(pairs.includes('me=http://localhost:32002'), found);
  assert.deepEqual(pairs.map((pair) => pair.slice(-5)).sort(), ['32001', '32002', '32003']);
  assert.equal(
    await srvCluster({ ...options, serviceName: 'blue', peerURLs: ['https://localhost:32004'] }),
    'me=https://localhost:32004',
  );
  await assert.rejects(
    srvCluster({ ...options, serviceName: 'green', peerURLs: ['http://127.0.0.1:32002'] }),
    /error querying DNS SRV records for _etcd-server-ssl-green lookup .*: no such host/,
  );
});

test('each SRV lookup has a new resolver, which reads resolv.conf again', async (t) => {
  const lookup = t.mock.method(Resolver.prototype, 'resolveSrv', async () => []);
  const resolver = dnsResolver();
  for (const _ of [1, 2]) await resolver.srv('_etcd-server._tcp.example.test.');
  assert.equal(new Set(lookup.mock.calls.map((call) => call.this)).size, 2);
});
