import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RangeRequest, SortTarget, services } from '@quorate/proto';
import type { GrpcRouter } from '@quorate/wire';
import { unsortableStream } from '../../dispatch/validation/arguments.ts';
import { rangeAtOnceKeys } from '../limits.ts';
import { FakeStream } from '../testing/fake-calls.ts';
import { startApi } from '../testing/test-api.ts';

const keysOf = (prefix: string, length: number): string[] =>
  Array.from({ length }, (_, at) => `${prefix}${100 + at}`);

function open(
  router: GrpcRouter,
  more: Parameters<typeof RangeRequest.from>[0] = {},
  highWaterBytes = Number.POSITIVE_INFINITY,
) {
  const stream = Object.assign(new FakeStream(router, services.KV.RangeStream), { highWaterBytes });
  stream.write(RangeRequest.from({ key: 'a', rangeEnd: 'z', serializable: true, ...more }));
  return stream;
}

test('the chunks of a range stream double while they are small, and shrink when they reach the request limit', async (t) => {
  const { router, put } = await startApi(t, { maxRequestBytes: 3000 });
  await put(keysOf('a', 470));
  await put(keysOf('b', 12), 'v'.repeat(486));
  const stream = open(router);
  assert.deepEqual(
    stream.received.map(({ rangeResponse }) => rangeResponse?.kvs.length),
    [10, 20, 40, 80, 160, 160, 6, 3, 3],
  );
});

test('a range stream follows the pace of its client, and closes its scan when it is cancelled', async (t) => {
  const { router, member, put } = await startApi(t);
  await put(keysOf('a', 100));
  const { mock } = t.mock.method(member.kv, 'openScan');
  const stream = open(router, {}, 0);
  stream.drain();
  stream.cancel();
  stream.drain();
  assert.deepEqual([stream.received.length, mock.calls[0]?.result?.done], [2, true]);
});

test('a range stream sorts only what is known to be small', async (t) => {
  const { router, put } = await startApi(t);
  await put(keysOf('a', rangeAtOnceKeys));
  await put('b');
  const outcomeOf = (more: object) => {
    const { status, received } = open(router, { sortTarget: SortTarget.MOD, ...more });
    return status?.message || received[0]?.rangeResponse?.header?.revision;
  };
  for (const small of [{ rangeEnd: 'b' }, { rangeEnd: 'b', revision: 3 }, { rangeEnd: '', revision: 2 }])
    assert.equal(outcomeOf(small), 3);
  for (const large of [{}, { rangeEnd: 'b', revision: 2 }])
    assert.equal(outcomeOf(large), unsortableStream.message);
});
