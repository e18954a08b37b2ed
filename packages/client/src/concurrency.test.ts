import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { errors, GrpcCode } from '@quorate/base';
import {
  Election,
  EtcdClient,
  hasCode,
  hasMessage,
  Mutex,
  NotLeaderError,
  Session,
  SessionExpiredError,
} from './index.ts';
import { FakeMember } from './testing/fake-member.ts';

const running: { stop(): void }[] = [];
after(() => {
  for (const item of running) item.stop();
});

async function setUp(): Promise<{ server: FakeMember; client: EtcdClient }> {
  const server = await new FakeMember().start();
  const client = new EtcdClient({ endpoints: [server.endpoint], timeoutMs: 5000 });
  running.push(server, { stop: () => client.close() });
  return { server, client };
}

/** Has a member hold back so many unary calls; resolves with what carries them out, when they are there. */
async function holdBack(server: FakeMember, count: number, meanwhile: () => void): Promise<() => void> {
  const held: (() => void)[] = [];
  server.held = held;
  meanwhile();
  while (held.length < count) await sleep(5);
  server.held = undefined;
  return () => {
    for (const carryOut of held) carryOut();
  };
}

/** How many watches a member serves. */
const watchesOf = ({ store }: FakeMember): number =>
  [...store.streams.values()].reduce((count, watches) => count + watches.size, 0);

test('a lease is renewed once, or refused if it is gone; that has a deadline like any call', async () => {
  const { server, client } = await setUp();
  const { ID } = await client.lease.grant(5);
  assert.equal((await client.lease.keepAliveOnce(ID)).TTL, 5);
  await assert.rejects(client.lease.keepAliveOnce(999n), (error) => hasMessage(error, errors.leaseNotFound));
  server.silent = true;
  const hurried = new EtcdClient({ endpoints: [server.endpoint], timeoutMs: 200 });
  running.push({ stop: () => hurried.close() });
  await assert.rejects(hurried.lease.keepAliveOnce(ID), (error) => hasCode(error, GrpcCode.DeadlineExceeded));
});

test('a lease is kept alive over broken connections until it is gone', async () => {
  const { server, client } = await setUp();
  const { ID } = await client.lease.grant(2);
  let renewed = 0;
  let lost = 0;
  client.lease.keepAlive(ID, { onRenewed: () => renewed++, onLost: () => lost++ });
  while (renewed < 2) await sleep(20);
  const { port } = server;
  server.stop();
  await server.start(port);
  const before = renewed;
  while (renewed === before) await sleep(20);
  assert.equal(lost, 0);
  server.leases.delete(ID);
  while (lost === 0) await sleep(20);
  await sleep(50);
  assert.equal(lost, 1);
});

test('a lease is lost when its time is over, though its member neither answers nor hangs up', async () => {
  const { server, client } = await setUp();
  server.silent = true;
  const never = await Session.open(client, 1);
  await never.expired;
  assert.ok(never.lost);
  server.silent = false;
  const { ID } = await client.lease.grant(1);
  let renewed = 0;
  let lost = 0;
  client.lease.keepAlive(ID, { onRenewed: () => renewed++, onLost: () => lost++ });
  while (renewed === 0) await sleep(20);
  server.silent = true;
  while (lost === 0) await sleep(20);
});

test('a lease is renewed at another member when its own leaves a renewal without an answer', async () => {
  const [first, second] = [await new FakeMember().start(), await new FakeMember().start()];
  const client = new EtcdClient({ endpoints: [first.endpoint, second.endpoint] });
  running.push(first, second, { stop: () => client.close() });
  const { ID } = await client.lease.grant(12);
  second.leases.set(ID, 12);
  first.silent = true;
  let lost = false;
  await new Promise<void>((resolve) => {
    const onLost = (): void => {
      lost = true;
      resolve();
    };
    const expiresMs = performance.now() + 12_000;
    client.lease.keepAlive(ID, { expiresMs, onRenewed: () => resolve(), onLost });
  });
  assert.equal(lost, false);
});

