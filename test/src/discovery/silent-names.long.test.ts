// Host names for which DNS never responds. The test runs itself again in private namespaces, with its own name server.
import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { createSocket } from 'node:dgram';
import { lookup } from 'node:dns/promises';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { exitProcess } from '@quorate/host';
import { addressesOf, connectGrpc, createServer, GrpcRouter, resolveHost } from '@quorate/wire';
import { isolated, noIsolation } from '../harness/isolation.ts';
import { temporaryDirectory } from '../harness/process.ts';

const INSIDE = '--inside';
const HEADER_BYTES = 12;

/** Ignores names that begin with `silent`. */
async function startNameServer(addresses: ReadonlyMap<string, string>): Promise<void> {
  const server = createSocket('udp4').on('message', (query, client) => {
    const labels: string[] = [];
    let at = HEADER_BYTES;
    for (; query[at] !== 0; at += query.readUint8(at) + 1)
      labels.push(query.toString('latin1', at + 1, at + 1 + query.readUint8(at)).toLowerCase());
    if (labels[0]?.startsWith('silent')) return;
    const address = addresses.get(labels.join('.'));
    const head = query.subarray(0, at + 5).fill(0, 6, HEADER_BYTES);
    head.writeUint16BE(address === undefined ? 0x8183 : 0x8180, 2);
    const parts = [head];
    if (address !== undefined && query.readUint16BE(at + 1) === 1) {
      head.writeUint16BE(1, 6);
      parts.push(Buffer.from('c00c00010001000000000004', 'hex'), Buffer.from(address.split('.').map(Number)));
    }
    server.send(parts, client.port, client.address);
  });
  await once(server.bind(53, '127.0.0.1'), 'listening');
}

async function resolveBesideSilentNames(directory: string): Promise<void> {
  const files = {
    // The system resolver would wait for longer than the test may take.
    'resolv.conf': 'nameserver 127.0.0.1\nsearch a.test b.test\noptions timeout:30 attempts:5\n',
    hosts: '127.0.0.7 Listed.b.test silent-but-listed\n',
    'nsswitch.conf': 'hosts: files dns\n',
  };
  for (const [name, text] of Object.entries(files)) {
    writeFileSync(join(directory, name), text);
    execFileSync('mount', ['--bind', join(directory, name), `/etc/${name}`]);
  }
  const addresses = new Map(Object.entries({ 'member.b.test': '127.0.0.1', 'listed.b.test': '127.0.0.8' }));
  await startNameServer(addresses);
  const resolveAll = async (): Promise<string> =>
    String(await Promise.all(['member', 'listed.b.test', 'silent-but-listed'].map(addressesOf)));
  const usual = '127.0.0.1,127.0.0.7,127.0.0.7';
  assert.equal(await resolveAll(), usual);

  for (let count = 0; count < 8; count++) void addressesOf(`silent${count}.test`);
  assert.equal(await resolveAll(), usual);
  await assert.rejects(resolveHost('missing.test'), { code: 'ENOTFOUND' });
  assert.equal((await lookup('member')).address, '127.0.0.1', 'the application still has a thread');

  // The application blocks that thread too.
  void lookup('silent.test');
  assert.equal(await resolveAll(), usual);
  const { port } = await createServer({ grpc: new GrpcRouter() }).listen({ host: '127.0.0.1', port: 0 });
  await connectGrpc({ host: 'member', port }).ready();
  addresses.set('member.a.test', '127.0.0.2');
  writeFileSync(join(directory, 'nsswitch.conf'), 'hosts: mdns4_minimal [NOTFOUND=return] dns files\n');
  assert.equal(
    String(await Promise.all(['member', 'listed.b.test'].map(addressesOf))),
    '127.0.0.2,127.0.0.8',
  );
  console.log('resolved');
  exitProcess(0);
}

if (process.argv[2] === INSIDE) await resolveBesideSilentNames(process.argv[3] as string);

test('names without a response delay no other lookup, connection or exit', {
  skip: noIsolation,
}, async (t) => {
  const directory = temporaryDirectory();
  t.after(() => directory.dispose());
  const [file, args] = isolated(process.execPath, [fileURLToPath(import.meta.url), INSIDE, directory.path]);
  const { stdout } = await promisify(execFile)(file, args, { timeout: 60_000, killSignal: 'SIGKILL' });
  assert.equal(stdout, 'resolved\n');
});
