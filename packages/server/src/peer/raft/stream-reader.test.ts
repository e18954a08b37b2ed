import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { FakeClock } from '@quorate/base/testing';
import { silentLogger } from '../../contracts/logger.ts';
import type { PeerHttpClient } from '../http/client.ts';
import { StreamReader, type StreamReaderOptions } from './stream-reader.ts';

test('bytes that arrived during a pause of the process prevent a read timeout', async (t) => {
  const clock = new FakeClock();
  const destroy = t.mock.fn();
  const stream = t.mock.fn((..._args: Parameters<PeerHttpClient['stream']>) => ({ destroy }));
  const reader = new StreamReader({
    kind: 'message',
    identity: { id: 1n, clusterId: 9n, serverVersion: '3.7.0', peerURLs: [] },
    peerId: 2n,
    client: { stream },
    picker: { pick: () => 'http://127.0.0.1:1' },
    status: { noteHeaders() {}, activate() {} },
    clock,
    logger: silentLogger,
    timeoutMs: 5000,
  } as unknown as StreamReaderOptions);
  reader.start();
  const [, peer] = stream.mock.calls[0]!.arguments;
  peer.answered(200, {}, []);
  for (const hasData of [true, false]) {
    clock.advance(5000);
    reader.sweep(clock.nowMs());
    if (hasData) peer.received(Buffer.alloc(1));
    await nextTurn();
    assert.equal(destroy.mock.callCount(), hasData ? 0 : 1);
  }
});
