// A member installs a snapshot under a client that never reconnects, retries or logs in again.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { GrpcCode, prefixRangeEnd, utf8Bytes, utf8Text } from '@quorate/base';
import { type MethodInfo, services, WatchCreateRequest } from '@quorate/proto';
import { type CallStatus, connectGrpc } from '@quorate/wire';
import { FaultyCluster } from '../faults/faulty-cluster.ts';
import { eventually, type TestMember } from '../harness/cluster.ts';
import { temporaryDirectory } from '../harness/process.ts';

const { Auth, Election, KV, Lease, Lock, Watch } = services;

const until = (what: string, holds: () => boolean | Promise<boolean>): Promise<true> =>
  eventually(what, 60_000, async () => (await holds()) || undefined);

async function logIn({ clientPort }: TestMember, name: string) {
  const channel = await connectGrpc({ host: '127.0.0.1', port: clientPort });
  const metadata: Record<string, string> = {};
  const call = async <In, Out>({ path, request, response }: MethodInfo<In, Out>, init: Partial<In>) =>
    response.decode(await channel.unary(path, request.encode(request.create(init)), { metadata }));
  const open = <In, Out>({ path, request, response }: MethodInfo<In, Out>, init: Partial<In>) => {
    const stream = channel.stream(path, { metadata });
    const received: Out[] = [];
    stream.onMessage = (bytes) => received.push(response.decode(Buffer.from(bytes)));
    const send = () => stream.send(request.encode(request.create(init)));
    send();
    return { stream, received, send };
  };
  metadata['token'] = (await call(Auth.Authenticate, { name, password: name })).token;
  return { channel, call, open };
}

test('connections, logins, streams and waiting requests survive the installation of a snapshot', async (t) => {
  const directory = temporaryDirectory();
  t.after(directory.dispose);
  const auditLog = join(directory.path, 'audit.log');
  const faulty = new FaultyCluster([
    ...['--snapshot-count=60', '--snapshot-catchup-entries=2', '--bcrypt-cost=4', '--enable-v2'],
    ...[`--audit-log=${auditLog}`, '--audit-log-level=all'],
  ]);
  t.after(() => faulty.dispose());
  await faulty.create();
  const leader = await faulty.cluster.leader();
  const member = faulty.members.find((one) => one !== leader) as TestMember;
  const v2Watch = await fetch(`${member.clientURL}/v2/keys/k?wait=true`);
  for (const name of ['root', 'dismissed']) {
    await leader.call('auth/user/add', { name, password: name });
    await leader.call('auth/user/grant', { user: name, role: 'root' });
  }
  await leader.call('auth/enable', {});
  const [healthy, client, dismissed] = await Promise.all([
    logIn(leader, 'root'),
    logIn(member, 'root'),
    logIn(member, 'dismissed'),
  ]);
  const [key, name, held] = [utf8Bytes('key'), utf8Bytes('lock'), utf8Bytes('held')];
  for (const ID of [1n, 2n, 3n]) await client.call(Lease.LeaseGrant, { ID, TTL: 600 });
  const holder = await healthy.call(Lock.Lock, { name, lease: 1n });
  const waiter = client.call(Lock.Lock, { name, lease: 2n });
  const createRequest = WatchCreateRequest.create({ key });
  const watch = client.open(Watch.Watch, { createRequest });
  const revoked = dismissed.open(Watch.Watch, { createRequest });
  const renewals = client.open(Lease.LeaseKeepAlive, { ID: 2n });
  const leaders = client.open(Election.Observe, { name });
  await until('the streams', () =>
    [watch, revoked, renewals, leaders].every(({ received }) => received.length === 1),
  );
  await until(
    'the waiter',
    async () => (await client.call(KV.Range, { key: utf8Bytes('lock/2') })).count === 1,
  );
  // The first two candidates give up, and the third wins with a lease that the member grants for it.
  const election = utf8Bytes('election');
  const candidates = async () =>
    (await client.call(KV.Range, { key: election, rangeEnd: prefixRangeEnd(election) })).kvs;
  const enqueued = (count: number) => until('a candidate', async () => (await candidates()).length === count);
  const incumbent = await healthy.call(Election.Campaign, { name: election, lease: 1n });
  const impatient = await logIn(member, 'root');
  const cancelled = assert.rejects(impatient.call(Election.Campaign, { name: election, lease: 2n }));
  const refused = assert.rejects(
    dismissed.call(Election.Campaign, { name: election, lease: 3n }),
    /invalid auth token/,
  );
  await enqueued(3);
  const campaign = client.call(Election.Campaign, { name: election });
  await enqueued(4);
  const winner = (await candidates()).filter(({ lease }) => lease > 3n);

  await faulty.partition(member);
  await healthy.call(Auth.UserChangePassword, { name: 'dismissed', password: 'another' });
  await healthy.call(Auth.UserRevokeRole, { name: 'dismissed', role: 'root' });
  await until('the sickness', () => member.log.includes('member is sick'));
  impatient.channel.close({ force: true });
  await healthy.call(Election.Resign, { leader: incumbent.leader });
  const values: string[] = [];
  leader.log = '';
  while (!leader.log.includes('compacted Raft logs')) {
    values.push(`v${values.length}`);
    await healthy.call(KV.Put, { key, value: utf8Bytes(values.at(-1) as string) });
  }
  const waiting = Promise.all([client.call(KV.Put, { key: held }), client.call(KV.Range, { key })]);
  renewals.send();
  await client.call(KV.Range, { key, serializable: true });
  faulty.heal();

  assert.equal((await waiting)[1].kvs[0]?.version, values.length);
  await until('the installation', () => member.log.includes('restarting with a store from another member'));
  assert.equal((await client.call(KV.Range, { key: held })).kvs[0]?.version, 1);
  await healthy.call(Lock.Unlock, { key: holder.key });
  assert.equal(utf8Text((await waiter).key), 'lock/2');
  renewals.send();
  const events = () =>
    watch.received.flatMap((response) => response.events.map(({ kv }) => kv && utf8Text(kv.value)));
  await until(
    'the responses',
    () => events().length >= values.length && renewals.received.length === 3 && leaders.received.length > 1,
  );
  assert.deepEqual(events(), values);
  assert.deepEqual(
    leaders.received.map(({ kv }) => [kv?.lease, kv?.version]),
    [
      [1n, 1],
      [2n, 1],
    ],
  );
  await Promise.all([cancelled, refused, enqueued(1)]);
  assert.equal((await campaign).leader?.rev, winner[0]?.createRevision);
  assert.deepEqual(await candidates(), winner);
  const audited = (method: string) =>
    Array.from(
      readFileSync(auditLog, 'utf8').matchAll(new RegExp(`/${method}".*"result":"(\\w+)"`, 'g')),
      ([, result]) => result,
    ).sort();
  assert.deepEqual(audited('Campaign'), ['Canceled', 'OK', 'OK', 'Unauthenticated']);
  assert.deepEqual(audited('Lock'), ['OK', 'OK']);
  assert.deepEqual(new Set([...audited('Put'), ...audited('Range')]), new Set(['OK']));
  assert.equal(client.channel.state, 'ready');
  assert.equal(await v2Watch.text(), '');

  await assert.rejects(dismissed.call(KV.Range, { key }), /invalid auth token/);
  assert.deepEqual(
    revoked.received.map(({ canceled, events }) => [canceled, events.length]),
    [
      [false, 0],
      [true, 0],
    ],
  );
});

