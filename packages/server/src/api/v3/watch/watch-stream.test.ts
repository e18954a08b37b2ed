import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors, TURN_BUDGET_MS } from '@quorate/base';
import {
  FilterType,
  PermissionType,
  services,
  WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
} from '@quorate/proto';
import type { GrpcRouter } from '@quorate/wire';
import { freeReadsPerTurn, usualRequestBytes } from '../../../member/admission/limits.ts';
import { progressRetryMs } from '../limits.ts';
import { FakeStream } from '../testing/fake-calls.ts';
import { startApi } from '../testing/test-api.ts';
import type { WatchStream } from './watch-stream.ts';

const ANN = { ':certificate': 'ann' };

class Client extends FakeStream<WatchRequest, WatchResponse> {
  constructor(router: GrpcRouter, headers = {}) {
    super(router, services.Watch.Watch, headers);
  }
  watch(key: string, more: Parameters<typeof WatchCreateRequest.from>[0] = {}): this {
    this.write({ createRequest: WatchCreateRequest.from({ key, ...more }) });
    return this;
  }
  /** The new responses, each as its watch ID and its content. */
  read(): string[] {
    return this.received.splice(0).map(({ watchId, header, created, canceled, cancelReason, events }) => {
      if (canceled)
        return `${watchId} ${created ? 'refused' : 'cancelled'} ${cancelReason.split(': ').at(-1)}`.trim();
      if (created) return `${watchId} created`;
      const changes = events.map(
        ({ kv, prevKv }) => `${kv?.key}${kv?.modRevision}${prevKv ? ' with previous' : ''}`,
      );
      return `${watchId} ${changes.join() || `progress ${header?.revision}`}`;
    });
  }
  block(): this {
    this.highWaterBytes = 0;
    return this;
  }
  unblock(): void {
    this.highWaterBytes = Number.POSITIVE_INFINITY;
    this.drain();
  }
}

test('progress is sent once an interval, to the watchers that asked for it and got no event', async (t) => {
  const { router, clock, put } = await startApi(t, { watchProgressIntervalMs: 1000 });
  const client = new Client(router).watch('z');
  for (const key of 'abbc') client.watch(key, { progressNotify: true });
  client.watch('z', { progressNotify: true, startRevision: 100 });
  await put('ab');
  client.read();
  await clock.advance(999);
  assert.deepEqual(client.read(), []);
  await clock.advance(101);
  assert.deepEqual(client.read(), ['4 progress 2']);
  await clock.advance(1100);
  assert.deepEqual(
    client.read(),
    [1, 2, 3, 4].map((id) => `${id} progress 2`),
  );
  client.block();
  await put('a');
  await clock.advance(1100);
  assert.deepEqual(client.read(), ['1 a3']);
});

test('a progress request gets one response, when every watcher has caught up', async (t) => {
  const { router, clock, put } = await startApi(t);
  const client = new Client(router).watch('a', { startRevision: 3 });
  client.write({});
  for (let at = 0; at < 2; at++) client.write({ progressRequest: {} });
  await clock.advance(2 * progressRetryMs);
  await put('b');
  await clock.advance(2 * progressRetryMs);
  assert.deepEqual(client.read(), ['0 created', '-1 progress 2']);
  client.watch('b', { startRevision: 2 }).write({ progressRequest: {} });
  await put('c');
  client.write({ progressRequest: {} });
  client.write({});
  await clock.advance(progressRetryMs);
  assert.deepEqual(client.read(), ['1 created', '1 b2', '-1 progress 3']);
});

test('a blocked stream reports its lag, and reads no request until it has drained', async (t) => {
  const { router, server, put, settle } = await startApi(t);
  const client = new Client(router)
    .watch('a')
    .watch('b')
    .block()
    .watch('c', { startRevision: 100 })
    .watch('d');
  for (const key of 'aa') await put(key);
  // An event that is about to be delivered is no lag.
  const delivered = put('ab');
  const open = [...server.activity.watcherSources].flatMap((source) => [...source.openWatchers()]);
  assert.deepEqual(
    open.map(({ key, lag, caller }) => [`${Buffer.from(key)}`, lag, caller.peer]),
    [
      ['a', 2, client.peer],
      ['b', 0, client.peer],
      ['c', 0, client.peer],
    ],
  );
  await delivered;
  assert.equal(client.read().length, 3);
  client.drain();
  assert.deepEqual(client.read(), ['0 a2']);
  client.unblock();
  await settle();
  assert.deepEqual(client.read(), ['1 b4', '3 created', '0 a3,a4']);
});

