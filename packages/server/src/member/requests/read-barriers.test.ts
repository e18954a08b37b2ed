import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latin1Key } from '@quorate/base';
import { READ_INDEX_RETRY_MS } from '../limits.ts';
import { TestClock } from '../testing/test-clock.ts';
import { ReadBarriers } from './read-barriers.ts';

test('a read index response from before a restart confirms nothing', async () => {
  const clock = new TestClock();
  const asked: Uint8Array[] = [];
  const start = (): ReadBarriers =>
    new ReadBarriers(1n, clock, 5000, {
      ownReadIndex: () => undefined,
      requestReadIndex: (context) => asked.push(context),
      appliedIndex: () => 100,
      settled: () => {},
    });
  let ready = 0;
  const sink = { cancelled: false, ready: () => ready++, failed: () => {} };
  const before = start();
  before.add(sink);
  before.flush();
  await clock.advance(50); // the process ends and is started again
  const after = start();
  after.add(sink);
  after.flush();
  assert.equal(asked.length, 2);
  assert.equal(new Set(asked.map(latin1Key)).size, 2);
  // The leader was slow, and responds to the request from before the restart.
  after.confirm([{ index: 7, context: asked[0] as Uint8Array }]);
  assert.equal(ready, 0);
  after.confirm([{ index: 9, context: asked[1] as Uint8Array }]);
  assert.equal(ready, 1);
});

test('a retried read index request has a new context, and a response to either counts', async () => {
  const clock = new TestClock();
  const asked: Uint8Array[] = [];
  const reads = new ReadBarriers(1n, clock, 5000, {
    ownReadIndex: () => undefined,
    requestReadIndex: (context) => asked.push(context),
    appliedIndex: () => 100,
    settled: () => {},
  });
  let ready = 0;
  for (const answered of [0, 1]) {
    asked.length = 0;
    reads.add({ cancelled: false, ready: () => ready++, failed: () => {} });
    reads.flush();
    await clock.advance(READ_INDEX_RETRY_MS);
    reads.tick();
    assert.equal(new Set(asked.map(latin1Key)).size, 2);
    reads.confirm([{ index: 7, context: asked[answered] as Uint8Array }]);
    assert.equal(ready, answered + 1);
  }
});
