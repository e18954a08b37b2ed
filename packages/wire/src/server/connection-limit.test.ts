// In a file of its own: connections of other tests would count.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { isUnprocessed } from '../client/unprocessed.ts';
import { connectGrpc } from '../client.ts';
import { GrpcRouter } from '../grpc/router.ts';
import { createServer } from '../server.ts';

test('a server accepts nothing while all servers of the process have as many connections as they may', async (t) => {
  const servers = [createServer({}), createServer({ limits: { maxConnectionsOfAll: 2 } })] as const;
  const ports: number[] = [];
  for (const server of servers) {
    t.after(() => server.destroy());
    ports.push((await server.listen({ host: '127.0.0.1', port: 0 })).port);
  }
  const open = async (port: number | undefined): Promise<Socket> => {
    const socket = connect(port as number, '127.0.0.1');
    t.after(() => socket.destroy());
    await once(socket, 'connect');
    return socket;
  };
  const first = await open(ports[0]);
  await open(ports[1]);
  await once(await open(ports[1]), 'close');
  assert.equal(servers[1].stats().connections, 1);
  first.destroy();
  while (servers[0].stats().connections > 0) await sleep(1);
  await open(ports[1]);
  while (servers[1].stats().connections < 2) await sleep(1);
});

test('beyond the limit a server serves probes, refuses other requests, and counts that', async (t) => {
  const server = createServer({
    http: (_request, response) => response.end('served'),
    limits: { maxConnections: 1 },
    probes: { connections: 2, isProbe: (path) => path === '/health' },
  });
  t.after(() => server.destroy());
  const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
  const open = async (): Promise<Socket> => {
    const accepted = server.stats().connectionsAccepted;
    const socket = connect(port, '127.0.0.1');
    t.after(() => socket.destroy());
    while (server.stats().connectionsAccepted === accepted) await sleep(1);
    return socket;
  };
  const get = async (socket: Socket, path: string): Promise<string> => {
    socket.write(`GET ${path} HTTP/1.1\r\nHost: localhost\r\n\r\n`);
    return String((await once(socket, 'data'))[0]).slice(9, 12);
  };
  const regular = await open();
  const evicted = once(await open(), 'close');
  await open();
  const probe = await open();
  await evicted;
  assert.equal(await get(probe, '/health?serializable=true'), '200');
  const client = await open();
  const closed = once(client, 'close');
  assert.equal(await get(client, '/keys'), '503');
  await closed;
  assert.equal(await get(regular, '/keys'), '200');
  assert.equal(server.stats().connectionsRefused, 3);
});

test('a client learns that its calls beyond the limit were not processed', async (t) => {
  const server = createServer({
    grpc: new GrpcRouter().unary('/s/Put', () => assert.fail('the call was processed')),
    limits: { maxConnections: 0 },
    probes: { connections: 1, isProbe: () => false },
  });
  t.after(() => server.destroy());
  const channel = connectGrpc(await server.listen({ host: '127.0.0.1', port: 0 }), {});
  t.after(() => channel.close({ force: true }));
  const put = (): Promise<unknown> => channel.unary('/s/Put', new Uint8Array()).catch(isUnprocessed);
  assert.deepEqual(await Promise.all([put(), put()]), [true, true]);
});