test('renewals and watches that need a leader follow the calls to another member; other watches stay', async () => {
  const [first, second] = [await new FakeMember().start(), await new FakeMember().start()];
  const client = new EtcdClient({ endpoints: [first.endpoint, second.endpoint] });
  running.push(first, second, { stop: () => client.close() });
  const { ID } = await client.lease.grant(9);
  second.leases.set(ID, 3600);
  const renewed: number[] = [];
  client.lease.keepAlive(ID, { onRenewed: ({ TTL }) => renewed.push(TTL), onLost: () => {} });
  let created = 0;
  for (const requireLeader of [true, false]) {
    const onCreated = (): void => void created++;
    client.watch({ key: Buffer.from('a') }, { requireLeader, onCreated, onResponse: () => {} });
  }
  while (renewed.length === 0 || created < 2) await sleep(5);
  first.withoutQuorum = true;
  await assert.rejects(client.kv.put('a', '1', {}, { timeoutMs: 20 }));
  while (!renewed.includes(3600) || watchesOf(second) === 0 || watchesOf(first) === 2) await sleep(5);
  assert.deepEqual([watchesOf(first), watchesOf(second)], [1, 1]);
});

test('a session is lost when its time is over, also for a process that stood still and has heard of nothing', async () => {
  const { client } = await setUp();
  const session = await Session.open(client, 1);
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1100);
  assert.ok(session.lost);
});

test('a session whose lease was long in coming is renewed before it counts', async () => {
  const { server, client } = await setUp();
  let opening: Promise<Session> | undefined;
  const carryOut = await holdBack(server, 1, () => {
    opening = Session.open(client, 2);
  });
  await sleep(2100);
  carryOut();
  const session = await opening;
  assert.equal(session?.lost, false);
});

test('a lock is held by one at a time, in the order of asking', async () => {
  const { server, client } = await setUp();
  const order: string[] = [];
  const hold = async (name: string): Promise<Mutex> => {
    const mutex = new Mutex(await Session.open(client), 'lock');
    await mutex.lock();
    order.push(name);
    return mutex;
  };
  const first = await hold('first');
  const second = hold('second');
  while (server.store.keys.size < 2) await sleep(5);
  const third = hold('third');
  while (server.store.keys.size < 3) await sleep(5);
  assert.deepEqual(order, ['first']);
  assert.match(`${first.key}`, /^lock\/[0-9a-f]+$/);
  await first.unlock();
  await (await second).unlock();
  await third;
  assert.deepEqual(order, ['first', 'second', 'third']);
});

test('a lock is reentrant within its session', async () => {
  const { client } = await setUp();
  const session = await Session.open(client);
  const [one, two] = [new Mutex(session, 'lock'), new Mutex(session, 'lock')];
  await one.lock();
  await two.lock();
  assert.deepEqual(one.key, two.key);
});

test('giving up waiting gives up the place in the queue', async () => {
  const { server, client } = await setUp();
  const first = new Mutex(await Session.open(client), 'lock');
  await first.lock();
  const controller = new AbortController();
  const waiting = new Mutex(await Session.open(client), 'lock').lock(controller.signal);
  while (server.store.keys.size < 2) await sleep(5);
  controller.abort(new Error('enough'));
  await assert.rejects(waiting, /enough/);
  assert.equal(server.store.keys.size, 1);
});

test('a cancelled lock or campaign rejects at once, and its key is deleted once it exists', async () => {
  const { server, client } = await setUp();
  const lock = new Mutex(await Session.open(client), 'lock');
  const election = new Election(await Session.open(client), 'vote');
  const controller = new AbortController();
  const asking: Promise<unknown>[] = [];
  const carryOut = await holdBack(server, 2, () => {
    for (const one of [lock.lock(controller.signal), election.campaign('x', controller.signal)]) {
      asking.push(assert.rejects(one, /enough/));
    }
  });
  controller.abort(new Error('enough'));
  await Promise.all(asking);
  assert.ok(lock.key !== undefined && election.key !== undefined);
  carryOut();
  while (lock.key !== undefined || election.key !== undefined) await sleep(5);
  assert.equal(server.store.keys.size, 0);
});

test('a late unlock or resignation does not release a lock or leadership that was acquired again', async () => {
  const { server } = await setUp();
  const client = new EtcdClient({ endpoints: [server.endpoint], timeoutMs: 1000 });
  running.push({ stop: () => client.close() });
  const lock = new Mutex(await Session.open(client), 'lock');
  const election = new Election(await Session.open(client), 'vote');
  await lock.lock();
  await election.campaign('x');
  const leaving: Promise<unknown>[] = [];
  const carryOut = await holdBack(server, 2, () => {
    for (const one of [lock.unlock(), election.resign()]) {
      leaving.push(assert.rejects(one, (error) => hasCode(error, GrpcCode.DeadlineExceeded)));
    }
  });
  await Promise.all(leaving);
  await lock.lock();
  await election.campaign('x');
  carryOut();
  assert.equal(server.store.keys.size, 2);
});

