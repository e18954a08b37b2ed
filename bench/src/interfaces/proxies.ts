// Large responses through the gateway and the gRPC proxy, with the same client and backend for both systems.
import { equal } from 'node:assert/strict';
import { EtcdClient } from '@quorate/client';
import { subcommand, withProxy } from '../workloads/proxies.ts';
import { PREFIX } from './inputs.ts';
import { elapsedMs } from './output.ts';
import type { Measure, Site } from './site.ts';

async function allKeysMs(site: Site, proxy: string): Promise<number> {
  const port = site.nextPort();
  return withProxy(site.server.contender, subcommand(proxy), await site.backend(), port, async () => {
    await using client = new EtcdClient({ endpoints: [`127.0.0.1:${port}`], timeoutMs: 600_000 });
    await client.get('connect');
    return await elapsedMs(async () => equal((await client.kv.getPrefix(PREFIX)).length, site.contents.keys));
  });
}

export const proxyMeasures: readonly Measure[] = ['gateway', 'grpc-proxy'].map((proxy) => ({
  name: `etcd ${proxy}, all keys`,
  run: (site) => allKeysMs(site, proxy),
}));
