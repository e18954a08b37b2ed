import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { after, test } from 'node:test';
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises';
import { errors, GrpcCode, systemClock } from '@quorate/base';
import { FakeClock, until } from '@quorate/base/testing';
import { RangeRequest, RequestOp } from '@quorate/proto';
import { connectGrpc, type GrpcChannel } from '@quorate/wire';
import { DIAL_HEAD_START_MS, LEAVING_ROUND_MS, RETRY_PAUSE_MS } from './common/limits.ts';
import { EtcdClient, hasCode, hasMessage } from './index.ts';
import { FakeMember, FakeStore } from './testing/fake-member.ts';

const running: { stop(): void }[] = [];
after(() => {
  for (const item of running) item.stop();
});

async function member(store?: FakeStore): Promise<FakeMember> {
  const started = await new FakeMember(store).start();
  running.push(started);
  return started;
}

function client(
  endpoints: readonly string[],
  options: Partial<ConstructorParameters<typeof EtcdClient>[0]> = {},
): EtcdClient {
  const made = new EtcdClient({ timeoutMs: 5000, ...options, endpoints });
  running.push({ stop: () => made.close() });
  return made;
}

/** An endpoint nothing listens on. */
const NOWHERE = '127.0.0.1:1';

test('keys are put, read and deleted', async () => {
  const server = await member();
  const { kv } = client([server.endpoint]);
  await kv.put('a', '1');
  await kv.put('ab', Buffer.from('2'));
  assert.deepEqual((await kv.get('a'))?.value, Buffer.from('1'));
  assert.equal(await kv.get('nope'), undefined);
  assert.deepEqual(
    (await kv.getPrefix('a')).map((item) => item.key.toString()),
    ['a', 'ab'],
  );
  assert.equal((await kv.delete('a')).deleted, 1);
  assert.equal((await kv.delete('a')).deleted, 0);
});

test('an endpoint that does not answer is passed over, and another taken when the member goes down', async () => {
  const store = new FakeStore();
  const [first, second] = [await member(store), await member(store)];
  const { kv } = client([NOWHERE, first.endpoint, second.endpoint]);
  await kv.put('a', '1');
  assert.equal(first.calls.get('Put'), 1);
  first.stop();
  await delay(50);
  assert.deepEqual((await kv.get('a'))?.value, Buffer.from('1'));
  assert.equal(second.calls.get('Range'), 1);
});

test('an endpoint that says nothing, as when its host is off, does not hold up the others', async (t) => {
  const mute = createServer().listen(0, '127.0.0.1');
  running.push({ stop: () => mute.close() });
  await once(mute, 'listening');
  const silent = `127.0.0.1:${(mute.address() as AddressInfo).port}`;
  const server = await member();
  const clock = new FakeClock();
  t.mock.method(systemClock, 'setTimer', clock.setTimer.bind(clock));
  const { kv } = client([silent, silent, server.endpoint], { dialTimeoutMs: 60_000, timeoutMs: 30_000 });
  const put = kv.put('a', '1');
  await once(mute, 'connection');
  clock.advance(2 * DIAL_HEAD_START_MS);
  await until(() => server.calls.has('Put'));
  await put;
});

test('a client that is closed while it dials lets go of what it has dialled, and dials no more', async () => {
  const dialled: Socket[] = [];
  const mute = createServer((socket) => dialled.push(socket.resume())).listen(0, '127.0.0.1');
  running.push({ stop: () => mute.close() });
  await once(mute, 'listening');
  const silent = `127.0.0.1:${(mute.address() as AddressInfo).port}`;
  const closed = client([silent, silent, silent], { dialTimeoutMs: 60_000 });
  const call = assert.rejects(closed.kv.get('a'), (error) => hasCode(error, GrpcCode.Canceled));
  while (dialled.length === 0) await once(mute, 'connection');
  closed.close();
  await call;
  await once(dialled[0] as Socket, 'close', { signal: AbortSignal.timeout(10_000) });
  await delay(2 * DIAL_HEAD_START_MS);
  assert.equal(dialled.length, 1);
});

test('a client that is closed ends every connection, also one that its server drains, and those for one member', async () => {
  const server = await member();
  const mute = createServer().listen(0, '127.0.0.1');
  running.push({ stop: () => mute.close() });
  await once(mute, 'listening');
  const opened: GrpcChannel[] = [];
  const dial: typeof connectGrpc = (...to) => {
    const channel = connectGrpc(...to);
    opened.push(channel);
    return channel;
  };
  const closed = client([server.endpoint], { dial, dialTimeoutMs: 60_000 });
  const { kv, maintenance } = closed;
  await kv.get('a');
  server.withoutQuorum = true;
  const underWay = assert.rejects(kv.put('a', '1'), (error) => hasCode(error, GrpcCode.Unavailable));
  while (server.calls.get('Put') !== 1) await delay(5);
  // As after a GOAWAY: calls under way go on, the next takes another connection.
  opened[0]?.close();
  server.withoutQuorum = false;
  await kv.get('a');
  const silent = `127.0.0.1:${(mute.address() as AddressInfo).port}`;
  const status = assert.rejects(maintenance.status(silent), (error) => hasCode(error, GrpcCode.Canceled));
  assert.deepEqual(
    opened.map(({ state }) => state),
    ['draining', 'ready', 'connecting'],
  );
  closed.close();
  await Promise.all([underWay, status]);
  assert.deepEqual(
    opened.map(({ state }) => state),
    ['closed', 'closed', 'closed'],
  );
  await assert.rejects(maintenance.status(server.endpoint), (error) => hasCode(error, GrpcCode.Canceled));
});

