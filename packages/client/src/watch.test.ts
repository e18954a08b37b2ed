import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import { Relay, until } from '@quorate/base/testing';
import { Event, KeyValue, ResponseHeader, WatchRequest, WatchResponse } from '@quorate/proto';
import { type CallStatus, type ConnectOptions, connectGrpc, type GrpcChannel } from '@quorate/wire';
import { FIRST_WATCH_ID } from './connection/watch-creations.ts';
import { Election, EtcdClient, hasMessage, Mutex, prefixRange, Session, type WatchOptions } from './index.ts';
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

/** Collects what a watch delivers. */
class Collector implements WatchOptions {
  readonly responses: WatchResponse[] = [];
  created = 0;
  readonly onCreated = (): void => {
    this.created++;
  };
  readonly onResponse = (response: WatchResponse): void => {
    this.responses.push(response);
  };
  get values(): string[] {
    return this.responses.flatMap((response) => response.events.map((event) => `${event.kv?.value}`));
  }
}

test('a watch delivers what happens to its keys, from now or from a revision on', async () => {
  const { server, client } = await setUp();
  await client.kv.put('a', '1');
  const now = new Collector();
  const past = new Collector();
  client.watch({ key: Buffer.from('a') }, now);
  client.watch({ ...prefixRange('a'), startRevision: 2 }, past);
  await until(() => now.created === 1 && past.values.length === 1);
  await client.kv.put('a', '2');
  await client.kv.put('ab', '3');
  await client.kv.put('b', '4');
  await until(() => past.values.length === 3 && now.values.length === 1);
  assert.deepEqual(past.values, ['1', '2', '3']);
  assert.deepEqual(now.values, ['2']);
  assert.equal(server.store.streams.size, 1, 'all watches share a stream');
});

for (const reordersWatches of [false, true]) {
  for (const deniedWatchKey of [undefined, 'a', 'b']) {
    const order = reordersWatches ? 'out of order' : 'in order';
    test(`each watch gets its own events if they are created ${order} and ${deniedWatchKey ?? 'none'} is denied`, async () => {
      const { server, client } = await setUp();
      Object.assign(server, { reordersWatches, deniedWatchKey });
      const keys = ['a', 'b', 'c'];
      const watches = keys.map((key) => {
        const collector = new Collector();
        client.watch({ key: Buffer.from(key) }, collector);
        return collector;
      });
      await until(() => watches.every(({ created, responses }) => created + responses.length > 0));
      for (const key of keys) await client.kv.put(key, key);
      await until(() => watches.every(({ responses }) => responses.length > 0));
      assert.deepEqual(
        watches.map(({ values }) => values),
        keys.map((key) => (key === deniedWatchKey ? [] : [key])),
      );
    });
  }
}

test('no event is lost or repeated over broken streams and restarts', async () => {
  const { server, client } = await setUp();
  const watch = new Collector();
  client.watch({ ...prefixRange('k') }, watch);
  await until(() => watch.created === 1);
  const expected: string[] = [];
  const put = (count: number): void => {
    for (let i = 0; i < count; i++) {
      const value = `v${expected.length}`;
      expected.push(value);
      server.store.put(Buffer.from(`k${expected.length % 7}`), Buffer.from(value));
    }
  };
  put(5);
  for (let round = 0; round < 4; round++) {
    server.breakStreams();
    put(5);
    await until(() => watch.values.length === expected.length);
  }
  const { port } = server;
  server.stop();
  put(5);
  await sleep(100);
  await server.start(port);
  put(5);
  await until(() => watch.values.length >= expected.length);
  assert.deepEqual(watch.values, expected);
  assert.equal(watch.created, 1, 'the watch was created once as its owner sees it');
});

test('a watch that begins before the compaction ends with the revision of it', async () => {
  const { server, client } = await setUp();
  server.store.compacted = 10;
  const watch = new Collector();
  const handle = client.watch({ key: Buffer.from('a'), startRevision: 5 }, watch);
  await until(() => watch.responses.length === 1);
  assert.equal(watch.responses[0]?.canceled, true);
  assert.equal(watch.responses[0]?.compactRevision, 10);
  assert.ok(hasMessage(handle.error, errors.compacted));
  assert.ok(handle.done);
});

