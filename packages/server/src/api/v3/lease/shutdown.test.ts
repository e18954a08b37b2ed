// Keep-alive streams at a graceful stop.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors } from '@quorate/base';
import { FakeClock } from '@quorate/base/testing';
import { services } from '@quorate/proto';
import { GrpcRouter } from '@quorate/wire';
import { registerV3 } from '../register.ts';
import { call, FakeStream } from '../testing/fake-calls.ts';
import { createMemoryMember, testWorld } from '../testing/memory-member.ts';

const GO = { 'user-agent': 'grpc-go/1.71.1', 'client-api-version': '3.6' };
const JETCD = { 'user-agent': 'grpc-java-netty/1.70.0' };
const STOPPED = { code: errors.stopped.code, message: errors.stopped.message };

/** A client that has kept one lease alive for a second. */
async function connect(t: { after(cleanup: () => unknown): void }, headers: Record<string, string>) {
  const member = await createMemoryMember();
  t.after(() => member.stop());
  const [router, clock] = [new GrpcRouter(), new FakeClock()];
  const server = registerV3(router, member.api, { ...testWorld, clock });
  const grant = (ID: bigint) => call(router, services.Lease.LeaseGrant, { ID, TTL: 60 });
  await grant(1n);
  const stream = new FakeStream(router, services.Lease.LeaseKeepAlive, headers);
  stream.write({ ID: 1n });
  await stream.until((received) => received.length === 1);
  clock.advance(1000);
  return { member, clock, server, grant, stream };
}

for (const [name, headers] of Object.entries({ 'the Go client': GO, jetcd: JETCD })) {
  for (const moment of ['just before', 'during']) {
    test(`${name} can renew a lease that was granted ${moment} the stop`, async (t) => {
      const { clock, server, grant, stream } = await connect(t, headers);
      const granted = grant(2n);
      if (moment === 'just before') await granted;
      server.close();
      if (moment === 'during') clock.advance(600);
      await granted;
      clock.advance(500);
      assert.equal(stream.status, undefined);
      stream.write({ ID: 2n });
      await stream.until((received) => received.length === 2);
      assert.equal(stream.received[1]?.TTL, 60);
      clock.advance(500);
      assert.deepEqual(stream.status, STOPPED);
    });
  }
}

test('without a recent grant, the stream ends at once', async (t) => {
  const { server, stream } = await connect(t, GO);
  server.close();
  assert.deepEqual(stream.status, STOPPED);
});

test("another client's stream ends at once", async (t) => {
  const { server, grant, stream } = await connect(t, {});
  await grant(2n);
  server.close();
  assert.deepEqual(stream.status, STOPPED);
});

test('a member that has halted ends the stream at once', async (t) => {
  const { member, server, grant, stream } = await connect(t, GO);
  await grant(2n);
  member.state.stopping = true;
  server.close();
  assert.deepEqual(stream.status, STOPPED);
});
