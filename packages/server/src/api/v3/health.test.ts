import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GrpcCode } from '@quorate/base';
import { ServingStatus, services } from '@quorate/proto';
import type { GrpcRouter } from '@quorate/wire';
import { FakeStream } from './testing/fake-calls.ts';
import { startApi } from './testing/test-api.ts';

const { SERVING, NOT_SERVING, SERVICE_UNKNOWN } = ServingStatus;

function watch(router: GrpcRouter, service = '') {
  const stream = new FakeStream(router, services.Health.Watch);
  stream.write({ service });
  stream.onHalfClose?.();
  return stream;
}

const seenBy = ({ received, status }: ReturnType<typeof watch>) => [
  received.map(({ status }) => status),
  status?.code,
];

test('a health watcher learns that the member stops', async (t) => {
  const carrier = t.mock.fn(() => undefined);
  const { router, server } = await startApi(t, { carrier });
  const [open, gone] = [watch(router), watch(router)];
  gone.cancel();
  server.close();
  server.close();
  assert.deepEqual([open, gone].map(seenBy), [
    [[SERVING, NOT_SERVING], GrpcCode.Unavailable],
    [[SERVING], undefined],
  ]);
  assert.equal(carrier.mock.callCount(), 1);
});

test('a health watcher stays open while a snapshot is installed', async (t) => {
  const { router, replace } = await startApi(t);
  const streams = [watch(router), watch(router, 'other')];
  await replace();
  assert.deepEqual(streams.map(seenBy), [
    [[SERVING, NOT_SERVING, SERVING], undefined],
    [[SERVICE_UNKNOWN], GrpcCode.Unavailable],
  ]);
});