test('a cancelled watch delivers nothing more, and the last one ends the stream', async () => {
  const { server, client } = await setUp();
  const [first, second] = [new Collector(), new Collector()];
  const handles = [first, second].map((options) => client.watch({ key: Buffer.from('a') }, options));
  await until(() => first.created + second.created === 2);
  handles[0]?.cancel();
  await client.kv.put('a', '1');
  await until(() => second.values.length === 1);
  assert.deepEqual(first.values, []);
  handles[1]?.cancel();
  await until(() => server.store.streams.size === 0);
});

test('a new watch works after the last one was canceled while it waited for another stream', async () => {
  const { server, client } = await setUp();
  const [first, second] = [new Collector(), new Collector()];
  const key = Buffer.from('a');
  const handle = client.watch({ key }, { ...first, onStale: () => handle.cancel() });
  await until(() => first.created === 1);
  server.breakStreams();
  await until(() => handle.done);
  client.watch({ key }, second);
  await until(() => second.created === 1);
  await client.kv.put('a', '1');
  await until(() => second.values.length === 1);
});

test('a handler that throws keeps nothing from the other watches, nor from its own', async () => {
  const { server, client } = await setUp();
  const [good, bad] = [new Collector(), new Collector()];
  client.watch(
    { key: Buffer.from('a') },
    {
      onCreated: bad.onCreated,
      onResponse: (response) => {
        bad.onResponse(response);
        throw new Error(`${response.canceled ? 'end' : response.events[0]?.kv?.value}`);
      },
    },
  );
  client.watch({ key: Buffer.from('a') }, good);
  await until(() => good.created + bad.created === 2);
  const thrown: string[] = [];
  process.setUncaughtExceptionCaptureCallback((error) => thrown.push((error as Error).message));
  try {
    await Promise.all(['1', '2', '3'].map((value) => client.kv.put('a', value)));
    await until(() => good.values.length === 3 && bad.values.length === 3);
    server.streamFailure = errors.permissionDenied;
    server.breakStreams();
    await until(() => good.responses.at(-1)?.canceled === true && thrown.length === 4);
  } finally {
    process.setUncaughtExceptionCaptureCallback(null);
  }
  assert.deepEqual(thrown, ['1', '2', '3', 'end']);
});

test('progress is asked for on the stream and told to every watch', async () => {
  const { server, client } = await setUp();
  const watches = [new Collector(), new Collector()];
  for (const options of watches) client.watch({ key: Buffer.from('a') }, options);
  const [first, second] = watches as [Collector, Collector];
  await until(() => first.created + second.created === 2);
  server.store.put(Buffer.from('z'), Buffer.from('1'));
  client.requestProgress();
  await until(() => first.responses.length + second.responses.length === 2);
  assert.equal(first.responses[0]?.header?.revision, server.store.revision);
  assert.equal(first.responses[0]?.events.length, 0);
});

test('a watch that needs a leader goes on elsewhere when its member loses it, whatever streams are open', async () => {
  const { server: first, client } = await setUp();
  const second = await new FakeMember(first.store).start();
  running.push(second);
  const [any, led] = [new Collector(), new Collector()];
  client.watch({ key: Buffer.from('a') }, any);
  await until(() => any.created === 1);
  client.watch({ key: Buffer.from('a') }, { ...led, requireLeader: true });
  await until(() => led.created === 1);
  assert.equal(first.store.streams.size, 2);
  client.setEndpoints([first.endpoint, second.endpoint]);
  first.loseLeader();
  assert.equal(first.store.streams.size, 1, 'who does not mind stays');
  await client.kv.put('a', '1');
  await until(() => led.values.length === 1 && any.values.length === 1);
});

