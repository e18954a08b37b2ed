import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StoreDamageError } from '@quorate/storage';
import type { HttpRequest, HttpResponse } from '@quorate/wire';
import { agreementOf, fitnessOf } from '../../contracts/testing/stand-ins.ts';
import type { PeerPortParts } from '../port-parts.ts';
import { serveHealing } from './healing.ts';

test('a request that finds the store damaged gets an error, and does not end the process', async () => {
  const range = () => {
    throw new StoreDamageError('store', 'a page is unreadable');
  };
  const member = {
    leaderId: () => 0n,
    membership: { members: () => [] },
    backend: { range },
    agreement: agreementOf(),
    fitness: fitnessOf(),
  };
  const response = { statusCode: 0, setHeader() {} };
  const body = await new Promise((end) =>
    serveHealing(
      { healing: { member } } as unknown as PeerPortParts,
      { method: 'GET' } as HttpRequest,
      Object.assign(response, { end }) as unknown as HttpResponse,
    ),
  );
  assert.deepEqual([response.statusCode, body], [503, 'the store is damaged\n']);
});