test('TLS settings that cannot be used fail the calls, not the process', async () => {
  const secure = client(['https://127.0.0.1:1'], { tls: { cert: 'no certificate' }, timeoutMs: 200 });
  await assert.rejects(secure.kv.get('a'), (error) => hasCode(error, GrpcCode.DeadlineExceeded));
  assert.match(secure.lastConnectionError ?? '', /PEM/i);
});

/** What a call answers once the client has gone to a member that can serve. */
async function onceServed<T>(call: () => Promise<T>): Promise<T> {
  for (;;) {
    try {
      return await call();
    } catch (error) {
      if (!hasMessage(error, errors.noLeader)) throw error;
      await delay(5);
    }
  }
}

test('a member that cannot serve is left for the next, by reads, writes and streams', async () => {
  const store = new FakeStore();
  const [first, second] = [await member(store), await member(store)];
  const endpoints = [first.endpoint, second.endpoint];
  const useless = { length: 1000 };
  first.failures.push(...Array.from(useless, () => errors.noLeader));

  await client(endpoints).kv.get('a');
  assert.equal(second.calls.get('Range'), 1);

  const writer = client(endpoints);
  await assert.rejects(writer.kv.put('a', '1'), (error) => hasMessage(error, errors.noLeader));
  await onceServed(() => writer.kv.put('a', '1'));
  assert.equal(second.calls.get('Put'), 1);

  first.streamFailure = errors.noLeader;
  second.leases.set(7n, 5);
  const keeper = client(endpoints);
  await assert.rejects(keeper.lease.keepAliveOnce(7n), (error) => hasMessage(error, errors.noLeader));
  assert.equal((await onceServed(() => keeper.lease.keepAliveOnce(7n))).TTL, 5);

  const watcher = client(endpoints);
  await new Promise<void>((resolve) => {
    watcher.watch({ key: Buffer.from('a') }, { onCreated: () => resolve(), onResponse: () => {} });
  });
});

test('a member that does not answer in time is left, and the next call waits for the other', async () => {
  const store = new FakeStore();
  const [first, second] = [await member(store), await member(store)];
  const { kv } = client([first.endpoint, second.endpoint]);
  await kv.get('a');
  first.withoutQuorum = true;
  const late = kv.put('a', '1', {}, { timeoutMs: 20 });
  await assert.rejects(late, (error) => hasCode(error, GrpcCode.DeadlineExceeded));
  await kv.put('a', '2');
  assert.equal(second.calls.get('Put'), 1);
});

test('a call that is repeated waits for the other member, though it takes longer to dial than the pause', async () => {
  const [first, second] = [await member(), await member()];
  first.failures.push(errors.noLeader);
  const dial: typeof connectGrpc = (target, options) => {
    const channel = connectGrpc(target, options);
    if (!('port' in target) || target.port !== second.port) return channel;
    const ready = channel.ready.bind(channel);
    channel.ready = () => delay(2 * RETRY_PAUSE_MS).then(ready);
    return channel;
  };
  await client([first.endpoint, second.endpoint], { dial }).kv.get('a');
  assert.equal(first.calls.get('Range'), 1);
  assert.equal(second.calls.get('Range'), 1);
});

test('a member that could not serve for a moment stays in use while no other answers', async () => {
  const server = await member();
  server.failures.push(errors.leaderChanged);
  const dial: typeof connectGrpc = (target, options) => {
    // The other machine is off: nobody refuses the connection.
    const isOff = 'port' in target && target.port === 1;
    const silent = { state: 'connecting', ready: () => new Promise<void>(() => {}), close() {} };
    return isOff ? (silent as unknown as GrpcChannel) : connectGrpc(target, options);
  };
  const { kv } = client([server.endpoint, NOWHERE], { dial, timeoutMs: 1000 });
  await assert.rejects(kv.put('a', '1'), (error) => hasMessage(error, errors.leaderChanged));
  await kv.put('a', '2');
});

test('where every member refuses, the client does not dial one after the other without a pause', async () => {
  const members = [await member(), await member(), await member()];
  for (const one of members) one.failures.push(...Array.from({ length: 10 }, () => errors.noLeader));
  let dials = 0;
  const dial: typeof connectGrpc = (...to) => {
    dials++;
    return connectGrpc(...to);
  };
  const endpoints = members.map((one) => one.endpoint);
  const began = performance.now();
  await client(endpoints, { dial }).kv.get('a');
  const rounds = 1 + Math.floor((performance.now() - began) / LEAVING_ROUND_MS);
  assert.ok(dials <= 1 + rounds * (endpoints.length - 1), `${dials} dials in ${rounds} rounds`);
});