/** A client whose watch streams are written by the test. */
function setUpStreams(): {
  client: EtcdClient;
  /** Waits until so many streams were opened. */
  opened(count: number): Promise<void>;
  /** Key and first revision of the watches asked for on a stream. */
  asked(stream: number): [string, number | undefined][];
  say(response: Partial<WatchResponse>): void;
  breakFirst(): void;
} {
  const streams: {
    sent: WatchRequest[];
    onMessage?(bytes: Uint8Array): void;
    onEnd?(status: CallStatus): void;
  }[] = [];
  const channel = {
    state: 'ready',
    ready: () => Promise.resolve(),
    close() {},
    unary: async () => new Uint8Array(),
    stream() {
      const sent: WatchRequest[] = [];
      const stream = {
        sent,
        send: (bytes: Uint8Array) => sent.push(WatchRequest.decode(Buffer.from(bytes))),
        cancel() {},
      };
      streams.push(stream);
      return stream;
    },
  };
  const client = new EtcdClient({
    endpoints: ['127.0.0.1:1'],
    dial: () => channel as unknown as GrpcChannel,
  });
  running.push({ stop: () => client.close() });
  return {
    client,
    opened: async (count) => {
      while (!streams[count - 1]?.sent.length) await sleep(5);
    },
    asked: (stream) =>
      (streams[stream]?.sent ?? []).map(({ createRequest }) => [
        `${createRequest?.key}`,
        createRequest?.startRevision,
      ]),
    say: (response) => {
      const header = ResponseHeader.create({ revision: 100 });
      streams[0]?.onMessage?.(WatchResponse.encode(WatchResponse.create({ header, ...response })));
    },
    breakFirst: () =>
      streams[0]?.onEnd?.({
        code: GrpcCode.Unavailable,
        message: 'transport is closing',
        metadata: new Map(),
      }),
  };
}

test('progress says nothing of a watch that the server does not know yet', async () => {
  const { client, opened, asked, say, breakFirst } = setUpStreams();
  client.watch({ key: Buffer.from('known') }, new Collector());
  await opened(1);
  say({ created: true, watchId: FIRST_WATCH_ID });
  client.requestProgress();
  client.watch({ key: Buffer.from('new'), startRevision: 5 }, new Collector());
  say({ watchId: -1 });
  breakFirst();
  await opened(2);
  assert.deepEqual(asked(1).sort(), [
    ['known', 101],
    ['new', 5],
  ]);
});

test('of fragments only the last revision is repeated after a break: the others are complete', async () => {
  const { client, opened, asked, say, breakFirst } = setUpStreams();
  client.watch({ key: Buffer.from('a'), startRevision: 5, fragment: true }, new Collector());
  await opened(1);
  say({ created: true });
  const events = [5, 6, 7].map((modRevision) => Event.create({ kv: KeyValue.create({ modRevision }) }));
  say({ fragment: true, events });
  breakFirst();
  await opened(2);
  assert.deepEqual(asked(1), [['a', 7]]);
});

test('a refusal that would be met again ends the watches and what waits for them, with the reason', async () => {
  const { server, client } = await setUp();
  await new Mutex(await Session.open(client), 'name').lock();
  const session = await Session.open(client);
  server.streamFailure = errors.permissionDenied;
  const refused = (error: unknown): boolean => hasMessage(error, errors.permissionDenied);
  const seen = new Collector();
  const watch = client.watch({ key: Buffer.from('a') }, seen);
  await until(() => watch.done);
  assert.equal(seen.responses[0]?.canceled, true);
  assert.ok(refused(watch.error));
  await assert.rejects(new Mutex(session, 'name').lock(), refused);
  await assert.rejects(
    new Election(session, 'name').observe(() => {}),
    refused,
  );
  server.streamFailure = undefined;
  client.watch({ key: Buffer.from('a') }, seen);
  await until(() => seen.created === 1);

  server.tokens = new Set();
  server.failures.push(errors.authFailed);
  const stranger = new EtcdClient({ endpoints: [server.endpoint], username: 'root', password: 'wrong' });
  running.push({ stop: () => stranger.close() });
  const unseen = new Collector();
  const refusedWatch = stranger.watch({ key: Buffer.from('a') }, unseen);
  await until(() => refusedWatch.done);
  assert.ok(hasMessage(refusedWatch.error, errors.authFailed));
});

test('a watch ends with the reason when a change is too large for a message', async () => {
  const { server, client } = await setUp();
  const seen = new Collector();
  const watch = client.watch({ key: Buffer.from('a') }, seen);
  await until(() => seen.created === 1);
  const tooLarge = new EtcdError(
    GrpcCode.ResourceExhausted,
    'grpc: trying to send message larger than max (9)',
  );
  for (const stream of server.store.streams.keys()) stream.end(tooLarge.code, tooLarge.message);
  await until(() => watch.done);
  assert.ok(hasMessage(watch.error, tooLarge));
});

