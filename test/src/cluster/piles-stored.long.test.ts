// Clients pile up stored state on a member with a small heap. It holds the pile or refuses clearly, keeps serving, and restarts.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { eventually } from '@quorate/base/testing';
import { EtcdClient } from '@quorate/client';
import { services } from '@quorate/proto';
import { assertReported, call, grow, type Pile, piles, start, TIMEOUT_MS } from './piles.ts';

const { Auth, KV, Lease } = services;
const key = Buffer.from('/sessions/0');

for (const name of ['users', 'roles'] as const) {
  test(`${name} are refused while there is still room to load and use them`, async (t) => {
    const { member, restart } = await start(t);
    const { refusal, count } = await grow(member, piles[name], 1e6);
    t.diagnostic(`${count} items`);
    assert.match(String(refusal), /not enough memory for more users, roles or permissions/);
    await assertReported(member, 'auth');
    const channel = await restart();
    const [{ users }, { roles }] = [
      await call(channel, Auth.UserList, {}),
      await call(channel, Auth.RoleList, {}),
    ];
    assert.ok(users.length + roles.length > 0.9 * count);
    // This computes the key ranges of root.
    await call(channel, Auth.AuthEnable, {});
    await piles.tokens(channel)();
  });
}

test('more permissions than 0.6 could hold fit, and are refused while there is still room to load and use them', async (t) => {
  const { member, restart } = await start(t);
  // 0.6 runs out of heap at about 3,850 of these roles. Empty ones fill the rest sooner.
  assert.equal((await grow(member, piles.permissions, 4200)).refusal, undefined);
  const after =
    (first: number, pile: Pile): Pile =>
    (channel, stop) =>
    (number) =>
      pile(channel, stop)(first + number);
  const { count } = await grow(member, after(4200, piles.roles), 1e6);
  const { refusal } = await grow(member, after(4200 + count, piles.permissions), 1e6);
  assert.match(String(refusal), /not enough memory for more users, roles or permissions/);
  const restarted = await restart();
  assert.ok((await call(restarted, Auth.RoleList, {})).roles.length > 4200 + 0.9 * count);
  assert.equal((await call(restarted, Auth.RoleGet, { role: 'role-4199' })).perm.length, 50);
  // This computes the key ranges of root.
  await call(restarted, Auth.AuthEnable, {});
  await piles.tokens(restarted)();
});

test('a full table of tokens fits', async (t) => {
  const { member, channel, restart } = await start(t);
  await call(channel, Auth.AuthEnable, {});
  assert.equal((await grow(member, piles.tokens, 201_000, 32)).refusal, undefined);
  await piles.tokens(await restart())();
});

test('a lease with more keys than the heap could hold is loaded, listed and revoked', async (t) => {
  const { member, restart } = await start(t);
  assert.equal((await grow(member, piles.keys, 6000, 1)).refusal, undefined);
  const channel = await restart();
  const all = { key, rangeEnd: Buffer.alloc(1), countOnly: true };
  assert.equal((await call(channel, KV.Range, all)).count, 600_000);
  assert.equal((await call(channel, Lease.LeaseTimeToLive, { ID: 1n, keys: true })).keys.length, 600_000);
  // On a busy machine, the call may time out before the revocation ends.
  await call(channel, Lease.LeaseRevoke, { ID: 1n }).catch((error) =>
    assert.match(String(error), /timed out/),
  );
  assert.equal((await eventually('a read', TIMEOUT_MS, () => call(channel, KV.Range, all))).count, 0);
});

test('leases are refused at a quarter of the memory, while renewals and revocations go on', async (t) => {
  const smallMachine = `import os from "node:os"; import module from "node:module"; os.totalmem = () => 2 ** 25; module.syncBuiltinESMExports()`;
  const { member, restart, renew } = await start(t, {
    nodeFlags: [`--import=data:text/javascript,${smallMachine}`],
  });
  const grants: Pile = (channel) => (number) => call(channel, Lease.LeaseGrant, { TTL: 3600 + number });
  assert.match(String((await grow(member, grants, 200_000, 32)).refusal), /too many leases.* 131072;/);
  await assertReported(member, 'leases');
  const channel = await restart();
  await renew();
  await using etcd = new EtcdClient({ endpoints: [member.clientURL] });
  await assert.rejects(etcd.put('a', '1', { ttlSeconds: 60 }), /too many leases/);
  const { leases } = await call(channel, Lease.LeaseLeases, {});
  await Promise.all(leases.slice(131_071).map((lease) => call(channel, Lease.LeaseRevoke, lease)));
  await etcd.put('a', '1', { ttlSeconds: 60 });
});

test('a directory with more leases than 0.6 could hold starts', async (t) => {
  const { member, restart } = await start(t);
  // 0.6 runs out of heap at about 103,000 leases with a key each.
  const { refusal, count } = await grow(member, piles.leases, 110_000, 32);
  assert.equal(refusal, undefined);
  const channel = await restart();
  assert.equal((await call(channel, Lease.LeaseLeases, {})).leases.length, count + 1);
  await piles.leases(channel)(0);
});
