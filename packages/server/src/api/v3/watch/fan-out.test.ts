import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { FilterType, services, WatchCreateRequest } from '@quorate/proto';
import { messageLength } from '@quorate/wire';
import { PENDING_EVENTS_BYTES } from '../../../contracts/memory.ts';
import { watchBacklogBytes } from '../limits.ts';
import { FakeStream } from '../testing/fake-calls.ts';
import { startApi } from '../testing/test-api.ts';

async function setUp(t: TestContext) {
  const api = await startApi(t, { maxRequestBytes: 1, watchProgressIntervalMs: 1000 });
  const open = (request: Parameters<typeof WatchCreateRequest.from>[0] = {}, watchers = 1) => {
    const stream = new FakeStream(api.router, services.Watch.Watch);
    stream.highWaterBytes = Number.POSITIVE_INFINITY;
    const createRequest = WatchCreateRequest.from({ key: '1', rangeEnd: '3', ...request });
    for (let count = 0; count < watchers; count++) stream.write({ createRequest });
    stream.received.length = 0;
    return stream;
  };
  return { ...api, open };
}

test('watchers with different ranges, filters and fragments share the bytes of a large revision', async (t) => {
  const { open, put, clock } = await setUp(t);
  const parts = new Set<Uint8Array>();
  const streams = Array.from({ length: 12 }, (_, at) => {
    const stream = open({
      key: `${1000 + at}`,
      fragment: at % 2 === 0,
      filters: at % 3 ? [] : [FilterType.NODELETE],
    });
    const send = stream.sendNow.bind(stream);
    stream.sendNow = (message) => {
      for (const part of [message].flat()) parts.add(part);
      return send(message);
    };
    return stream;
  });
  const keys = Array.from({ length: 600 }, (_, at) => `${1000 + at}`);
  await put(keys, 'v'.repeat(1000));
  await clock.turns(streams.length);
  for (const [at, { received }] of streams.entries()) {
    assert.equal(received.length, at % 2 === 0 ? 2 : 1);
    assert.deepEqual(
      received.flatMap(({ events }) => events.map(({ kv }) => `${kv?.key}`)),
      keys.slice(at),
    );
  }
  assert.ok(messageLength([...parts]) < 800_000, `${messageLength([...parts])} bytes`);
});

test('a stream with many watchers reports their progress and cancels them over several turns', async (t) => {
  const { open, clock, member, settle, counts } = await setUp(t);
  const stream = open({ progressNotify: true }, 1000);
  let nowMs = clock.nowMs();
  clock.nowMs = () => (nowMs += 20);
  while (stream.received.length === 0) clock.step(Number.POSITIVE_INFINITY);
  assert.ok(stream.received.length < 1000);
  await settle();
  assert.equal(stream.received.length, 1000);
  stream.cancel();
  assert.ok(member.kv.watchHub.stats.watchers > 0);
  await settle();
  assert.deepEqual([member.kv.watchHub.stats.watchers, counts.watchers], [0, 0]);
});

test('streams that drain together send their held events over several turns', async (t) => {
  const { open, clock, put, settle } = await setUp(t);
  const streams = [open(), open(), open()];
  for (const stream of streams) stream.highWaterBytes = 0;
  for (const key of '12') await put(key);
  for (const stream of streams) {
    stream.drain();
    clock.skip(6);
  }
  const received = (): number[] => streams.map((stream) => stream.received.length);
  assert.deepEqual(received(), [2, 2, 1]);
  await settle();
  assert.deepEqual(received(), [2, 2, 2]);
});

for (const fragment of [false, true]) {
  test(`a compaction spares a watcher that is receiving a large revision (fragment: ${fragment})`, async (t) => {
    const { open, put, member, settle } = await setUp(t);
    const stream = open({ fragment, prevKv: true }, 2);
    // The rounds exceed one backlog in total.
    for (let round = 0; round < 4; round++) {
      stream.highWaterBytes = 0;
      await put('12', 'v'.repeat(300_000));
      for (const value of 'abc') await put('12', value);
      await member.kv.compact(member.kv.revision);
      stream.highWaterBytes = Number.POSITIVE_INFINITY;
      stream.drain();
      await settle();
      const seen = ['', ''];
      for (const { watchId, canceled, events } of stream.received.splice(0))
        seen[watchId] += canceled ? ' cancelled' : events.map(({ kv }) => `${kv?.value}`[0]).join('');
      assert.deepEqual(seen, ['vvaabbcc', 'vvaabbcc']);
    }
  });
}

const skip = PENDING_EVENTS_BYTES < 64 * 2 ** 20 && 'it needs a memory budget of 4 GiB';
test('a compaction spares a watcher that is behind a bulk load of 10,000 keys', { skip }, async (t) => {
  const { open, put, member, settle } = await setUp(t);
  const stream = open();
  stream.highWaterBytes = 0;
  for (let from = 10_000; from < 20_000; from += 500) {
    const keys = Array.from({ length: 500 }, (_, at) => `${from + at}`);
    await put(keys, 'v'.repeat(200));
  }
  await member.kv.compact(member.kv.revision);
  stream.highWaterBytes = Number.POSITIVE_INFINITY;
  stream.drain();
  await settle();
  assert.equal(stream.received.flatMap(({ events }) => events).length, 10_000);
});

test('beyond its backlog, a watcher is paused and reads the rest from history', async (t) => {
  const { open, put, member, clock } = await setUp(t);
  const stream = open();
  stream.highWaterBytes = 0;
  const paused: number[] = [];
  for (const value of 'abcdef') {
    await put('1', value.repeat(0.36 * watchBacklogBytes));
    paused.push(member.kv.watchHub.stats.paused);
  }
  assert.deepEqual(paused, [0, 0, 0, 1, 1, 1]);
  stream.highWaterBytes = Number.POSITIVE_INFINITY;
  stream.drain();
  await clock.turns(20);
  const values = stream.received.flatMap(({ events }) => events.map(({ kv }) => `${kv?.value}`[0]));
  assert.equal(values.join(''), 'abcdef');
});
