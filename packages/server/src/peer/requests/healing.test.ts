import assert from 'node:assert/strict';
import { test } from 'node:test';
import { StoreDamageError } from '@quorate/storage';
import type { HttpRequest, HttpResponse } from '@quorate/wire';
import { agreementOf, fitnessOf } from '../../contracts/testing/stand-ins.ts';
import type { PeerHttpClient } from '../http/client.ts';
import type { PeerPortParts } from '../port-parts.ts';
import { askStanding, serveHealing } from './healing.ts';

async function requestStanding(parts: object): Promise<{ status: number; body: string }> {
  const member = {
    leaderId: () => 0n,
    membership: { members: () => [], clusterVersion: () => undefined },
    agreement: agreementOf(),
    fitness: fitnessOf(),
    witnessStatus: () => undefined,
    ...parts,
  };
  const response = { statusCode: 0, setHeader() {} };
  const body = await new Promise<string>((end) =>
    serveHealing(
      { healing: { member, foundedWith: [] } } as unknown as PeerPortParts,
      { method: 'GET' } as HttpRequest,
      Object.assign(response, { end }) as unknown as HttpResponse,
    ),
  );
  return { status: response.statusCode, body };
}

test('a request that finds the store damaged gets an error, and does not end the process', async () => {
  const range = () => {
    throw new StoreDamageError('store', 'a page is unreadable');
  };
  const { status, body } = await requestStanding({ backend: { range } });
  assert.deepEqual([status, body], [503, 'the store is damaged\n']);
});

test('a peer learns why a member is sick, because `recover` counts no member that has lost its files', async () => {
  const causes = ['no-leader', 'files-lost'];
  const { status, body } = await requestStanding({
    clusterId: 9n,
    memberId: 1n,
    backend: { range: () => [] },
    isPristine: () => false,
    fitness: { sickness: {}, causes },
  });
  const client = { fetch: async () => ({ status, body: Buffer.from(body) }) } as unknown as PeerHttpClient;
  const standing = await askStanding(client, ['http://127.0.0.1:2380']);
  assert.deepEqual(standing.kind === 'member' ? standing.sickCauses : standing, causes);
});
