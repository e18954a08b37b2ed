import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { EtcdError, errors } from '@quorate/base';
import type { LeaseApi } from '../../contracts/member-api.ts';
import { MemoryFullError } from '../../contracts/memory.ts';
import { answerTooLarge } from '../../state/apply/range.ts';
import { PeerHttpClient } from '../http/client.ts';
import { UrlPicker } from '../http/url-picker.ts';
import type { PeerPortParts } from '../port-parts.ts';
import { leaseTimeToLive } from './leader-requests.ts';
import { serveLease } from './lease-handlers.ts';

test("a leader's refusal to list a lease's keys is final, and its other failures are left to a retry", async (t) => {
  let failure: EtcdError;
  const timeToLive: LeaseApi['timeToLive'] = (_id, _withKeys, sink) => sink.failed(failure);
  const parts = { member: { isLeader: () => true, lease: { timeToLive } } } as PeerPortParts;
  const server = createServer((request, response) => serveLease(parts, request, response, request.url!));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = new PeerHttpClient();
  t.after(() => {
    client.close();
    server.close();
  });
  const picker = new UrlPicker([`http://127.0.0.1:${(server.address() as AddressInfo).port}`]);
  const list = (): Promise<unknown> => leaseTimeToLive(client, picker, 7n, true);
  for (failure of [new MemoryFullError('keys'), answerTooLarge])
    await assert.rejects(list, { code: failure.code, message: failure.message });
  for (failure of [errors.timeout, errors.stopped])
    await assert.rejects(list, (error) => !(error instanceof EtcdError));
});
