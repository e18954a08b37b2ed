import assert from 'node:assert/strict';
import { test } from 'node:test';
import { watchBatchBytes, watchResyncMs } from './limits.ts';
import { bytes, fromKey, noEnd } from './testing/fixtures.ts';
import { smallStore } from './testing/small-store.ts';
import { MvccErrorKind, type WatchQuery, type WatchSink } from './types.ts';

async function setUp() {
  const parts = await smallStore();
  const hub = parts.store.watchHub;
  const batches: string[] = [];
  const client = { takesMore: (): boolean => true };
  const sink: WatchSink = {
    events(watchers, events, through) {
      batches.push(
        `${events.map(({ modRevision }) => modRevision)} through ${through} to ${watchers.length}`,
      );
      return client.takesMore();
    },
    compacted: (_, revision) => batches.push(`compacted ${revision}`),
  };
  const watch = (more: Partial<WatchQuery> = {}) =>
    hub.watch(
      {
        key: bytes('a'),
        rangeEnd: bytes('c'),
        startRevision: 0,
        noPut: false,
        noDelete: false,
        prevKv: false,
        ...more,
      },
      sink,
    );
  const delivered = async (ms = 0): Promise<string[]> => {
    await parts.clock.advance(ms);
    return batches.splice(0);
  };
  return { ...parts, hub, client, watch, delivered };
}

test('watchers that want the same share batches of whole revisions, and their events are counted', async () => {
  const { hub, put, watch, delivered } = await setUp();
  const first = watch();
  for (const more of [{}, { noPut: true }, { startRevision: 4 }]) watch(more);
  put('ab', watchBatchBytes);
  for (const key of 'abz') put(key);
  assert.equal(first.nextRevision, 2);
  assert.deepEqual(await delivered(), ['2,2 through 2 to 2', '3,4 through 5 to 2', '4 through 5 to 1']);
  put('z');
  assert.deepEqual([first.nextRevision, hub.stats.eventsSent], [7, 9]);
});

test('the statistics follow a watcher that pauses, catches up and ends', async () => {
  const { hub, client, put, watch, delivered } = await setUp();
  const watcher = watch();
  const expect = (state?: 'synced' | 'unsynced' | 'paused'): void => {
    assert.deepEqual(
      { ...hub.stats, eventsSent: 0 },
      {
        watchers: 0,
        synced: 0,
        unsynced: 0,
        paused: 0,
        eventsSent: 0,
        ...(state && { watchers: 1, [state]: 1 }),
      },
    );
    assert.deepEqual([watcher.synced, watcher.cancelled], [state === 'synced', state === undefined]);
  };
  client.takesMore = () => false;
  for (const [missed, state] of [
    ['', 'synced'],
    ['a', 'unsynced'],
  ] as const) {
    put('a');
    await delivered();
    expect('paused');
    put(missed);
    hub.resume(watcher);
    hub.resume(watcher);
    expect(state);
  }
  await delivered();
  hub.cancel(watcher);
  hub.cancel(watcher);
  expect();
});

test('a hub refuses the watcher of another hub', async () => {
  const [{ hub }, other] = [await setUp(), await setUp()];
  const watcher = other.watch({});
  for (const use of [() => hub.cancel(watcher), () => hub.resume(watcher), () => hub.progress([watcher])])
    assert.throws(use, { name: 'AssertionError' });
  assert.equal(watcher.synced, true);
});

test('a watcher that its sink cancels during a delivery gets nothing more', async () => {
  const { hub, client, put, watch, delivered } = await setUp();
  put('a');
  const watchers = [{}, { noDelete: true }, { rangeEnd: noEnd }].map((more) =>
    watch({ startRevision: 2, ...more }),
  );
  client.takesMore = () => {
    for (const watcher of watchers) hub.cancel(watcher);
    return false;
  };
  assert.deepEqual([(await delivered()).length, hub.stats.watchers], [1, 0]);
});

test('catching up goes on after a sink has thrown', async () => {
  const { client, failures, put, watch, delivered } = await setUp();
  put('a');
  client.takesMore = () => assert.fail();
  for (const round of [1, 2]) {
    const watcher = watch({ startRevision: 2 });
    await delivered(3 * watchResyncMs);
    assert.deepEqual([failures.length, watcher.synced], [round, true]);
  }
});

test('progress follows the pending events, and a closed store delivers nothing', async () => {
  const { store, hub, put, watch, delivered } = await setUp();
  assert.throws(() => watch({ rangeEnd: bytes('\0a') }), { kind: MvccErrorKind.emptyWatchRange });
  const watcher = watch({ rangeEnd: fromKey });
  put('z');
  assert.deepEqual([hub.progress([watcher]), hub.stats.eventsSent], [2, 1]);
  put('a');
  watch({ startRevision: 2 });
  store.close();
  hub.progress([watcher]);
  assert.deepEqual(await delivered(watchResyncMs), ['2 through 2 to 1']);
  assert.throws(() => watch(), { kind: MvccErrorKind.closed });
});

test('a catch-up reads little more than its sink takes before each pause', async (t) => {
  const { backend, hub, client, put, watch, delivered } = await setUp();
  const REVISIONS = 400;
  for (let n = 0; n < REVISIONS; n++) put('a', watchBatchBytes / 8);
  const reads = t.mock.method(backend, 'readRevisions');
  client.takesMore = () => false;
  const watcher = watch({ startRevision: 2 });
  while ((await delivered()).length > 0) hub.resume(watcher);
  assert.deepEqual([watcher.synced, hub.stats.eventsSent], [true, REVISIONS]);
  const read = reads.mock.calls.flatMap(({ result }) => result ?? []).length;
  assert.ok(read < 1.5 * REVISIONS, `${read} revisions were read`);
});
