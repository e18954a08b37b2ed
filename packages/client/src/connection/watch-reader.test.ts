import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Event, KeyValue, WatchResponse } from '@quorate/proto';
import type { EtcdClient, Watch } from '../index.ts';
import { WatchReader } from './watch-reader.ts';

const change = (modRevision: number): WatchResponse => {
  const kv = KeyValue.create({ key: Buffer.from('k'), value: Buffer.alloc(1000), modRevision });
  return WatchResponse.create({ events: [Event.create({ kv })] });
};

test('the buffer of a slow consumer is bounded, and nothing is missed or seen twice', async () => {
  const last = 100;
  const starts: number[] = [];
  let waiting = 0;
  let mostWaiting = 0;
  const compacted = new Error('compacted');
  const watch: EtcdClient['watch'] = ({ startRevision = 0 }, { onResponse }) => {
    starts.push(startRevision);
    const handle = { nextRevision: startRevision, done: false, error: undefined as Error | undefined };
    const cancel = (): void => {
      handle.done = true;
    };
    setImmediate(() => {
      while (!handle.done && handle.nextRevision <= last) {
        waiting++;
        onResponse(change(handle.nextRevision++));
      }
      mostWaiting = Math.max(mostWaiting, waiting);
      if (handle.done) return;
      Object.assign(handle, { done: true, error: compacted });
      onResponse(WatchResponse.create({ canceled: true }));
    });
    return Object.assign(handle, { cancel }) as unknown as Watch;
  };
  const client = { watch, closeSignal: new AbortController().signal };
  const seen: (number | undefined)[] = [];
  await assert.rejects(async () => {
    for await (const response of new WatchReader(client, { startRevision: 3 }, { maxBufferBytes: 20_000 })) {
      await new Promise((resolve) => setImmediate(resolve));
      waiting--;
      seen.push(response.events[0]?.kv?.modRevision);
    }
  }, compacted);
  assert.deepEqual(
    seen,
    Array.from({ length: last - 2 }, (_, i) => i + 3),
  );
  assert.equal(mostWaiting, 14);
  assert.deepEqual(starts.slice(0, 3), [3, 17, 31]);
});
