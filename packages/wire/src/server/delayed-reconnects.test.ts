import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { test } from 'node:test';
import { FakeClock, until } from '@quorate/base/testing';
import { GrpcRouter } from '../grpc/router.ts';
import { RECONNECT_DELAY_MS, RECONNECT_WINDOW_MS } from '../limits.ts';
import { createServer } from '../server.ts';

test('a drained client waits for its next handshake, but not for ever, and other libraries do not', async (t) => {
  const clock = new FakeClock();
  let isSick = true;
  const grpc = new GrpcRouter().unary('/test.Service/Call', (call) => call.drainConnection?.(() => isSick));
  const server = createServer({ grpc, clock });
  t.after(() => server.destroy());
  const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
  const dial = (initialWindowSize: number) => {
    const session = connect(`http://127.0.0.1:${port}`, { settings: { initialWindowSize } });
    const seen = new Set<string>();
    for (const event of ['remoteSettings', 'goaway', 'error']) session.on(event, () => seen.add(event));
    t.after(() => session.destroy());
    return { session, seen };
  };
  /** Time passes until the event. @returns how much */
  const timeUntil = async ({ seen }: ReturnType<typeof dial>, event: string): Promise<number> => {
    const startMs = clock.nowMs();
    await until(() => {
      clock.advance(RECONNECT_WINDOW_MS);
      return seen.has(event);
    });
    return clock.nowMs() - startMs;
  };
  const first = dial(100_000);
  const headers = { ':method': 'POST', ':path': '/test.Service/Call', 'content-type': 'application/grpc' };
  first.session
    .request(headers)
    .on('error', () => {})
    .end(Buffer.alloc(5));
  await timeUntil(first, 'goaway');

  const second = dial(100_000);
  await once(dial(200_000).session, 'remoteSettings');
  assert.ok((await timeUntil(second, 'remoteSettings')) >= RECONNECT_DELAY_MS);
  await timeUntil(second, 'goaway');

  isSick = false;
  await once(dial(100_000).session, 'remoteSettings');
});