test('any number may wait for locks in one session', async () => {
  const { server, client } = await setUp();
  const [holder, session] = [await Session.open(client), await Session.open(client)];
  const names = Array.from({ length: 11 }, (_, at) => `lock ${at}`);
  const warnings: Error[] = [];
  const onWarning = (warning: Error): void => void warnings.push(warning);
  process.on('warning', onWarning);
  for (const name of names) await new Mutex(holder, name).lock();
  const waiting = names.map((name) => assert.rejects(new Mutex(session, name).lock(), SessionExpiredError));
  while (watchesOf(server) < names.length) await sleep(5);
  await session.close();
  await Promise.all(waiting);
  process.off('warning', onWarning);
  assert.deepEqual(warnings, []);
});

test('a lock or an election that could not be given up is held until it was', async () => {
  const { server, client } = await setUp();
  const mutex = new Mutex(await Session.open(client), 'lock');
  const election = new Election(await Session.open(client), 'vote');
  await mutex.lock();
  await election.campaign('me');
  for (const giveUp of [() => mutex.unlock(), () => election.resign()]) {
    server.failures.push(errors.leaderChanged);
    await assert.rejects(giveUp(), (error) => hasMessage(error, errors.leaderChanged));
  }
  assert.equal(server.store.keys.size, 2);
  await mutex.unlock();
  await election.resign();
  assert.equal(server.store.keys.size, 0);
  assert.deepEqual([mutex.key, election.key], [undefined, undefined]);
});

test('a place whose answer was lost can be given up, or be taken again', async () => {
  const { server, client } = await setUp();
  const mutex = new Mutex(await Session.open(client), 'lock');
  const election = new Election(await Session.open(client), 'vote');
  const ask = async (): Promise<void> => {
    for (const take of [() => mutex.lock(), () => election.campaign('me')]) {
      server.lostAnswers.push(errors.timeout);
      await assert.rejects(take(), (error) => hasMessage(error, errors.timeout));
    }
    assert.equal(server.store.keys.size, 2);
  };
  await ask();
  await assert.rejects(election.proclaim('not known to lead'), NotLeaderError);
  await mutex.unlock();
  await election.resign();
  assert.equal(server.store.keys.size, 0);
  await ask();
  await mutex.lock();
  await election.campaign('me');
  await election.proclaim('me again');
  // Given up and taken again, and neither answer came: what is known of the place before counts no more.
  server.lostAnswers.push(errors.timeout, errors.timeout);
  await assert.rejects(election.resign());
  await assert.rejects(election.campaign('me'));
  await election.resign();
  assert.equal(server.store.keys.size, 1);
});

test('a failed wait reports its cause, even if its key cannot be deleted', async () => {
  const { server, client } = await setUp();
  await new Mutex(await Session.open(client), 'name').lock();
  const lock = new Mutex(await Session.open(client), 'name');
  const election = new Election(await Session.open(client), 'name');
  const controller = new AbortController();
  const waiting = [lock.lock(controller.signal), election.campaign('x', controller.signal)];
  while (watchesOf(server) < 2) await sleep(5);
  server.failures.push(errors.leaderChanged, errors.leaderChanged);
  controller.abort(new Error('enough'));
  for (const one of waiting) await assert.rejects(one, /enough/);
  assert.equal(server.store.keys.size, 3);
  await lock.unlock();
  await election.resign();
  assert.equal(server.store.keys.size, 1);
});

test('an election has one leader; observers see every leader and every proposal', async () => {
  const { client } = await setUp();
  const seen: string[] = [];
  const controller = new AbortController();
  const observing = new Election(await Session.open(client), 'vote').observe(
    (response) => seen.push(`${response.kvs[0]?.value}`),
    controller.signal,
  );
  await sleep(50);
  const one = new Election(await Session.open(client), 'vote');
  const two = new Election(await Session.open(client), 'vote');
  await one.campaign('one');
  const second = two.campaign('two');
  await sleep(50);
  await one.proclaim('one again');
  await sleep(50);
  await one.resign();
  await second;
  await sleep(50);
  assert.deepEqual(seen, ['one', 'one again', 'two']);
  assert.deepEqual(`${(await two.leader()).kvs[0]?.value}`, 'two');
  await assert.rejects(one.proclaim('late'), NotLeaderError);
  controller.abort();
  await observing;
});

