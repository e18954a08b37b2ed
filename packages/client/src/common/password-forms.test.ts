import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { errors } from '@quorate/base';
import { AuthenticateRequest } from '@quorate/proto';
import { GrpcError } from '@quorate/wire';
import { logIn } from '../connection/channel.ts';
import { V2Client } from '../index.ts';
import { PasswordForms } from './password-forms.ts';

const [SAVED, TYPED] = ['secret\n', 'secret'];
let isAccepted: (password: string) => boolean;

async function expectAttempts(request: () => Promise<unknown>): Promise<void> {
  for (const [stored, ...expected] of [
    [SAVED, TYPED, SAVED],
    [SAVED, SAVED],
    ['other', SAVED, TYPED],
    [SAVED, SAVED],
    [TYPED, SAVED, TYPED],
    [TYPED, TYPED],
  ]) {
    const tried: string[] = [];
    isAccepted = (password) => tried.push(password) > 0 && password === stored;
    await (stored === 'other' ? assert.rejects(request()) : request());
    assert.deepEqual(tried, expected);
  }
}

test('a v3 login starts with the form of the password that worked last', () => {
  const forms = new PasswordForms();
  const send = async (_path: string, request: Uint8Array): Promise<Uint8Array> => {
    if (isAccepted(AuthenticateRequest.decode(request).password)) return new Uint8Array();
    throw new GrpcError(errors.authFailed.code, errors.authFailed.message);
  };
  return expectAttempts(() => logIn(send, 'ann', SAVED, forms));
});

test('a v2 request starts with the form of the password that worked last', async (t) => {
  const server = createServer(({ headers }, response) => {
    const password = atob(headers.authorization!.slice('Basic '.length)).slice('ann:'.length);
    response.writeHead(isAccepted(password) ? 200 : 401).end('{"action":"get","node":{"key":"/a"}}');
  });
  t.after(() => server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoints = [`http://127.0.0.1:${(server.address() as AddressInfo).port}`];
  const client = new V2Client({ endpoints, username: 'ann', password: SAVED });
  await expectAttempts(() => client.keys.get('/a'));
});
