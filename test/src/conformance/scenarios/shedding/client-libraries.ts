// Unmodified clients, with authentication enabled, while members send them elsewhere. Each fault lasts until its checks have
// passed, so a request that stays on the sick member fails, however fast the machine is.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { GrpcCode, utf8Bytes } from '@quorate/base';
import { services } from '@quorate/proto';
import { FaultyCluster } from '../../../faults/faulty-cluster.ts';
import type { TestMember } from '../../../harness/cluster.ts';
import { check, retry, type Scenario, whenOk } from '../scenario.ts';
import { buildGoClients, type Client, goClient, OLD_GO, OLD_GOPATH, quorateClient, ROOT } from './clients.ts';
import { GRPC_JS, GrpcJsCaller } from './grpc-js.ts';
import { hangDisk, partition } from './incidents.ts';
import { Traffic } from './traffic.ts';

/** Enough for a round robin to reach every member twice. */
const ROUNDS = 6;
const REFUSED = 'refused-write';

class ClusterWithAuth extends FaultyCluster {
  override async serving(members: readonly TestMember[]): Promise<void> {
    await Promise.all(members.map(({ clientURL }) => whenOk(`${clientURL}/readyz`)));
  }
}

async function enableAuth(member: TestMember): Promise<void> {
  await member.call('auth/user/add', { name: ROOT.username, password: ROOT.password });
  await member.call('auth/user/grant', { user: ROOT.username, role: 'root' });
  await member.call('auth/enable', {});
}

function leaderOf({ members }: FaultyCluster): Promise<TestMember> {
  return retry(async () => {
    for (const member of members) {
      if ((await whenOk(`${member.clientURL}/metrics`)).includes('\netcd_server_is_leader 1')) return member;
    }
    throw new Error('no member leads');
  });
}

async function assertServed(clients: readonly Client[], traffic: Traffic, marker: string): Promise<void> {
  const work = async (client: Client): Promise<void> => {
    // A read returns once the other members have a leader.
    await traffic.send(client, 'read');
    for (let round = 0; round < ROUNDS; round++) await traffic.send(client, 'write');
    for (let round = 0; round < ROUNDS; round++) await traffic.send(client, 'read');
    for (let round = 0; round < ROUNDS; round++) await client.renew();
  };
  await Promise.all(clients.map(work));
  await clients[0]?.put('marker', marker);
  for (const { name, events } of clients) {
    await retry(() => assert.ok(events.includes(marker), `the watch of ${name} is silent`));
  }
}

async function checkHungDisk(
  faulty: FaultyCluster,
  clients: readonly Client[],
  traffic: Traffic,
): Promise<void> {
  const { KV, Maintenance } = services;
  const key = utf8Bytes('marker');
  const member = await leaderOf(faulty);
  const caller = new GrpcJsCaller(member);
  await caller.logIn(ROOT.username, ROOT.password);
  const watch = await caller.watch(key);

  check("requests, renewals and watches of the Go and Quorate clients go on while the leader's disk hangs");
  const repair = await hangDisk(faulty, member);
  await assertServed(clients, traffic, 'hung');

  check('grpc-js is told of the hung disk, and keeps its watch, the status and serializable reads');
  const sick = { code: GrpcCode.Unavailable, details: 'etcdserver: member is sick: disk-stalled' };
  // Until the sickness counts as lasting, a request waits.
  await retry(() => assert.rejects(caller.call(KV.Range, { key }), sick));
  await assert.rejects(caller.call(KV.Put, { key, value: utf8Bytes(REFUSED) }), sick);
  assert.equal((await caller.call(KV.Range, { key, serializable: true })).count, 1);
  assert.ok((await caller.call(Maintenance.Status, {})).errors.includes(sick.details));
  await repair();
  await watch.changed;
}

export const clientLibraries: Scenario = {
  title: 'client libraries and sick members',
  programs: ['go', OLD_GO, join(OLD_GOPATH, 'src/go.etcd.io/etcd/clientv3'), GRPC_JS, 'strace'],
  async run() {
    const programs = await buildGoClients();
    const faulty = new ClusterWithAuth(['--bcrypt-cost=4']);
    await faulty.create();
    const first = await leaderOf(faulty);
    await enableAuth(first);
    // Quorate's client begins on the member that falls sick first.
    const endpoints = [...new Set([first, ...faulty.members])].map(({ clientURL }) => clientURL);
    const clients = [...programs.map((path) => goClient(path, endpoints)), await quorateClient(endpoints)];
    const traffic = new Traffic(clients);
    await assertServed(clients, traffic, 'begun');

    check('requests, renewals and watches of the Go and Quorate clients go on while the leader is cut off');
    const heal = await partition(faulty, first);
    await assertServed(clients, traffic, 'partitioned');
    await heal();

    await checkHungDisk(faulty, clients, traffic);

    check('they go on after a rolling restart');
    for (const member of faulty.members) {
      await member.end('SIGTERM');
      await faulty.start([member]);
    }
    await traffic.stop();
    await assertServed(clients, traffic, 'restarted');

    check(
      'the history is linearizable, no write was lost or applied twice, and every watch saw each write once',
    );
    const applied = clients[0]?.events ?? [];
    traffic.verify(applied);
    assert.ok(!applied.includes(REFUSED));
    for (const { name, events } of clients) assert.deepEqual(events, applied, name);
  },
};
