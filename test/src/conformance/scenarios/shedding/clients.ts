// The clients that follow a sick member's refusal, behind one interface: etcd's Go client in two versions, and Quorate's.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { utf8Text } from '@quorate/base';
import { EtcdClient } from '@quorate/client';
import { projectRoot } from '../../../harness/process.ts';
import { run } from '../scenario.ts';

export const ROOT = { username: 'root', password: 'secret' };
/** Debian's Go and its source package of etcd 3.4. */
export const OLD_GO = '/usr/lib/go-1.19/bin/go';
export const OLD_GOPATH = '/usr/share/gocode';

const GO_SOURCE = join(projectRoot, 'test/peers/go/client');
const BUILD_TIMEOUT_MS = 600_000;
const DEADLINE_MS = 30_000;
const LEASE_SECONDS = 3600;

export interface Client {
  readonly name: string;
  /** The values that its one watch of all keys has seen. */
  readonly events: readonly string[];
  put(key: string, value: string): Promise<unknown>;
  get(key: string): Promise<string | undefined>;
  /** Renews a lease on a new stream, for which the Go client logs in again. */
  renew(): Promise<unknown>;
}

/** @returns the programs' paths */
export async function buildGoClients(): Promise<string[]> {
  const [newest, oldest] = [resolve('go-client-3.7'), resolve('go-client-3.4')];
  const source = readFileSync(join(GO_SOURCE, 'main.go'), 'utf8');
  mkdirSync('old');
  writeFileSync('old/main.go', source.replace('etcd/client/v3', 'etcd/clientv3'));
  const timeoutMs = BUILD_TIMEOUT_MS;
  await Promise.all([
    run('go', ['build', '-C', GO_SOURCE, '-buildvcs=false', '-o', newest, '.'], { timeoutMs }),
    run(OLD_GO, ['build', '-o', oldest, 'old/main.go'], {
      timeoutMs,
      env: { GO111MODULE: 'off', GOPATH: OLD_GOPATH, GOFLAGS: '' },
    }),
  ]);
  return [newest, oldest];
}

export function goClient(program: string, endpoints: readonly string[]): Client {
  const child = spawn(program, [ROOT.username, ROOT.password, ...endpoints], {
    stdio: ['pipe', 'pipe', openSync(`${program}.log`, 'a')],
  });
  child.once('exit', () => assert.fail(`${program} exited`));
  const events: string[] = [];
  const pending: ((outcome: string, text: string) => void)[] = [];
  createInterface(child.stdout as Readable).on('line', (line) => {
    const [id, outcome = '', ...words] = line.split(' ');
    if (outcome === 'event') events.push(words.join(' '));
    else pending[Number(id)]?.(outcome, words.join(' '));
  });
  const name = program.slice(program.lastIndexOf('/') + 1);
  const ask = (request: string): Promise<string> =>
    new Promise((succeed, fail) => {
      child.stdin?.write(`${pending.length} ${request}\n`);
      pending.push((outcome, text) =>
        outcome === 'ok' ? succeed(text) : fail(new Error(`${name}: ${request}: ${text}`)),
      );
    });
  return {
    name,
    events,
    put: (key, value) => ask(`put ${key} ${value}`),
    get: async (key) => (await ask(`get ${key}`)) || undefined,
    renew: () => ask('renew'),
  };
}

export async function quorateClient(endpoints: readonly string[]): Promise<Client> {
  const client = new EtcdClient({ endpoints, ...ROOT, timeoutMs: DEADLINE_MS });
  const { ID } = await client.lease.grant(LEASE_SECONDS);
  const events: string[] = [];
  client.watch(
    { key: '\0', rangeEnd: '\0', startRevision: 1 },
    {
      onResponse: (response) =>
        void events.push(...response.events.map(({ kv }) => utf8Text(kv?.value ?? new Uint8Array()))),
    },
  );
  return {
    name: 'quorate-client',
    events,
    put: (key, value) => client.put(key, value),
    get: (key) => client.get(key),
    renew: () => client.lease.keepAliveOnce(ID),
  };
}
