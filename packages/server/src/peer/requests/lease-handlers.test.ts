import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { EtcdError, errors, systemClock } from '@quorate/base';
import type { LeaseApi } from '../../contracts/member-api.ts';
import { MemoryFullError } from '../../contracts/memory.ts';
import { answerTooLarge } from '../../state/apply/range.ts';
import { PeerHttpClient } from '../http/client.ts';
import { UrlPicker } from '../http/url-picker.ts';
import type { PeerPortParts } from '../port-parts.ts';
import { leaseTimeToLive, renewLease, renewLeases } from './leader-requests.ts';
import { serveLease } from './lease-handlers.ts';

async function serve(t: TestContext, lease: Partial<LeaseApi>) {
  const parts = { member: { isLeader: () => true, lease }, clock: systemClock } as PeerPortParts;
  const server = createServer((request, response) => serveLease(parts, request, response, request.url!));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = new PeerHttpClient();
  t.after(() => {
    client.close();
    server.close();
  });
  const picker = new UrlPicker([`http://127.0.0.1:${(server.address() as AddressInfo).port}`]);
  return { client, picker };
}

test("a leader's refusal to list a lease's keys is final, and its other failures are left to a retry", async (t) => {
  let failure: EtcdError;
  const timeToLive: LeaseApi['timeToLive'] = (_id, _withKeys, sink) => sink.failed(failure);
  const { client, picker } = await serve(t, { timeToLive });
  const list = (): Promise<unknown> => leaseTimeToLive(client, picker, 7n, true);
  for (failure of [new MemoryFullError('keys'), answerTooLarge])
    await assert.rejects(list, { code: failure.code, message: failure.message });
  for (failure of [errors.timeout, errors.stopped])
    await assert.rejects(list, (error) => !(error instanceof EtcdError));
});

test('every lease request names its forwarder, and a malformed one counts as none', async (t) => {
  const seen: unknown[] = [];
  const { client, picker } = await serve(t, {
    keepAlive: (_id, sink, _cameMs, forwarder) => sink.renewed(seen.push(forwarder)),
    timeToLive: (_id, _withKeys, sink, forwarder) => sink.answered(seen.push(forwarder), 60, Buffer.alloc(0)),
  });
  const valid = { memberId: 2n ** 64n - 1n, term: 12 };
  for (const forwarder of [valid, undefined, { ...valid, term: -1 }]) {
    await renewLease(client, picker, 7n, forwarder);
    await renewLeases(client, picker, Buffer.alloc(8), forwarder);
    await leaseTimeToLive(client, picker, 7n, false, forwarder);
    assert.deepEqual(seen.splice(0), Array(3).fill(forwarder === valid ? valid : undefined));
  }
});
