import * as client from 'quorate/client';
import * as server from 'quorate/server';
import * as testing from 'quorate/testing';
import { underDom } from './dom.cjs';

test('the package works in a DOM environment', async () => {
  expect(typeof document).toBe('object');
  await underDom(client, server, testing);
}, 120_000);
