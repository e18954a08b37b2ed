// The data commands of etcdctl in the v2 API, and a large response through the v2 proxy. A v2 store is held in
// memory, so it gets a tenth of the input's keys.
import { V2Client } from '@quorate/client';
import { type Contender, ctlOf, memberNode } from '../programs.ts';
import type { RunningServer } from '../servers.ts';
import { v2Proxy, withProxy } from '../workloads/proxies.ts';
import { responseMs } from './gateway.ts';
import { inParallel, PREFIX } from './inputs.ts';
import { commandMs, type Expected } from './output.ts';
import type { Measure, Site } from './site.ts';

const WRITERS = 64;
const INPUTS = ['small', '1kb', 'tenfold'] as const;

const keysOf = ({ input }: Site): number => input.keys / 10;
const contenderOf = ({ server }: Site): Contender =>
  server.contender === 'quorate' ? 'quorate' : 'go-etcd-v2';

function filledMember(site: Site, contender: Contender): Promise<RunningServer> {
  return site.shared(`v2 ${contender}`, async () => {
    const member = await site.startAnother(contender);
    const client = new V2Client({ endpoints: [member.url] });
    const value = 'v'.repeat(site.input.valueBytes);
    await inParallel(keysOf(site), WRITERS, (index) => client.keys.set(PREFIX + index, value));
    return member;
  });
}

async function etcdctlMs(site: Site, line: string, expected?: Expected): Promise<number> {
  const { contender, url } = await filledMember(site, contenderOf(site));
  const args = [`--endpoints=${url}`, '--total-timeout=10m', ...line.split(' ')];
  return commandMs([...ctlOf('etcdctl', contender, memberNode), ...args], expected, {
    env: { ETCDCTL_API: '2' },
  });
}

function short(line: string, marker?: string): Measure {
  const expected = marker === undefined ? undefined : { marker };
  return { name: `v2 etcdctl ${line}`, inputs: ['small'], run: (site) => etcdctlMs(site, line, expected) };
}

function bulk(line: string, expected?: (site: Site) => Expected): Measure {
  return {
    name: `v2 etcdctl ${line}`,
    inputs: INPUTS,
    run: (site) => etcdctlMs(site, line, expected?.(site)),
  };
}

const everyPath = (site: Site): Expected => ({ marker: PREFIX, count: keysOf(site) });

async function proxiedMs(site: Site): Promise<number> {
  const [backend, port] = [await filledMember(site, 'quorate'), site.nextPort()];
  const expected = { ...everyPath(site), minBytes: keysOf(site) * site.input.valueBytes };
  return withProxy(contenderOf(site), v2Proxy, backend, port, () =>
    responseMs(`http://127.0.0.1:${port}/v2/keys/?recursive=true`, undefined, expected),
  );
}

export const v2Measures: readonly Measure[] = [
  short('get /data/0', 'v\n'),
  short('set /key value', 'value'),
  short('update /data/1 value', 'value'),
  short('mk /made value', 'value'),
  short('rm /made', 'value'),
  short('mkdir /folder'),
  short('updatedir --ttl=600 /folder'),
  short('rmdir /folder'),
  short('setdir /set'),
  short('watch --after-index=1 /data/0', 'v\n'),
  bulk('ls --recursive /data', everyPath),
  bulk('-o json ls --recursive /data', everyPath),
  { name: 'v2 proxy, all keys', inputs: INPUTS, run: proxiedMs },
  bulk('rm --recursive /data'),
];
