import assert from 'node:assert/strict';
import { test } from 'node:test';
import { errors } from '@quorate/base';
import { LeaseTimeToLiveResponse, services } from '@quorate/proto';
import { GrpcRouter } from '@quorate/wire';
import type { TimeToLiveSink } from '../../../contracts/member-api.ts';
import { registerV3 } from '../register.ts';
import { failure } from '../testing/fake-calls.ts';
import { createMemoryMember, testWorld } from '../testing/memory-member.ts';

test('LeaseTimeToLive is denied if the leader lists a forbidden key that was attached after the request was authorized', async (t) => {
  const member = await createMemoryMember();
  t.after(() => member.stop());
  const forbidden = Buffer.from('forbidden');
  t.mock.method(member.api.auth, 'checkRead', (_who: unknown, key: Uint8Array) =>
    forbidden.equals(key) ? errors.permissionDenied : undefined,
  );
  const keys = [...Array<Buffer>(1000).fill(Buffer.from('allowed')), forbidden];
  t.mock.method(member.api.lease, 'timeToLive', (_id: bigint, _keys: boolean, sink: TimeToLiveSink) =>
    sink.answered(5, 10, LeaseTimeToLiveResponse.encode(LeaseTimeToLiveResponse.create({ keys }))),
  );
  const router = new GrpcRouter();
  registerV3(router, member.api, testWorld);
  const status = await failure(router, services.Lease.LeaseTimeToLive, { ID: 1n, keys: true });
  assert.equal(status.message, errors.permissionDenied.message);
});
