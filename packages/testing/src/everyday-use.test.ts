// Behavior of the client that needs a member, but no faults.
import assert from 'node:assert/strict';
import { getEventListeners, once } from 'node:events';
import { after, test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { inspect } from 'node:util';
import * as client from '@quorate/client';
import { startTestMember } from './test-member.ts';

const member = await startTestMember();
const etcd = member.client;
after(() => member.stop());

test('every error class carries its name', () => {
  const status = new client.GrpcError(client.GrpcCode.Unavailable, 'down');
  for (const Class of [client.NotAppliedError, client.OutcomeUnknownError])
    assert.equal(String(new Class(status)), `${Class.name}: down`);
});

test('any number of operations add one listener to a shared signal, and remove it', async () => {
  const shutdown = new AbortController();
  const { signal } = shutdown;
  const v2 = new client.V2Client({ endpoints: [...member.endpoints] });
  const times = <T>(start: () => T): T[] => Array.from({ length: 12 }, start);
  await Promise.all(times(() => etcd.get('a', { signal })));
  assert.equal(getEventListeners(signal, 'abort').length, 0);
  const tasks = times(() => etcd.queue('q').consume(() => {}, { signal }).done);
  const others = times(() => [
    etcd.lock('l', { signal }),
    etcd.put('a', '1', { signal }),
    etcd.update('b', () => '1', { signal }),
    etcd.watchKey('a', { signal }).ready,
    v2.keys.get('/', {}, { signal }),
  ]);
  const settled = Promise.allSettled(others.flat());
  await nextTurn();
  assert.equal(getEventListeners(signal, 'abort').length, 1);
  shutdown.abort();
  await Promise.all([...tasks, settled]);
});

test('the error that ends a task is reported, even if nobody looks at done', async (t) => {
  const warn = t.mock.method(process, 'emitWarning', () => {});
  await assert.rejects(etcd.lead('bug', 'a', () => assert.fail('a bug')).done, /a bug/);
  const started = new EventTarget();
  const leader = etcd.lead('cleanup', 'a', async (signal) => {
    started.dispatchEvent(new Event('start'));
    await once(signal, 'abort');
    throw new Error('cleanup failed');
  });
  await once(started, 'start');
  await leader.stop();
  const [bug, cleanup] = warn.mock.calls.map((call) => String(call.arguments[0]));
  assert.match(bug ?? '', /^lead\("bug"\) has stopped: .*a bug/);
  assert.equal(cleanup, 'lead("cleanup") failed while stopping: Error: cleanup failed');

  const errors: unknown[] = [];
  const consumer = etcd
    .queue('q')
    .consume(() => {}, { ttlSeconds: 2 ** 40, concurrency: 2, onError: (error) => errors.push(error) });
  await etcd.queue('q').push('job');
  await assert.rejects(consumer.done, (error) => errors[0] === error);
});

test('with encode, a value that was read can be written back', async () => {
  const seconds: client.StandardSchema<Date, number> = {
    '~standard': {
      validate: (value) =>
        typeof value === 'number'
          ? { value: new Date(value * 1000) }
          : { issues: [{ message: 'not a number' }] },
    },
  };
  const dates = etcd.json(seconds, { encode: (date) => date.getTime() / 1000 });
  await dates.put('date', new Date(5000));
  assert.deepEqual(await dates.update('date', (date = new Date()) => date), new Date(5000));
  assert.equal(await etcd.get('date'), '5');
});

test('a live map is a ReadonlyMap', async () => {
  await etcd.put('map/a', '1');
  await using live = await etcd.namespace('map/').liveMap();
  const map: ReadonlyMap<string, string> = live;
  const seen: unknown[] = [];
  map.forEach((...args) => {
    seen.push(args);
  });
  assert.deepEqual(seen, [['1', 'a', live]]);
});

test('a live map and its iterators print their contents, and an iterator goes on after a loop', async () => {
  const json = etcd.namespace('printed/').json<object>();
  for (const key of ['a', 'b']) await json.put(key, { key });
  await using live = await json.liveMap();
  assert.equal(inspect(live), "LiveMap(2) { 'a' => { key: 'a' }, 'b' => { key: 'b' } }");
  assert.equal(inspect([live], { depth: 1 }), "[ LiveMap(2) { 'a' => [Object], 'b' => [Object] } ]");
  assert.equal(inspect([live], { depth: 0 }), '[ [LiveMap] ]');
  const keys = live.keys();
  const [first] = keys;
  assert.deepEqual([first, inspect(keys), [...keys]], ['a', "[Map Iterator] { 'b' }", ['b']]);
});

test('a take with an invalid TTL does not fail the other takes of its client', async () => {
  const queue = etcd.queue('ttls');
  await queue.push('job');
  const [invalid, valid] = [queue.take({ ttlSeconds: 2 ** 40 }), queue.take()];
  await assert.rejects(invalid, /TTL/);
  await (await valid).ack();
});