test('a member that comes back is found again', async () => {
  const server = await member();
  // However long one is ready to wait: timers of Node's end after 25 days.
  const { kv } = client([server.endpoint], { timeoutMs: 365 * 24 * 3600 * 1000 });
  await kv.put('a', '1');
  const { port } = server;
  server.stop();
  const reading = kv.get('a');
  await delay(200);
  await server.start(port);
  assert.deepEqual((await reading)?.value, Buffer.from('1'));
});

test('without any member a call fails at its deadline; without a deadline after the dial timeout', async () => {
  const limited = client([NOWHERE], { timeoutMs: 200 });
  await assert.rejects(limited.kv.get('a'), (error) => hasCode(error, GrpcCode.DeadlineExceeded));
  assert.match(limited.lastConnectionError ?? '', /127\.0\.0\.1:1/);
  const unlimited = client([NOWHERE], { timeoutMs: 0, dialTimeoutMs: 200 });
  await assert.rejects(unlimited.kv.get('a'), (error) => hasCode(error, GrpcCode.Unavailable));
});

test('reads are repeated when unavailable, writes are not', async () => {
  const server = await member();
  const { kv } = client([server.endpoint]);
  server.failures.push(errors.noLeader, errors.timeout);
  await kv.get('a');
  assert.equal(server.calls.get('Range'), 3);
  server.failures.push(errors.noLeader);
  await assert.rejects(kv.put('a', '1'), (error) => hasMessage(error, errors.noLeader));
  assert.equal(server.calls.get('Put'), 1);
  server.failures.push(errors.noLeader);
  await kv.txn({
    success: [RequestOp.create({ requestRange: RangeRequest.create({ key: Buffer.from('a') }) })],
  });
  assert.equal(server.calls.get('Txn'), 2, 'a transaction that only reads is a read');
});

test('a server refusal reaches the caller at once', async () => {
  const server = await member();
  const { kv } = client([server.endpoint]);
  server.failures.push(errors.noSpace);
  await assert.rejects(kv.get('a'), (error) => hasMessage(error, errors.noSpace));
});

test('a token is asked for once, and again when it is refused', async () => {
  const server = await member();
  server.tokens = new Set();
  const { kv } = client([server.endpoint], { username: 'root', password: 'pw' });
  await Promise.all([kv.get('a'), kv.get('b'), kv.get('c')]);
  assert.equal(server.issued, 1);
  server.tokens.clear();
  await kv.put('a', '1');
  assert.equal(server.issued, 2);
});

test('a call is repeated when users or roles changed meanwhile', async () => {
  const server = await member();
  server.failures.push(errors.authOldRevision);
  await client([server.endpoint]).kv.put('a', '1');
  assert.equal(server.calls.get('Put'), 2);
});

test('a user name is harmless where authentication is off', async () => {
  const server = await member();
  const made = client([server.endpoint], { username: 'root', password: 'pw' });
  await made.authenticate();
  await made.kv.put('a', '1');
});

test('an aborted call ends at once', async () => {
  const server = await member();
  const controller = new AbortController();
  controller.abort();
  await assert.rejects(client([server.endpoint]).kv.get('a', { signal: controller.signal }));
});

test('a call that is aborted before it can be sent ends at once and is never sent', async () => {
  const server = await member();
  const { port } = server;
  server.stop();
  const { kv } = client([server.endpoint]);
  const controller = new AbortController();
  const aborted = kv.put('a', '1', {}, { signal: controller.signal });
  const waiting = kv.put('b', '2');
  await delay(50);
  controller.abort();
  await assert.rejects(Promise.race([aborted, nextTurn()]), (error) => hasCode(error, GrpcCode.Canceled));
  await server.start(port);
  await waiting;
  await assert.rejects(kv.put('a', '1', {}, { signal: AbortSignal.abort() }), (error) =>
    hasCode(error, GrpcCode.Canceled),
  );
  await kv.get('a');
  assert.deepEqual([...server.store.keys.keys()], ['b']);
});

test('a closed client refuses calls', async () => {
  const made = client([NOWHERE], { timeoutMs: 5000 });
  const waiting = assert.rejects(made.kv.get('a'), (error) => hasCode(error, GrpcCode.Canceled));
  made.close();
  await waiting;
  await assert.rejects(made.kv.get('a'), (error) => hasCode(error, GrpcCode.Canceled));
});

test('a snapshot is read piece by piece, and may be left early', async () => {
  const server = await member();
  const { maintenance } = client([server.endpoint]);
  let pieces = 0;
  for await (const piece of maintenance.snapshot()) {
    assert.equal(piece.blob[999], pieces);
    pieces++;
  }
  assert.equal(pieces, 100);
  for await (const _ of maintenance.snapshot()) break;
});

test('a call for one member is retried after its dial has failed', async () => {
  const server = await member();
  await assert.rejects(client([server.endpoint]).maintenance.status(NOWHERE, { timeoutMs: 150 }), (error) =>
    hasCode(error, GrpcCode.DeadlineExceeded),
  );
});
