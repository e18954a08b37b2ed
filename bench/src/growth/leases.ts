// The dimensions of leases, and of the locks and elections that are built on them.
import { type LeaderKey, services } from '@quorate/proto';
import { type Client, repeat } from './client.ts';
import { grantLease, ifEmpty, keyOf, LEASE, putKeys, putLeasedKeys } from './data.ts';
import {
  type Action,
  type Case,
  call,
  type Dimension,
  inOrder,
  listOf,
  scenario,
  send,
} from './dimension.ts';

const { KV, Lease, Lock, Election, Activity } = services;

const { ID } = LEASE;
const PUTS = 10;

export const leaseKeyCases: readonly Case[] = [
  call(Lease.LeaseTimeToLive, { ID, keys: true }),
  call(Lease.LeaseLeases),
  scenario(Lease.LeaseKeepAlive, (client) => client.open(Lease.LeaseKeepAlive, [{ ID }])),
  scenario(KV.Put, (client) => repeat(PUTS, (n) => client.call(KV.Put, { key: keyOf(n), lease: ID }))),
  call(Lease.LeaseRevoke, { ID }, { before: ifEmpty(putLeasedKeys) }),
];

const session = { name: Buffer.from('/app'), lease: ID };
const holder = { key: Buffer.from(`/app/${ID}`) };

/** The session holds the lock, and the other keys wait behind it. */
const queueUp: Action = async (client, size) => {
  await client.grpc(KV.DeleteRange, { key: Buffer.of(0), rangeEnd: Buffer.of(0) });
  await client.grpc(Lock.Lock, session);
  await putKeys(client, size);
};

async function leaderOf(client: Client): Promise<{ leader: LeaderKey }> {
  const { kvs } = await client.grpc(KV.Range, holder);
  return { leader: { ...session, ...holder, rev: kvs[0]?.createRevision ?? 0 } };
}

export const leaseDimensions: readonly Dimension[] = [
  { name: 'keys of a lease', size: 10_000, setUp: putLeasedKeys, cases: leaseKeyCases },
  {
    name: 'leases',
    size: 5000,
    setUp: (client, size) =>
      repeat(size, (n) => client.grpc(Lease.LeaseGrant, { ...LEASE, ID: BigInt(n + 1) })),
    cases: [
      call(Lease.LeaseGrant, { TTL: LEASE.TTL }),
      call(Lease.LeaseLeases),
      scenario(Lease.LeaseKeepAlive, (client, size) =>
        client.open(
          Lease.LeaseKeepAlive,
          listOf(size, (n) => ({ ID: BigInt(n + 1) })),
        ),
      ),
      call(Lease.LeaseRevoke, { ID }, { after: send(Lease.LeaseGrant, LEASE) }),
      call(Activity.Top),
    ],
  },
  {
    name: 'keys of a lock',
    size: 1000,
    setUp: inOrder(grantLease, queueUp),
    cases: [
      call(Lock.Lock, session),
      call(Election.Campaign, session),
      call(Election.Leader, { name: session.name }),
      scenario(Election.Observe, (client) => client.open(Election.Observe, [{ name: session.name }])),
      scenario(Election.Proclaim, async (client) => client.call(Election.Proclaim, await leaderOf(client))),
      scenario(Election.Resign, async (client) => client.call(Election.Resign, await leaderOf(client)), {
        after: queueUp,
      }),
      call(Lock.Unlock, holder, { after: queueUp }),
    ],
  },
];