test('a slowly read range stream ends with UNAVAILABLE when its store is replaced', async (t) => {
  const faulty = new FaultyCluster(['--snapshot-count=60', '--snapshot-catchup-entries=2']);
  t.after(() => faulty.dispose());
  await faulty.create();
  const leader = await faulty.cluster.leader();
  const member = faulty.members.find((one) => one !== leader) as TestMember;
  for (let at = 0; at < 200; at++) await member.put(`k${at}`, 'v'.repeat(100_000));
  const channel = await connectGrpc({ host: '127.0.0.1', port: member.clientPort });
  t.after(() => channel.close({ force: true }));
  const { path, request } = KV.RangeStream;
  const stream = channel.stream(path);
  const ended = new Promise<CallStatus>((resolve) => (stream.onEnd = resolve));
  stream.send(request.encode(request.create({ key: utf8Bytes('k'), rangeEnd: utf8Bytes('l') })));
  stream.halfClose();
  await new Promise((resolve) => (stream.onMessage = resolve));
  stream.pause();
  // Old values are not in the record cache.
  await member.call('kv/deleterange', { key: btoa('k'), range_end: btoa('l') });

  await faulty.partition(member);
  member.log = '';
  for (let at = 0; at < 10; at++) await leader.put('other', 'v');
  leader.log = '';
  while (!leader.log.includes('compacted Raft logs')) await leader.put('other', 'v');
  faulty.heal();
  await until('the installation', () => /another member.*ready to serve/s.test(member.log));
  stream.resume();
  const { code, message } = await ended;
  assert.deepEqual([code, message], [GrpcCode.Unavailable, 'etcdserver: server stopped']);
});
