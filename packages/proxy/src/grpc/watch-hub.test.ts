import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { MAX_SLICE_STEPS } from '@quorate/base';
import { type MessageInit, WatchRequest, WatchResponse } from '@quorate/proto';
import * as fc from 'fast-check';
import { MAX_WATCH_BUFFER_BYTES, PACED_WATCH_RESPONSE_BYTES } from '../limits.ts';
import { type FakeStream, fakeStream } from '../testing/fake-stream.ts';
import { Namespace } from './namespace.ts';
import { WatchHub } from './watch-hub.ts';

function revisions(first: number, last: number): number[] {
  return Array.from({ length: last - first + 1 }, (_, i) => first + i);
}

/** A hub with a member on which every revision changes the watched key. The test decides when the member acts. */
class World {
  revision = 1;
  isPaused = false;
  requests: WatchRequest[] = [];
  /** The next revision of each watch on the member. */
  readonly watches = new Map<number, number>();
  readonly clients: { stream: FakeStream; startRevision: number }[] = [];
  readonly hub = new WatchHub(
    {
      send: (message) => this.requests.push(WatchRequest.decode(message)),
      close: () => {},
      pause: () => {
        this.isPaused = true;
        return () => {
          this.isPaused = false;
        };
      },
    },
    { namespace: new Namespace(''), fragmentBytes: 1000, onCoalesced: () => {} },
  );
  #nextId = 0;

  watch(startRevision: number): FakeStream {
    const stream = fakeStream();
    this.hub.accept(stream);
    this.clients.push({ stream, startRevision });
    stream.onMessage?.(
      WatchRequest.encode(WatchRequest.from({ createRequest: { key: 'k', startRevision } })),
    );
    return stream;
  }

  respond(response: MessageInit<WatchResponse>): void {
    this.hub.onMessage(
      WatchResponse.encode(WatchResponse.from({ header: { revision: this.revision }, ...response })),
    );
  }

  handleRequest(): void {
    const { createRequest, cancelRequest } = this.requests.shift() ?? {};
    if (cancelRequest !== undefined) this.watches.delete(cancelRequest.watchId);
    if (createRequest === undefined) return;
    this.watches.set(this.#nextId, createRequest.startRevision || this.revision + 1);
    this.respond({ watchId: this.#nextId++, created: true });
  }

  deliver(watchId: number, limit = Number.POSITIVE_INFINITY): void {
    const next = this.watches.get(watchId);
    if (next === undefined) return;
    const due = revisions(next, this.revision).slice(0, limit);
    this.watches.set(watchId, next + due.length);
    this.respond({ watchId, events: due.map((modRevision) => ({ kv: { modRevision } })) });
  }

  reconnect(): void {
    this.requests = [];
    this.watches.clear();
    this.#nextId = 0;
    this.hub.onOpen();
  }

  settle(): void {
    while (this.requests.length > 0) this.handleRequest();
    for (const id of this.watches.keys()) this.deliver(id);
    while (this.requests.length > 0) this.handleRequest();
  }
}

function drain(stream: FakeStream): void {
  stream.bufferedBytes = 0;
  stream.onDrain?.();
}

function received({ sent }: FakeStream): WatchResponse[] {
  return sent.map((message) => WatchResponse.decode(message));
}

test('in any interleaving each watcher gets its events exactly once, and all end up on one feed', async () => {
  const actions = fc.constantFrom(
    'put',
    'put',
    'watch',
    'handle',
    'handle',
    'deliver',
    'deliver',
    'stall',
    'drain',
    'reconnect',
  );
  await fc.assert(
    fc.property(fc.array(fc.tuple(actions, fc.nat(11)), { minLength: 60, maxLength: 120 }), (steps) => {
      const world = new World();
      const first = world.watch(0);
      for (const [action, n] of steps) {
        const stream = world.clients[n % world.clients.length]?.stream ?? first;
        if (action === 'put') world.revision++;
        else if (action === 'watch') world.watch(n % 2 === 0 ? 0 : n);
        else if (action === 'handle') world.handleRequest();
        else if (action === 'deliver')
          world.deliver([...world.watches.keys()][n % world.watches.size] ?? 0, 1 + (n % 3));
        else if (action === 'stall') stream.bufferedBytes = MAX_WATCH_BUFFER_BYTES + 1;
        else if (action === 'drain') drain(stream);
        else if (n < 3) world.reconnect();
      }
      for (const { stream } of world.clients) drain(stream);
      world.revision += 12;
      world.settle();
      for (const { stream, startRevision } of world.clients) {
        const [created, ...rest] = received(stream);
        const expected = revisions(startRevision || (created?.header?.revision ?? 0) + 1, world.revision);
        assert.deepEqual(
          rest.flatMap(({ events }) => events.map(({ kv }) => kv?.modRevision)),
          expected,
        );
        assert.ok(rest.every(({ events }) => events.length > 0));
      }
      assert.equal(world.watches.size, 1);
    }),
  );
});

test('compaction of a shared feed cancels only the watchers that needed the compacted revisions', () => {
  const world = new World();
  const early = world.watch(0);
  world.handleRequest();
  world.revision = 10;
  const late = world.watch(0);
  world.handleRequest();
  world.respond({ watchId: 0, canceled: true, compactRevision: 5 });
  world.revision = 11;
  world.settle();
  assert.equal(received(early).at(-1)?.compactRevision, 5);
  assert.deepEqual(
    received(late).map(({ canceled, events }) => [canceled, events.length]),
    [
      [false, 0],
      [false, 1],
    ],
  );
});

test('a client with a suspended watcher is not told that it is up to date', () => {
  const world = new World();
  const stream = world.watch(0);
  stream.bufferedBytes = MAX_WATCH_BUFFER_BYTES + 1;
  world.handleRequest();
  stream.onMessage?.(WatchRequest.encode(WatchRequest.from({ progressRequest: {} })));
  world.revision++;
  world.settle();
  world.respond({ watchId: -1 });
  assert.equal(stream.sent.length, 1);
});

test('a large response reaches many watchers over several turns, and once even if the member is lost meanwhile', async () => {
  for (const losesMember of [false, true]) {
    const world = new World();
    const streams = Array.from({ length: MAX_SLICE_STEPS + 50 }, () => world.watch(0));
    world.settle();
    const kv = { modRevision: ++world.revision, value: Buffer.alloc(PACED_WATCH_RESPONSE_BYTES) };
    world.respond({ watchId: 0, events: [{ kv }] });
    assert.deepEqual([world.isPaused, streams[0]?.sent.length, streams.at(-1)?.sent.length], [true, 2, 1]);
    if (losesMember) {
      world.reconnect();
      world.settle();
    }
    while (world.isPaused) await nextTurn();
    for (const stream of streams) assert.equal(received(stream).flatMap(({ events }) => events).length, 1);
  }
});