test('a waiter whose key is deleted fails instead of winning the lock or election', async () => {
  const { server, client } = await setUp();
  const first = new Mutex(await Session.open(client), 'name');
  await first.lock();
  const sessions = [await Session.open(client), await Session.open(client)] as const;
  const lock = new Mutex(sessions[0], 'name');
  const election = new Election(sessions[1], 'name');
  const waiting = [
    assert.rejects(lock.lock(), SessionExpiredError),
    assert.rejects(election.campaign('x'), SessionExpiredError),
  ];
  while (server.store.keys.size < 3) await sleep(5);
  // As when the leases expire. The key that comes back is that of a later candidacy.
  for (const { leaseId } of sessions) server.store.delete(Buffer.from(`name/${leaseId.toString(16)}`));
  server.store.put(Buffer.from(`name/${sessions[1].leaseId.toString(16)}`), Buffer.from('later'));
  await first.unlock();
  await Promise.all(waiting);
  assert.deepEqual([lock.key, election.key], [undefined, undefined]);
  assert.equal(server.store.keys.size, 1, 'the later candidacy stays');
});

test('a wait for a lock or an election ends when the lease is lost or revoked, or the client closes', async () => {
  const { server, client } = await setUp();
  await new Mutex(await Session.open(client), 'name').lock();
  const other = new EtcdClient({ endpoints: [server.endpoint] });
  running.push({ stop: () => other.close() });
  const ends: ((sessions: readonly Session[]) => unknown)[] = [
    (sessions) => sessions.map(({ leaseId }) => server.leases.delete(leaseId)),
    (sessions) => sessions.map((session) => session.orphan()),
    (sessions) => Promise.all(sessions.map((session) => session.close())),
    () => other.close(),
  ];
  for (const end of ends) {
    const sessions = [await Session.open(other, 2), await Session.open(other, 2)] as const;
    const waiting = [
      assert.rejects(new Mutex(sessions[0], 'name').lock(), SessionExpiredError),
      assert.rejects(new Election(sessions[1], 'name').campaign('x'), SessionExpiredError),
    ];
    while (watchesOf(server) < 2) await sleep(5);
    await end(sessions);
    await Promise.race([Promise.all(waiting), sleep(3000).then(() => assert.fail('nobody was told'))]);
    while (watchesOf(server) > 0) await sleep(5);
  }
});

test('an observer of an election is told nothing more once its signal has fired', async () => {
  const { server, client } = await setUp();
  const election = new Election(await Session.open(client), 'vote');
  await election.campaign('leader');
  const controller = new AbortController();
  let observing: Promise<void> | undefined;
  await holdBack(server, 1, () => {
    observing = election.observe(() => assert.fail('told'), controller.signal);
  });
  controller.abort();
  await observing;
});

test('an exception in any callback of an election observer ends the observation', async () => {
  const { client } = await setUp();
  const leader = new Election(await Session.open(client), 'vote');
  await leader.campaign('first');
  for (const bad of ['first', 'second']) {
    const observing = leader.observe(({ kvs }) => {
      if (`${kvs[0]?.value}` === bad) throw new Error(bad);
    });
    const told = assert.rejects(observing, new RegExp(bad));
    await leader.proclaim('second');
    await told;
    await leader.proclaim('first');
  }
});

test('an observer of an election goes on without its session, and is told when the client is closed', async () => {
  const { server, client } = await setUp();
  const session = await Session.open(client, 2);
  const seen: string[] = [];
  const observing = new Election(session, 'vote').observe((response) =>
    seen.push(`${response.kvs[0]?.value}`),
  );
  while (watchesOf(server) === 0) await sleep(5);
  server.leases.delete(session.leaseId);
  await session.expired;
  server.store.put(Buffer.from('vote/1'), Buffer.from('leader'));
  while (seen.length === 0) await sleep(5);
  const other = new Election(await Session.open(client), 'vote').observe(() => {});
  while (watchesOf(server) < 2) await sleep(5);
  client.close();
  for (const one of [observing, other]) {
    const told = assert.rejects(one, (error) => hasCode(error, GrpcCode.Canceled));
    await Promise.race([told, sleep(3000).then(() => assert.fail('nobody was told'))]);
  }
});
