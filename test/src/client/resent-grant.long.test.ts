// A grant whose response is overdue is sent again, and the member applies both.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { type EtcdClient, Session } from '@quorate/client';
import { connectGrpc } from '@quorate/wire';
import { eventually } from '../harness/cluster.ts';
import { onEveryServer, QUICK_MEMBER } from './servers.ts';

const GRANTS: Record<string, (etcd: EtcdClient) => Promise<bigint | undefined>> = {
  'a session': async (etcd) => (await Session.open(etcd, 600)).leaseId,
  'an idempotent grant': async (etcd) => (await etcd.lease.grant(600, 0n, { idempotent: true })).ID,
  'a push': async (etcd) => {
    await etcd.queue('jobs').push('job');
    return (await etcd.kv.range({ key: 'jobs/pushed/', rangeEnd: 'jobs/pushed0' })).kvs[0]?.lease;
  },
};

onEveryServer(QUICK_MEMBER, (server) => {
  for (const [name, grant] of Object.entries(GRANTS)) {
    for (const winner of [0, 1]) {
      it(`keeps only the lease in use when ${name} gets the response to attempt ${winner + 1} first`, async (t) => {
        const held: (() => void)[] = [];
        const etcd = server.connect(t, {
          dial(target, options) {
            const channel = connectGrpc(target, options);
            const unary = channel.unary.bind(channel);
            channel.unary = async (path, request, settings) => {
              const response = await unary(path, request, settings);
              if (path.endsWith('/LeaseGrant'))
                await new Promise<void>((deliver) => held.push(deliver) === 2 && held[winner]?.());
              return response;
            };
            return channel;
          },
        });
        const leases = async () => (await etcd.lease.list()).leases.map(({ ID }) => ID);
        for (const id of await leases()) await etcd.lease.revoke(id);
        const inUse = await grant(etcd);
        assert.equal((await leases()).length, 2);
        for (const deliver of held) deliver();
        await eventually('the revocation', 10_000, async () => (await leases()).length < 2 || undefined);
        assert.deepEqual(await leases(), [inUse]);
      });
    }
  }
});
