// One interface to every client library. A driver program reads lines "ID CLIENT COMMAND KEY VALUE", runs them concurrently, and
// prints "ID ok" or "ID error TEXT" when each ends:
//   open ENDPOINTS PASSWORD   creates the client, which logs in as root unless the password is "-"
//   put KEY VALUE, get KEY -  send one request
//   watch KEY -               prints "ID event VALUE" until the library gives the watch up
//   lease KEY SECONDS         keeps the key under a lease until the library gives that up
//   lock NAME SECONDS         waits for the lock
//   close - -
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { openSync } from 'node:fs';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { utf8Text } from '@quorate/base';
import { EtcdClient } from '@quorate/client';
import { request } from '../control-plane.ts';

export interface Order {
  readonly client: string;
  readonly command: 'open' | 'put' | 'get' | 'watch' | 'lease' | 'lock' | 'close';
  readonly key: string;
  readonly value: string;
  readonly onEvent?: ((value: string) => void) | undefined;
}

export type Driver = (order: Order) => Promise<unknown>;

export function programDriver(name: string, [file = '', ...args]: readonly string[]): Driver {
  const child = spawn(file, args, { stdio: ['pipe', 'pipe', openSync(`${name}.log`, 'a')] });
  child.once('exit', () => assert.fail(`the driver ${name} exited`));
  const pending: ((outcome: string, text: string) => void)[] = [];
  createInterface(child.stdout as Readable).on('line', (line) => {
    const [id, outcome = '', ...words] = line.split(' ');
    pending[Number(id)]?.(outcome, words.join(' '));
  });
  return ({ client, command, key, value, onEvent }) =>
    new Promise((resolve, reject) => {
      child.stdin?.write(`${pending.length} ${client} ${command} ${key} ${value}\n`);
      pending.push((outcome, text) => {
        if (outcome === 'event') onEvent?.(text);
        else if (outcome === 'ok') resolve(undefined);
        else reject(new Error(text));
      });
    });
}

export function quorateDriver(): Driver {
  const clients = new Map<string, EtcdClient>();
  return async ({ client: name, command, key, value, onEvent }) => {
    const client = clients.get(name) as EtcdClient;
    switch (command) {
      case 'open': {
        const login = value === '-' ? {} : { username: 'root', password: value };
        return clients.set(name, new EtcdClient({ endpoints: key.split(','), ...login }));
      }
      case 'put':
        return client.put(key, value);
      case 'get':
        return client.get(key);
      case 'watch':
        return new Promise((_, reject) =>
          client.watch(
            { key },
            {
              onResponse({ events, canceled, cancelReason, compactRevision }) {
                for (const { kv } of events) if (kv !== undefined) onEvent?.(utf8Text(kv.value));
                if (canceled)
                  reject(new Error(compactRevision > 0 ? 'compacted' : `canceled: ${cancelReason}`));
              },
            },
          ),
        );
      case 'lease': {
        const { ID } = await client.lease.grant(Number(value));
        await client.kv.put(key, '', { lease: ID });
        return new Promise<void>((onLost) => client.lease.keepAlive(ID, { onLost }));
      }
      case 'lock':
        return client.lock(key);
      case 'close':
        return client.close();
    }
  };
}

/** It sends only requests. The API server is already running. */
export const apiServerDriver: Driver = async ({ command }) => {
  const namespace = '/api/v1/namespaces/default';
  if (command === 'get') await request('GET', namespace);
  if (command === 'put')
    await request('POST', `${namespace}/configmaps`, { metadata: { generateName: 'map-' } });
};