test('a watch goes on at another member when its own falls silent', async () => {
  const [first, second] = [await new FakeMember().start(), await new FakeMember().start()];
  const relay = await Relay.start(first.port);
  let asked: ConnectOptions['limits'];
  const client = new EtcdClient({
    endpoints: [relay.endpoint, second.endpoint],
    dialTimeoutMs: 300,
    keepaliveTimeMs: 2000,
    keepaliveTimeoutMs: 6000,
    dial: (target, options) => {
      asked = options.limits;
      // The same, but sooner: a test has no ten seconds.
      return connectGrpc(target, {
        ...options,
        limits: { keepaliveIntervalMs: 100, keepaliveTimeoutMs: 100 },
      });
    },
  });
  running.push(first, second, relay, { stop: () => client.close() });
  const seen = new Collector();
  client.watch({ key: Buffer.from('a') }, seen);
  await until(() => seen.created === 1);
  assert.deepEqual(asked, { keepaliveIntervalMs: 10_000, keepaliveTimeoutMs: 6000 });
  relay.die();
  second.store.put(Buffer.from('a'), Buffer.from('elsewhere'));
  await until(() => seen.values.length === 1);
  assert.deepEqual(seen.values, ['elsewhere']);
});

/** Two watches on a member that is then frozen. The other member has compacted past the watch of `a`, but not that of `b`. */
async function leaveFrozenMember() {
  const [first, second] = [await new FakeMember().start(), await new FakeMember().start()];
  const relay = await Relay.start(first.port);
  const client = new EtcdClient({ endpoints: [relay.endpoint, second.endpoint], healthCheckIntervalMs: 100 });
  running.push(first, second, relay, { stop: () => client.close() });
  const put = (key: string, value: string): void => {
    for (const { store } of [first, second]) store.put(Buffer.from(key), Buffer.from(value));
  };
  const [behind, ahead] = [new Collector(), new Collector()];
  const watch = client.watch({ key: Buffer.from('a') }, behind);
  client.watch({ key: Buffer.from('b'), startRevision: 4 }, ahead);
  await until(() => behind.created + ahead.created === 2);
  const thaw = relay.freeze();
  for (const value of ['1', '2']) put('a', value);
  put('b', 'elsewhere');
  second.store.compacted = 3;
  await until(() => ahead.values.length === 1);
  return { first, second, relay, put, thaw, watch, behind, ahead };
}

test('a watch that is compacted at the other members gets every event when its frozen member recovers', async () => {
  const { first, put, thaw, watch, behind, ahead } = await leaveFrozenMember();
  await until(() => watch.stale || watch.done);
  assert.equal(watch.error, undefined);
  thaw();
  await until(() => behind.values.length === 2);
  // It then moves, and the stream on the former member ends.
  await until(() => !watch.stale);
  put('a', '3');
  await until(() => first.store.streams.size === 0);
  put('a', '4');
  await until(() => behind.values.length >= 4);
  assert.deepEqual([behind.values, ahead.values, watch.stale], [['1', '2', '3', '4'], ['elsewhere'], false]);
});

test('such a watch fails as compacted once the connection to its member breaks', async () => {
  const { relay, watch } = await leaveFrozenMember();
  relay.stop();
  await until(() => watch.done);
  assert.ok(hasMessage(watch.error, errors.compacted));
});

test('an idle watch that is compacted elsewhere moves at once from the revision that its member has reached', async () => {
  const [first, second] = [new FakeMember(), new FakeMember()];
  first.version = '3.7.0';
  await Promise.all([first.start(), second.start()]);
  const client = new EtcdClient({ endpoints: [first.endpoint, second.endpoint], healthCheckIntervalMs: 20 });
  running.push(first, second, { stop: () => client.close() });
  const put = (key: string): void => {
    for (const { store } of [first, second]) store.put(Buffer.from(key), Buffer.from(key));
  };
  const seen = new Collector();
  let returns = -1;
  const onStale = (isStale: boolean): void => {
    if (isStale) returns++;
  };
  const watch = client.watch({ key: Buffer.from('a') }, { ...seen, onStale });
  await until(() => seen.created === 1);
  put('b');
  // The next poll for progress is a second away.
  await until(() => watch.nextRevision === 3);
  put('b');
  second.store.compacted = 3;
  first.loseLeader();
  await until(() => returns > 0 || watch.nextRevision === 4);
  for (let roundTrips = 0; roundTrips < 5; roundTrips++) await client.kv.get('b');
  first.stop();
  put('a');
  await until(() => seen.values.length === 1 || watch.done);
  assert.deepEqual([seen.values, watch.error], [['a'], undefined]);
});
