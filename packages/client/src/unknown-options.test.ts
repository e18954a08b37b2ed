import assert from 'node:assert/strict';
import { test } from 'node:test';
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
    /^schedule\("report"\) ignores the option "timezone"; use one of timeZone, .*$/,
  );
});
