import assert from 'node:assert/strict';
import { test } from 'node:test';
import { foundCluster } from '@quorate/storage';
import type { DnsResolver } from '../../peer/discovery/dns-srv.ts';
import { parseInitialCluster } from '../../state/membership/urls.ts';
import { readSeeds } from './seeds.ts';

const config = {
  name: 'me',
  initialAdvertisePeerUrls: ['http://a.test:2380'],
  initialCluster: '',
  initialClusterToken: 'token',
  initialClusterState: 'new',
  discovery: { kind: 'srv', domain: 'test', serviceName: '' },
} as const;

/** Records for a.test and b.test, of which only `known` have an address. */
function resolver(known: string[]): DnsResolver {
  return {
    srv: async (name) =>
      name.includes('-ssl') ? [] : ['a.test', 'b.test'].map((host) => ({ name: host, port: 2380 })),
    address: async (host) => {
      if (known.includes(host)) return `10.0.0.${known.indexOf(host)}`;
      throw Object.assign(new Error(), { code: 'ENOTFOUND' });
    },
  };
}

test('SRV records describe a cluster to found only once all of them resolve', async () => {
  const healing = { ...config, selfHeal: {} as never };
  assert.match(String((await readSeeds(healing, resolver([]))).plan), /lookup a.test: no such host/);
  await assert.rejects(readSeeds(config, resolver([])), { name: 'Error', message: /no such host/ });
  assert.match(String((await readSeeds(config, resolver(['a.test']))).plan), /incomplete: lookup b.test/);
  const { plan, others } = await readSeeds(config, resolver(['a.test', 'b.test']));
  assert.deepEqual(others, [['http://b.test:2380']]);
  assert.equal(typeof plan === 'object' && plan.members.length, 2);
});

test('a member that --initial-cluster omits may only join, with --self-heal, and a wrong entry is an error', async () => {
  const listing = (selfHeal?: object) =>
    readSeeds({
      ...config,
      selfHeal: selfHeal as never,
      initialCluster: 'b=http://10.0.0.2:2380',
      discovery: { kind: 'none' },
    });
  assert.equal((await listing({})).plan, 'this member is not in --initial-cluster');
  await assert.rejects(listing(), /couldn't find local name "me"/);
  await assert.rejects(
    readSeeds({
      ...config,
      initialAdvertisePeerUrls: ['http://10.0.0.1:2380'],
      initialCluster: 'me=http://10.0.0.2:2380',
      discovery: { kind: 'none' },
    }),
    { name: 'FatalError' },
  );
});

test('every spelling of its own address gives a founder the IDs that the other founders compute', async () => {
  const spellings = ['http://127.0.0.1:2380', 'http://localhost:2380'];
  for (const listed of spellings)
    for (const advertised of spellings) {
      const initialCluster = `me=${listed},b=http://127.0.0.2:2380`;
      const seeds = await readSeeds({
        ...config,
        initialAdvertisePeerUrls: [advertised],
        initialCluster,
        discovery: { kind: 'none' },
      });
      assert.deepEqual(seeds, {
        ownUrls: [listed],
        others: [['http://127.0.0.2:2380']],
        plan: foundCluster(parseInitialCluster(initialCluster), 'token', 'me'),
      });
    }
});

test('a member that was added needs only its own entry, and its advertised URL is not compared', async () => {
  const added = { ...config, wasAdded: true };
  await assert.rejects(readSeeds(added, resolver([])), { name: 'Error', message: /no such host/ });
  assert.deepEqual((await readSeeds(added, resolver(['a.test', 'b.test']))).others, [['http://b.test:2380']]);
  const listed = {
    ...added,
    discovery: { kind: 'none' },
    initialCluster: 'me=http://10.0.0.2:2380',
  } as const;
  assert.deepEqual((await readSeeds(listed)).ownUrls, ['http://10.0.0.2:2380']);
  await assert.rejects(readSeeds({ ...listed, name: 'other' }), /local name/);
});