test('requests beyond the read budget of a turn wait for a later one', async (t) => {
  const { router, clock, settle } = await startApi(t);
  const client = new Client(router);
  clock.skip(TURN_BUDGET_MS);
  for (let at = 0; at < freeReadsPerTurn + 3; at++) client.watch('a');
  assert.equal(client.read().length, freeReadsPerTurn);
  await settle();
  assert.equal(client.read().length, 3);
});

test('watchers and events are counted, and a closed stream leaves nothing behind', async (t) => {
  const { router, member, server, clock, counts, put, replace } = await startApi(t);
  const client = new Client(router);
  const timers = clock.pendingTimers;
  client
    .watch('a')
    .watch('a')
    .watch('b', { progressNotify: true })
    .watch('c', { startRevision: 100 })
    .watch('d')
    .watch('d', { watchId: 1 });
  client.write({ cancelRequest: { watchId: 4 } });
  client.write({ progressRequest: {} });
  await put('abd');
  assert.deepEqual([counts, member.kv.watchHub.stats.watchers], [{ watchers: 4, streams: 1, events: 3 }, 4]);
  const eventBytes = client.received.flatMap(({ events }) => events).length * 13;
  assert.equal(
    server.activity.window().periods[0]?.tables.methods.rows.get(`3${client.path}`)?.[4],
    eventBytes,
  );
  client.cancel();
  client.watch('e');
  assert.deepEqual(
    [member.kv.watchHub.stats.watchers, server.activity.watcherSources.size, clock.pendingTimers],
    [0, 0, timers],
  );
  await replace();
  assert.deepEqual(counts, { watchers: 0, streams: 0, events: 3 });
});

test('a stream continues after a snapshot with its options, unless it was blocked', async (t) => {
  const { router, counts, put, replace, clock } = await startApi(t);
  const slow = new Client(router).block().watch('a');
  const idle = new Client(router);
  const client = new Client(router)
    .watch('a', { prevKv: true })
    .watch('a', { filters: [FilterType.NOPUT] })
    .watch('b', { startRevision: 4 })
    .watch('c');
  client.write({ cancelRequest: { watchId: 3 } });
  client.write({ progressRequest: {} });
  await put('a');
  client.read();
  await replace(() => put('ab'));
  await clock.advance(progressRetryMs);
  assert.deepEqual(client.watch('d').read(), ['0 a3 with previous', '-1 progress 3', '4 created']);
  assert.deepEqual(
    [slow.status?.message, idle.read(), client.state, counts.streams],
    [errors.stopped.message, [], undefined, 2],
  );
});

test('every watch of a large stream continues after a snapshot', async (t) => {
  const { router, member, clock, put, replace, settle } = await startApi(t);
  const count = 1000;
  const clients = [new Client(router), new Client(router)];
  for (const client of clients) for (let at = 0; at < count; at++) client.watch('a');
  await settle();
  for (const client of clients) assert.equal(client.read().length, count);
  // Each step spends the turn, so the new streams take over while the old ones still cancel their watchers.
  let nowMs = clock.nowMs();
  const slowClock = t.mock.method(clock, 'nowMs', () => (nowMs += TURN_BUDGET_MS));
  await replace(() => slowClock.mock.restore());
  await put('a');
  assert.deepEqual(
    [...clients.map((client) => client.read().length), member.kv.watchHub.stats.watchers],
    [count, count, 2 * count],
  );
});

test('every field of a watch has the same effect with and without a snapshot', async (t) => {
  // A new field of the request does not compile without a row.
  const fields = {
    key: ['b', ''],
    rangeEnd: ['', '\0'],
    startRevision: [2, 4],
    progressNotify: [true],
    filters: [[FilterType.NOPUT], [FilterType.NODELETE]],
    prevKv: [true],
    watchId: [7],
    fragment: [true],
  } satisfies Record<keyof WatchCreateRequest, unknown[]>;
  const requests = [
    {},
    ...Object.entries(fields).flatMap(([name, values]) => values.map((value) => ({ [name]: value }))),
  ];
  const run = async ({ hasSnapshot }: { hasSnapshot: boolean }): Promise<string[]> => {
    const options = { maxRequestBytes: 1, watchProgressIntervalMs: 1000 };
    const { router, member, clock, put, replace, settle } = await startApi(t, options);
    await put('ab');
    const clients = requests.map((more) => new Client(router).watch('a', { rangeEnd: 'c', ...more }));
    await clock.advance(100);
    // These events come from history, and the later ones are live.
    await (hasSnapshot ? replace(() => put('0abc')) : put('0abc'));
    await clock.advance(100);
    await put('ab', 'x'.repeat(300_000));
    const write = member.kv.beginWrite();
    write.deleteRange(Buffer.from('a'), Buffer.from('c'), false);
    write.end();
    await settle();
    await clock.advance(2300);
    return clients.map((client) => client.read().join('; '));
  };
  const expected = await run({ hasSnapshot: false });
  assert.equal(new Set(expected).size, requests.length, 'each value has an effect of its own');
  assert.deepEqual(await run({ hasSnapshot: true }), expected);
});

