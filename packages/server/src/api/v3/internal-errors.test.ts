import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { AssertionError, GrpcCode } from '@quorate/base';
import { services } from '@quorate/proto';
import { GrpcRouter } from '@quorate/wire';
import { InternalErrors } from '../../contracts/internal-errors.ts';
import { silentLogger } from '../../contracts/logger.ts';
import { Dispatcher } from '../dispatch/dispatcher.ts';
import { methods } from '../dispatch/methods.ts';
import { resolveOptions } from './options.ts';
import { registerV3 } from './register.ts';
import { call, FakeStream, failure, start } from './testing/fake-calls.ts';
import { createMemoryMember, testWorld } from './testing/memory-member.ts';

const { KV, Election, Watch, Maintenance } = services;
const key = Buffer.from('k');

function bug(): never {
  throw new TypeError('a secret');
}

async function serve(t: TestContext) {
  const member = await createMemoryMember();
  t.after(() => member.stop());
  Object.assign(member.api, { internalErrors: new InternalErrors(silentLogger) });
  const router = new GrpcRouter();
  registerV3(router, member.api, testWorld);
  return { api: member.api, router };
}

test('an exception in validation fails only its request, and the caller does not learn the cause', async (t) => {
  const { api } = await serve(t);
  const router = new GrpcRouter();
  const dispatcher = new Dispatcher(router, api, resolveOptions(testWorld));
  dispatcher.unary({ ...methods.KV.Put, validate: bug }, () => assert.fail('handled'));
  dispatcher.serverStream({ ...methods.KV.RangeStream, validate: bug }, () => assert.fail('handled'));
  const stream = new FakeStream(router, KV.RangeStream);
  stream.write({ key });
  for (const status of [await failure(router, KV.Put, { key }), await stream.ended()]) {
    assert.equal(status.code, GrpcCode.Internal);
    assert.doesNotMatch(status.message, /secret/);
  }
  assert.equal(api.internalErrors.count, 2);
});

test('an exception in a handler fails only its request, whether it runs at once, later or in slices', async (t) => {
  const { api, router } = await serve(t);
  const mocks = [
    t.mock.method(api, 'status', bug),
    t.mock.method(api, 'range', bug),
    t.mock.method(api.kv, 'openScan', bug),
    t.mock.method(api.kv.watchHub, 'watch', bug),
    t.mock.method(api.lease, 'setOwner', bug),
  ];
  const ranges = new FakeStream(router, KV.RangeStream);
  ranges.write({ key });
  const watch = new FakeStream(router, Watch.Watch);
  watch.write(Watch.Watch.request.from({ createRequest: { key } }));
  const observe = new FakeStream(router, Election.Observe);
  observe.write({ name: key });
  const statuses = await Promise.all([
    failure(router, Maintenance.Status, {}),
    failure(router, Election.Leader, { name: key }),
    failure(router, services.Lease.LeaseGrant, { TTL: 10 }),
    ranges.ended(),
    watch.ended(),
    observe.ended(),
  ]);
  for (const { code } of statuses) assert.equal(code, GrpcCode.Internal);
  assert.equal(api.internalErrors.count, statuses.length);

  for (const { mock } of mocks) mock.restore();
  await call(router, KV.Put, { key });
  const next = new FakeStream(router, KV.RangeStream);
  next.write({ key });
  assert.equal((await next.ended()).code, GrpcCode.OK);
});

test('a failed assertion about shared state is not confined to the request', async (t) => {
  const { api, router } = await serve(t);
  t.mock.method(api, 'status', () => {
    throw new AssertionError('broken');
  });
  await assert.rejects(async () => start(router, Maintenance.Status, {}).outcome, AssertionError);
});
