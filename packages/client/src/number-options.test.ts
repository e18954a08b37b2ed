// Plain JavaScript passes the environment's values as they are. `as never` stands for such a caller.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { after, test } from 'node:test';
import { connectGrpc } from '@quorate/wire';
import { type Dial, EtcdClient, Session, V2Client, WatchReader } from './index.ts';
import { FakeMember } from './testing/fake-member.ts';

const member = await new FakeMember().start();
const endpoints = [member.endpoint];
const client = new EtcdClient({ endpoints });

/** Records its requests and never responds. */
const silent = createServer((request) => void silent.emit('url', request.url)).listen(0, '127.0.0.1');
await once(silent, 'listening');
const silentEndpoints = [`http://127.0.0.1:${(silent.address() as AddressInfo).port}`];

after(() => {
  client.close();
  member.stop();
  silent.close().closeAllConnections();
});

test('an option that needs a number refuses a string or NaN, and shows which it got', async () => {
  const queue = client.queue('q');
  const semaphore = client.semaphore('s', 2);
  const work = (): void => {};
  const claim = ['ttlSeconds', 'timeoutMs'];
  const retries = ['retryDelayMs', 'maxRetryDelayMs', 'maxDeliveries'];
  const calls: [names: string[], call: (options: Record<string, never>) => unknown][] = [
    [claim, (options) => client.lock('l', options)],
    [claim, (options) => client.tryLock('l', options)],
    [claim, (options) => client.campaign('l', '', options)],
    [claim, (options) => client.register('k', '', options)],
    [claim, (options) => semaphore.acquire(options)],
    [claim, (options) => semaphore.tryAcquire(options)],
    [claim, (options) => queue.take(options)],
    [['permits'], ({ permits }) => client.semaphore('s', permits!)],
    [['ttlSeconds'], (options) => client.lead('l', '', work, options)],
    [['ttlSeconds'], (options) => client.keepRegistered('k', '', options)],
    [
      ['ttlSeconds', 'maxLatenessMs', 'tickTimeoutMs'],
      (options) => client.schedule('s', '* * * * *', work, options),
    ],
    [['ttlSeconds', 'concurrency', 'jobTimeoutMs', ...retries], (options) => queue.consume(work, options)],
    [['delayMs'], (options) => queue.push('', options)],
    [['ttlSeconds'], (options) => client.put('k', '', options)],
    [['ttlSeconds', 'maxAttempts'], (options) => client.update('k', () => '', options)],
    [['pageSize', 'limit'], (options) => client.getAll('k', options)],
    [['pageSize'], (options) => client.liveMap('k', options)],
    [['pageSize'], (options) => client.watchLeader('l', options).next()],
  ];
  for (const [names, call] of calls)
    for (const name of names)
      for (const [value, shown] of [
        ['2000', 'the string "2000"'],
        [Number.NaN, 'NaN'],
      ])
        await assert.rejects(async () => call({ [name]: value as never }), {
          name: 'RangeError',
          message: new RegExp(`^${name} must be .*, got ${shown}$`),
        });
});

test('a field of a request refuses a string or NaN', async () => {
  const calls: ((value: never) => unknown)[] = [
    (revision) => client.get('k', { revision }),
    (startRevision) => client.watchKey('k', { startRevision }),
    (ttlSeconds) => client.lease.grant(ttlSeconds),
    (ttlSeconds) => Session.open(client, ttlSeconds),
  ];
  for (const call of calls) {
    await assert.rejects(async () => call('2' as never), /must be a number, got string/);
    await assert.rejects(async () => call(Number.NaN as never), /cannot encode NaN/);
  }
});

test('a string of digits is a deadline', async () => {
  const timeoutMs = '60000' as never;
  await using first = new EtcdClient({ endpoints, timeoutMs });
  await using second = new EtcdClient({ endpoints });
  assert.deepEqual([await first.get('k'), await second.get('k', { timeoutMs })], [undefined, undefined]);
  assert.equal(first.timeoutMs, 60_000);

  await using unanswered = new EtcdClient({ endpoints: silentEndpoints });
  const startMs = performance.now();
  await assert.rejects(unanswered.get('k', { timeoutMs: '50' as never }), { reason: 'deadlineExceeded' });
  assert.ok(performance.now() - startMs >= 40);
});

test('the v2 API watches after an index that is a string', async () => {
  const stop = new AbortController();
  const { keys } = new V2Client({ endpoints: silentEndpoints });
  const next = keys.watch('/k', { afterIndex: '5' as never }, stop.signal).next();
  const [url] = await once(silent, 'url');
  stop.abort();
  await Promise.allSettled([next]);
  assert.match(url, /waitIndex=6$/);
});

test('any other option warns once of a value that is not a number, and takes its default', async (t) => {
  const warn = t.mock.method(process, 'emitWarning', () => {});
  const dialed = new Set<string>();
  const dial: Dial = (target, options) => {
    dialed.add(JSON.stringify([options.connectTimeoutMs, options.limits]));
    return connectGrpc(target, options);
  };
  const connect = async (options: object): Promise<void> => {
    await using fresh = new EtcdClient({ endpoints, dial, ...options });
    await fresh.get('k');
  };
  const { keys } = new V2Client({ endpoints: silentEndpoints });
  const abandon = async (request: (signal: AbortSignal) => Promise<unknown>): Promise<void> => {
    const stop = new AbortController();
    const outcome = assert.rejects(request(stop.signal), { name: 'AbortError' });
    await once(silent, 'url');
    stop.abort();
    await outcome;
  };
  const connection = ['dialTimeoutMs', 'keepaliveTimeMs', 'keepaliveTimeoutMs', 'healthCheckIntervalMs'];
  const calls: [names: string[], call: (options: object) => unknown][] = [
    [['timeoutMs', 'syncIntervalMs', ...connection], connect],
    [['timeoutMs'], (options) => client.put('k', '', options)],
    [['timeoutMs'], (options) => client.watchKey('k', options).close()],
    [['timeoutMs', 'maxBufferBytes'], (options) => new WatchReader(client, { key: 'k' }, options).close()],
    [['expiresMs'], (options) => client.lease.keepAlive(1n, { onLost() {}, ...options }).stop()],
    [['headerTimeoutMs'], (options) => new V2Client({ endpoints: silentEndpoints, ...options })],
    [['ttl'], (options) => abandon((signal) => keys.set('/k', '', options, { signal }))],
    [['deadlineMs'], (options) => abandon((signal) => keys.get('/k', {}, { signal, ...options }))],
  ];
  for (const [row, [names, call]] of calls.entries()) {
    for (const name of names) {
      // Equal warnings are omitted, so each row has a value of its own.
      const [value, shown] = row === 0 ? [Number.NaN, 'NaN'] : [`${row}s`, `the string "${row}s"`];
      warn.mock.resetCalls();
      for (let count = 0; count < 2; count++) await call({ [name]: value });
      assert.deepEqual(
        warn.mock.calls.map(({ arguments: [text] }) => text),
        [`${name} must be a number, got ${shown}; using its default`],
      );
    }
  }
  await connect({});
  assert.equal(dialed.size, 1);
});