test('a stream may move only if its client can resume every watch after the compaction', async (t) => {
  const { router, server, put } = await startApi(t);
  new Client(router);
  new Client(router).watch('a');
  new Client(router).watch('b').watch('b');
  const quiet = new Client(router).watch('c');
  const notified = new Client(router).watch('c', { progressNotify: true });
  const mayMove = (revision: number) =>
    [...server.activity.watcherSources].map((stream) => (stream as WatchStream).prepareToMove(revision));
  await put('ab');
  assert.deepEqual(mayMove(1), [true, true, true, true, true]);
  assert.deepEqual(mayMove(3), [true, false, false, false, false]);
  assert.deepEqual(notified.read(), ['0 created']);
  assert.deepEqual(mayMove(2), [true, true, true, false, true]);
  quiet.write({ progressRequest: {} });
  assert.deepEqual([mayMove(2).includes(false), notified.read()], [false, ['0 progress 2']]);
});

test('a denial is confirmed after a read index, and later requests keep their order', async (t) => {
  const { router, auth, counts, settle } = await startApi(t);
  auth.enable();
  const client = new Client(router, ANN).watch('a').watch('b').watch('a');
  new Client(router, ANN).watch('a').cancel();
  auth.permitAnn(PermissionType.READ, 'a');
  await settle();
  assert.deepEqual(
    [client.read(), counts.watchers],
    [['0 created', '-1 refused permission denied', '1 created'], 2],
  );
  const large = 'k'.repeat(usualRequestBytes - 1);
  const responses = (rangeEnd: string, headers = {}) =>
    new Client(router, headers).watch(large, { rangeEnd, filters: [0] }).read();
  assert.deepEqual(
    [responses(''), responses('z', ANN), responses('z')],
    [[], [], ['-1 refused user name is empty']],
  );
});

test('a watch is cancelled as soon as its caller may not read, also across a snapshot', async (t) => {
  const { router, auth, replace } = await startApi(t);
  auth.enable().apply('authDisable');
  for (const key of 'ab') auth.permitAnn(PermissionType.READ, key);
  const clients = [ANN, { ':certificate': 'root' }, {}].map((headers) =>
    new Client(router, headers).watch('a').watch('b'),
  );
  const read = () => clients.map((client) => client.read());
  read();
  auth.apply('authEnable');
  assert.deepEqual(read(), [[], [], ['0 cancelled user name is empty', '1 cancelled user name is empty']]);
  auth.permitAnn(PermissionType.WRITE, 'b');
  assert.deepEqual(read(), [['1 cancelled permission denied'], [], []]);
  const undecided = new Client(router, ANN).watch('c');
  await replace(() => auth.permitAnn(PermissionType.WRITE, 'a'));
  assert.deepEqual(
    [read(), undecided.status?.message],
    [[['0 cancelled permission denied'], [], []], errors.stopped.message],
  );
});

test('a large revision carries previous values only to the watchers that asked for them', async (t) => {
  const { router, member, put, settle } = await startApi(t, { maxRequestBytes: 1 });
  const keys = Array.from({ length: 1000 }, (_, at) => `k${at}`.padEnd(600));
  await put(keys);
  const options = [false, true].flatMap((prevKv) => [false, true].map((fragment) => ({ prevKv, fragment })));
  const clients = options.map((more) => new Client(router).watch('k', { rangeEnd: 'l', ...more }));
  const write = member.kv.beginSlicedWrite!();
  for (const key of keys) write.deleteRange(Buffer.from(key), new Uint8Array(), false);
  write.end();
  await settle();
  for (const [at, { received }] of clients.entries()) {
    const events = received.flatMap(({ events }) => events);
    assert.deepEqual(
      events.map(({ kv }) => `${kv?.key}`),
      keys,
    );
    assert.deepEqual(
      { prevKv: events.some(({ prevKv }) => prevKv), fragment: received[1]?.fragment },
      options[at],
    );
  }
});
