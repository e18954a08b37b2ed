// The problems that are combined, in the order in which they can be staged. None of them needs a key to be deleted.
import assert from 'node:assert/strict';
import { rmSync, statfsSync } from 'node:fs';
import { join } from 'node:path';
import { Metrics } from '@quorate/admin';
import { type EtcdClient, hasReason } from '@quorate/client';
import { eventually, type TestCluster, type TestMember } from '../../harness/cluster.ts';
import { run } from '../../robustness/commands.ts';

export const PEER_HOSTS = ['10.9.0.1', '10.9.0.2', '10.9.0.3'];
export const QUOTA_BYTES = 4 * 2 ** 20;

export interface Site {
  readonly cluster: TestCluster;
  /** The first one leads, and the client talks to it. */
  readonly members: readonly [TestMember, TestMember, TestMember];
  readonly client: EtcdClient;
}

export interface Problem {
  stage(site: Site): Promise<unknown>;
  /** A remedy that needs a person: how the report must ask for it, and the action. */
  readonly person?: { readonly asked: RegExp; supply(site: Site): Promise<unknown> };
  /** The member that cannot take writes until then. */
  readonly disables?: number;
}

function untilMetric({ clientURL }: TestMember, name: string, value: number): Promise<unknown> {
  return eventually(`${name} to be ${value}`, 60_000, async () => {
    const metrics = new Metrics(await (await fetch(`${clientURL}/metrics`)).text());
    return metrics.sum(name) === value || undefined;
  });
}

/** Writes until the store is full. */
async function fill(write: (round: number) => Promise<unknown>): Promise<void> {
  await assert.rejects(
    async () => {
      for (let round = 0; ; round++) await write(round);
    },
    (error) => hasReason(error, 'noSpace'),
  );
}

const fillerOf = ({ members }: Site): string => join(members[1].dataDir, 'filler');

export const PROBLEMS: Readonly<Record<string, Problem>> = {
  'a prefix quota': {
    stage: ({ client }) => Promise.all(['a', 'b'].map((key) => client.kv.put(`/capped/${key}`, 'v'))),
    person: {
      asked: /\/capped\/ uses 100%.*raise --prefix-quota/,
      supply: ({ client }) => client.kv.deleteRange({ key: '/capped/a' }),
    },
  },
  'no compaction': {
    async stage({ client }) {
      for (let round = 0; round < 21; round++)
        await Promise.all(Array.from({ length: 500 }, () => client.kv.put('counter', 'v')));
    },
  },
  'half-empty pages': {
    async stage({ client, members: [leader] }) {
      const put = (round: number, at: number) =>
        client.kv.put(`/${at % 2 ? 'kept' : 'old'}/${round}-${at}`, 'x'.repeat(400));
      await fill((round) => Promise.all(Array.from({ length: 100 }, (_, at) => put(round, at))));
      await client.kv.deleteRange({ key: '/old/', rangeEnd: '/old0' });
      await leader.call(
        'kv/compaction',
        { revision: (await leader.status()).revision, physical: true },
        60_000,
      );
    },
  },
  'a full store': { stage: ({ client }) => fill(() => client.kv.put('large', 'x'.repeat(QUOTA_BYTES / 64))) },
  'a learner that never started': {
    stage: ({ client }) =>
      eventually('the addition', 60_000, () =>
        client.cluster.memberAdd({ peerURLs: ['http://127.0.0.1:2380'], isLearner: true }),
      ),
  },
  'a full disk': {
    async stage(site) {
      const { bavail, bsize } = statfsSync(site.members[1].dataDir);
      await run('fallocate', ['-l', `${bavail * bsize - 8 * 2 ** 20}`, fillerOf(site)]);
      await untilMetric(site.members[1], 'quorate_member_sick', 1);
    },
    person: {
      asked: /disk of m2 is full.*once \d+ MiB more are free.*Enlarge the volume/,
      supply: async (site) => rmSync(fillerOf(site)),
    },
    disables: 1,
  },
  'a broken link': {
    async stage({ members: [leader, follower] }) {
      const hosts = `{ ${leader.peerHost}, ${follower.peerHost} }`;
      const rule = `ip saddr ${hosts} ip daddr ${hosts} tcp dport { ${leader.peerPort}, ${follower.peerPort} } reject with tcp reset`;
      await run(
        'nft',
        ['-f', '-'],
        `table ip pair { chain input { type filter hook input priority 0; ${rule}; }; }`,
      );
      await untilMetric(follower, 'etcd_server_has_leader', 0);
    },
    person: { asked: /Check the firewalls/, supply: () => run('nft', ['delete', 'table', 'ip', 'pair']) },
  },
  'a member that is down': {
    stage: ({ members }) => members[2].end('SIGKILL'),
    person: {
      asked: /m3 is down.*(Start or restart it|Bring these members back)/,
      supply: async ({ cluster, members }) => cluster.startMember(members[2], 'existing'),
    },
    disables: 2,
  },
};
