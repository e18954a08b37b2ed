import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import { get as httpGet } from 'node:http';
import { join } from 'node:path';
import { test } from 'node:test';
import { freePort, needsUnix, testDirectory } from '@quorate/base/testing';
import { createServer, GrpcRouter, type HttpHandler, type ListenAddress } from '@quorate/wire';
import { respond } from '../../api/ops/ops-http.ts';
import type { ListenUrl } from '../../config/index.ts';
import { configOf, testProcess } from '../testing/fixtures.ts';
import type { MemberTls } from '../tls/tls.ts';
import { listenAll } from './listeners.ts';
import { Ports } from './ports.ts';

test(
  'the socket that a killed process has left is taken over, one of a process that runs is not',
  needsUnix('Unix sockets'),
  async (t) => {
    const directory = testDirectory(t);
    const path = join(directory, 'socket');
    const program = `require('net').createServer().listen(${JSON.stringify(path)}, () => console.log('listening'))`;
    const other = spawn(process.execPath, ['-e', program]);
    t.after(() => other.kill('SIGKILL'));
    await once(other.stdout, 'data');

    const server = createServer({});
    t.after(() => server.destroy());
    const urls: ListenUrl[] = [{ url: `unix://${path}`, scheme: 'unix', host: '', port: 0, path }];
    await assert.rejects(listenAll(server, urls, undefined), { message: /address already in use/ });
    other.kill('SIGKILL');
    await once(other, 'exit');
    await listenAll(server, urls, undefined);

    const file = join(directory, 'file');
    writeFileSync(file, '');
    await assert.rejects(listenAll(server, [{ ...(urls[0] as ListenUrl), path: file }], undefined));
    assert.ok(existsSync(file));
  },
);

test('each URL gets its address, http shares the port of https, and a failure names the address', async () => {
  const listen = async (urls: string, tls?: string, failure?: object): Promise<string[]> => {
    const addresses: string[] = [];
    const server = {
      async listen(address: ListenAddress) {
        if (failure !== undefined) throw failure;
        addresses.push(
          Object.entries(address)
            .flatMap(([name, value]) => (value === true ? name : value || []))
            .join(' '),
        );
        return address;
      },
    };
    await listenAll(
      server as never,
      configOf('--peer-auto-tls', `--listen-peer-urls=${urls}`).listenPeerUrls,
      tls as never,
    );
    return addresses.sort();
  };
  assert.deepEqual(
    await listen('http://localhost:1,https://localhost:1,https://localhost:2,http://0.0.0.0:2', 'tls'),
    ['0.0.0.0 2 all', '127.0.0.1 1 tls plainToo all', '127.0.0.1 2 tls all', ':: 2 all ipv6Only'],
  );
  assert.deepEqual(await listen('unix://a:1,unixs://b:1', 'tls'), ['a:1 all', 'b:1 tls all']);
  await assert.rejects(listen('https://localhost:1'), /KeyFile and CertFile/);
  await assert.rejects(
    listen('http://localhost:1', undefined, { code: 'EADDRINUSE' }),
    /listen tcp localhost:1: bind: address already/,
  );
  await assert.rejects(listen('unix://a:1', undefined, { message: 'denied' }), /listen unix a:1: denied/);
});

test('the peer port tells the state, the other ports open in their turn, and a drain leaves the peers theirs', async (t) => {
  const own = testProcess(t);
  const names = ['peer', 'metrics', 'client', 'client-http'];
  const urls = await Promise.all(names.map(async () => `http://127.0.0.1:${await freePort()}`));
  const config = configOf(
    ...names.map((name, at) => `--listen-${name}-urls=${urls[at]}`),
    `--advertise-client-urls=${urls[2]}`,
  );
  const ports = new Ports({ ...own, config, tls: {} as MemberTls });
  t.after(() => ports.close());
  const responding =
    (status: number): HttpHandler =>
    (_request, response) =>
      respond(response, status, 'text/plain', '');
  const statusOf = (url: string) =>
    new Promise((resolve) =>
      httpGet(url, { agent: false }, (response) => resolve(response.resume().statusCode)).on('error', () =>
        resolve('closed'),
      ),
    );
  const statuses = async () =>
    String(await Promise.all([`${urls[0]}/readyz`, urls[0]!, urls[1]!, urls[3]!].map(statusOf)));
  await ports.open(responding(201), responding(202));
  assert.equal(await statuses(), '503,201,202,closed');
  for (const name of ['waiting', 'serving'] as const) own.state.enter(name, '');
  const listeners = await ports.openToClients(responding(203), new GrpcRouter(), () => []);
  assert.deepEqual(
    [await statuses(), listeners.map(({ serves }) => serves)],
    ['200,201,202,203', ['grpc', 'http']],
  );
  await ports.drainClients(1000);
  assert.equal(await statuses(), '200,201,closed,closed');
  ports.close();
  assert.equal(await statusOf(urls[0]!), 'closed');
});
