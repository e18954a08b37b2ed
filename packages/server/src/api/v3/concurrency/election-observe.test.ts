import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { test } from 'node:test';
import { errors } from '@quorate/base';
import { PermissionType, services } from '@quorate/proto';
import { call, FakeStream } from '../testing/fake-calls.ts';
import { startApi } from '../testing/test-api.ts';

async function setUp(t: TestContext) {
  const api = await startApi(t);
  const observe = async () => {
    const stream = new FakeStream(api.router, services.Election.Observe, { ':certificate': 'ann' });
    stream.write({ name: Buffer.from('e') });
    stream.onHalfClose?.();
    await api.settle();
    return Object.assign(stream, { values: () => stream.received.map(({ kv }) => kv?.value).join('') });
  };
  return { ...api, observe, watchers: () => api.member.kv.watchHub.stats.watchers };
}

test('a slow observer gets each value of each leader in turn, and skips only what was compacted', async (t) => {
  const { router, member, put, settle, observe, watchers } = await setUp(t);
  const stream = await observe();
  stream.highWaterBytes = 0;
  for (const value of 'ab') await put(['e/1'], value);
  await put(['e/2'], 'c');
  await call(router, services.KV.DeleteRange, { key: Buffer.from('e/1') });
  const next = async (): Promise<string> => {
    stream.drain();
    await settle();
    return stream.values();
  };
  assert.deepEqual([stream.values(), await next(), await next()], ['a', 'ab', 'abc']);
  for (const value of 'de') await put(['e/2'], value);
  await member.kv.compact(member.kv.revision);
  assert.deepEqual([await next(), await next(), watchers()], ['abce', 'abce', 1]);
  stream.cancel();
  assert.equal(watchers(), 0);
});

test('an observer continues after a snapshot without a repetition', async (t) => {
  const { put, replace, observe, watchers } = await setUp(t);
  const stream = await observe();
  (await observe()).cancel();
  await put(['e/1'], 'a');
  await replace();
  await put(['e/1'], 'b');
  assert.deepEqual([stream.values(), stream.status, watchers()], ['ab', undefined, 1]);
});

test('an observer ends when it loses its permission, or the member stops', async (t) => {
  const { auth, server, settle, observe, watchers } = await setUp(t);
  auth.enable().permitAnn(PermissionType.READ, 'e', 'f');
  const denied = await observe();
  auth.permitAnn(PermissionType.READ, 'other');
  assert.equal(watchers(), 1);
  auth.permitAnn(PermissionType.WRITE, 'e', 'f');
  await settle();
  assert.match(`${denied.status?.message}`, /permission denied/);
  auth.apply('authDisable');
  const stopped = await observe();
  server.close();
  assert.deepEqual([stopped.status?.message, watchers()], [errors.stopped.message, 0]);
});
