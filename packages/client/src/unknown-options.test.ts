import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { EtcdClient } from './index.ts';

test('an unknown option gives a warning that names the supported ones, and not its value', (t) => {
  const warn = t.mock.method(process, 'emitWarning', () => {});
  new EtcdClient({ timeoutMs: 1, auth: { password: 'secret' }, retries: 3 } as never).close();
  const [auth, retries, ...others] = warn.mock.calls.map((call) => String(call.arguments[0]));
  assert.equal(auth, 'EtcdClient ignores the option "auth"; use "username" and "password"');
  assert.match(retries ?? '', /"retries"; use one of endpoints, /);
  assert.deepEqual(others, []);
});

test('a schedule warns of a misspelled time zone option', async (t) => {
  const warn = t.mock.method(process, 'emitWarning', () => {});
  await using client = new EtcdClient();
  const options = { timezone: 'Europe/Berlin', signal: AbortSignal.abort() };
  await client.schedule('report', '0 6 * * *', () => {}, options).done;
  assert.match(
    warn.mock.calls.map((call) => call.arguments[0]).join('\n'),
    /^schedule\("report"\) ignores the option "timezone"; use "timeZone"$/,
  );
});

test('every kind of call names the nearest option, once', async (t) => {
  const warn = t.mock.method(process, 'emitWarning', () => {});
  await using client = new EtcdClient({ endpoints: [] });
  const queue = client.queue('q');
  const calls: [string, string, (options: object) => unknown][] = [
    ['concurency', 'concurrency', (options) => queue.consume(() => {}, options).done],
    ['attempts', 'maxDeliveries', (options) => queue.consume(() => {}, options).done],
    ['delay', 'delayMs', (options) => queue.push('', options)],
    ['timeout', 'timeoutMs', (options) => queue.take(options)],
    ['timeoutMs', 'tickTimeoutMs', (options) => client.schedule('s', '* * * * *', () => {}, options).done],
    ['onerror', 'onError', (options) => client.lead('l', '', () => {}, options).done],
    ['ttl', 'ttlSeconds', (options) => client.keepRegistered('k', '', options).done],
    ['ttl', 'ttlSeconds', (options) => client.lock('k', options)],
    ['ttl', 'ttlSeconds', (options) => client.put('k', '', options)],
    ['ttl', 'ttlSeconds', (options) => client.update('k', () => '', options)],
    ['rev', 'revision', (options) => client.get('k', options)],
    ['revision', 'startRevision', (options) => client.watchKey('k', options)],
    ['onChanged', 'onChange', (options) => client.liveMap('k', options)],
  ];
  for (const [typed, meant, call] of calls) {
    warn.mock.resetCalls();
    const stop = new AbortController();
    const results = Promise.allSettled([1, 2].map(() => call({ [typed]: 1, signal: stop.signal })));
    await setImmediate();
    stop.abort();
    await results;
    const advice = warn.mock.calls.flatMap(
      ({ arguments: [text] }) => String(text).split(' ignores the option ')[1] ?? [],
    );
    assert.deepEqual(advice, [`"${typed}"; use "${meant}"`]);
  }
});
