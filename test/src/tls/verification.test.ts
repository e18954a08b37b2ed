// Certificate verification in this process: the table of setups, and what changes while a listener is open.
import assert from 'node:assert/strict';
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { connect as connectHttp2 } from 'node:http2';
import { Agent } from 'node:https';
import { networkInterfaces } from 'node:os';
import { join } from 'node:path';
import { after, type TestContext, test } from 'node:test';
import { connect, createSecureContext } from 'node:tls';
import { needsUnix } from '@quorate/base/testing';
import {
  type ClientTlsOptions,
  clientTls,
  connectTls,
  type ServerTlsSettings,
  serverTls,
} from '@quorate/tls';
import { connectGrpc, createServer, peerCommonName } from '@quorate/wire';
import { DAY_MS, type Identity, issue, revocationList } from '../../../packages/tls/dist/testing/pki.js';
import { temporaryDirectory } from '../harness/process.ts';
import { isServed, serverProbe } from './probes.ts';
import { disagreements, setupGroups } from './setups.ts';

const directory = temporaryDirectory();
const groups = await setupGroups(directory.path);
const root = await issue({ subject: 'CN=root', isCa: true, serial: '01' });
const leaf = await issue({ issuer: root });
after(directory.dispose);

let fileCount = 0;
function file(contents: string | Buffer): string {
  const path = join(directory.path, `file-${fileCount++}`);
  writeFileSync(path, contents);
  return path;
}

const filesOf = (ca = root) => ({
  certFile: file(leaf.cert),
  keyFile: file(leaf.key),
  caFile: file(ca.cert),
});

async function listen(t: TestContext, settings?: ServerTlsSettings) {
  const names: (string | undefined)[] = [];
  const rejections: string[] = [];
  const server = createServer({
    http: (request, response) => {
      names.push(peerCommonName(request));
      response.end('ok');
    },
    onConnectionError: (error, address) => rejections.push(`${address} ${error.message}`),
  });
  t.after(() => server.destroy());
  const address = { host: '127.0.0.1', port: 0, tls: settings !== undefined && serverTls(settings) };
  return {
    port: (await server.listen(address)).port,
    otherPort: (await server.listen(address)).port,
    names,
    rejections,
  };
}

/** Whether data that is written before the handshake reaches a server with this certificate. */
async function trusts(
  t: TestContext,
  tls: ClientTlsOptions,
  identity: Identity,
  host = '127.0.0.1',
): Promise<boolean> {
  const { port, wasTrusted } = await serverProbe(t, identity, { host });
  const socket = connectTls({ host, port, ...tls });
  socket.on('error', () => {}).write('secret');
  const isSecure = await once(socket, 'secureConnect').then(
    () => true,
    () => false,
  );
  assert.equal(await wasTrusted, isSecure);
  socket.destroy();
  return isSecure;
}

for (const { name, settings, setups } of groups) {
  for (const version of ['TLS1.2', 'TLS1.3']) {
    test(`${name}, ${version}: listeners and clients agree with the table`, async (t) => {
      const { port } = await listen(t, { ...settings, maxVersion: version });
      assert.deepEqual(await disagreements(setups, 'client', (setup) => isServed(port, setup)), []);
      const tls = clientTls({ ...settings, maxVersion: version });
      assert.deepEqual(await disagreements(setups, 'server', (setup) => trusts(t, tls, setup)), []);
    });
  }
}

test('plain ca options are verified by the same rules', async (t) => {
  const sameSubject = await issue({ issuer: root, subject: 'CN=root' });
  assert.equal(await trusts(t, { ca: root.cert }, sameSubject), true);
  assert.equal(await trusts(t, { ca: root.cert, servername: 'other.test' }, sameSubject), false);
  assert.equal(await trusts(t, {}, leaf), false);
  assert.equal(await trusts(t, clientTls({ insecureSkipVerify: true }), leaf), true);
});

test('revocation applies to the next connection, also of a client that tries to resume its session', async (t) => {
  const middle = await issue({ issuer: root, subject: 'CN=middle', isCa: true });
  const client = await issue({ issuer: middle });
  for (const maxVersion of ['TLSv1.2', 'TLSv1.3'] as const) {
    const crlFile = file(await revocationList(root, []));
    const { port } = await listen(t, { ...filesOf(), crlFile });
    const resuming = { key: client.key, cert: client.cert + middle.cert, maxVersion, agent: new Agent() };
    assert.equal(await isServed(port, resuming), true);
    const pem = async (revoked: Identity): Promise<string> =>
      `-----BEGIN X509 CRL-----\n${(await revocationList(root, [revoked])).toString('base64')}\n-----END X509 CRL-----\n`;
    writeFileSync(crlFile, (await pem(await issue({ issuer: root, serial: '01' }))) + (await pem(middle)));
    assert.equal(await isServed(port, resuming), false);
    assert.equal(
      await isServed(port, { ...leaf, ca: root.cert }),
      true,
      "the root's own serial number does not count",
    );
    writeFileSync(crlFile, 'damaged');
    assert.equal(await isServed(port, leaf), false, 'an unreadable list admits nobody');
  }
});

test('an intermediate anchor stops being trusted when it expires', async (t) => {
  const anchor = await issue({
    issuer: root,
    subject: 'CN=anchor',
    isCa: true,
    notAfterMs: Date.now() + DAY_MS,
  });
  const client = await issue({ issuer: anchor });
  const { port } = await listen(t, filesOf(anchor));
  assert.equal(await isServed(port, client), true);
  const later = Date.now() + 2 * DAY_MS;
  t.mock.method(Date, 'now', () => later);
  assert.equal(await isServed(port, client), false);
});

test('renewed files apply to every listener, and broken ones change nothing', async (t) => {
  const files = filesOf();
  const { port, otherPort } = await listen(t, files);
  const newRoot = await issue({ subject: 'CN=new root', isCa: true });
  const renewed = await issue({ issuer: newRoot });
  const works = (client: Identity, ca: Identity): Promise<boolean[]> =>
    Promise.all(
      [port, otherPort].map((to) => isServed(to, { ...client, ca: ca.cert, rejectUnauthorized: true })),
    );
  writeFileSync(files.certFile, renewed.cert);
  assert.deepEqual(await works(leaf, root), [true, true], 'the key does not match yet');
  rmSync(files.keyFile);
  assert.deepEqual(await works(leaf, root), [true, true], 'the key is missing');
  writeFileSync(files.keyFile, renewed.key);
  assert.deepEqual(await works(leaf, newRoot), [true, true]);
  writeFileSync(files.caFile, newRoot.cert);
  assert.deepEqual(await works(renewed, newRoot), [true, true]);
  assert.deepEqual(await works(leaf, newRoot), [false, false]);
});

async function expectRenewal(port: number, files: ReturnType<typeof filesOf>): Promise<void> {
  const newRoot = await issue({ subject: 'CN=new root', isCa: true });
  const renewed = await issue({ issuer: newRoot });
  writeFileSync(files.certFile, renewed.cert);
  writeFileSync(files.keyFile, renewed.key);
  assert.equal(await isServed(port, { ...leaf, ca: newRoot.cert, rejectUnauthorized: true }), true);
  assert.equal(await isServed(port, { ...renewed, ca: newRoot.cert, rejectUnauthorized: true }), false);
}

test('a certificate is renewed although the CA file has become unusable', async (t) => {
  const files = filesOf();
  const { port } = await listen(t, files);
  rmSync(files.caFile);
  await expectRenewal(port, files);
});

test('a certificate is renewed although the CA file is a pipe', needsUnix('named pipes'), async (t) => {
  const files = filesOf();
  const pipe = `${files.caFile}.pipe`;
  execFileSync('mkfifo', [pipe]);
  spawn('cp', [files.caFile, pipe]);
  await expectRenewal((await listen(t, { ...files, caFile: pipe })).port, files);
});

test('no listener accepts a renegotiation', async (t) => {
  for (const caFile of [undefined, file(root.cert)]) {
    const { port } = await listen(t, { ...filesOf(), caFile });
    const socket = connect({ host: '127.0.0.1', port, ...leaf, ca: root.cert, maxVersion: 'TLSv1.2' });
    t.after(() => socket.destroy());
    await once(socket, 'secureConnect');
    const outcome = await new Promise((resolve) =>
      socket.on('error', resolve).resume().renegotiate({}, resolve),
    );
    assert.match(String(outcome), /no renegotiation/);
  }
});

test('requests carry the last common name, and idle pings do not end the connection', async (t) => {
  const { port, names } = await listen(t, { ...filesOf(), crlFile: file(await revocationList(root, [])) });
  const client = await issue({ issuer: root, subject: 'CN=root,CN=a\\+b', usages: ['any'] });
  await isServed(port, client);
  const session = connectHttp2(`https://127.0.0.1:${port}`, { ...client, ca: root.cert });
  t.after(() => session.destroy());
  await once(session, 'connect');
  for (let count = 0; count < 10; count++)
    assert.ifError(await new Promise((resolve) => session.ping(resolve)));
  await once(session.request().resume(), 'end');
  assert.deepEqual(names, ['a+b', 'a+b']);

  const unverified = await listen(t, { ...filesOf(), caFile: '' });
  await isServed(unverified.port, client);
  assert.deepEqual(unverified.names, [undefined]);
});

test('both sides learn why a connection failed', async (t) => {
  const secure = await listen(t, filesOf());
  const plain = await listen(t);
  const stranger = await issue({ subject: 'CN=stranger' });
  const dial = (port: number, tls?: ClientTlsOptions): Promise<void> =>
    connectGrpc({ host: '127.0.0.1', port }, { tls }).ready();
  await assert.rejects(dial(secure.port), /use https:\/\//);
  await assert.rejects(dial(plain.port, {}), /http:\/\//);
  await assert.rejects(
    dial(secure.port, { ca: root.cert }),
    /certificate required|rejected the client certificate/,
  );
  await assert.rejects(dial(secure.port, { ca: root.cert, ...stranger }), /rejected the client certificate/);
  assert.match(
    secure.rejections.join('\n'),
    /^127.0.0.1 .*not look like a TLS handshake.*\n127.0.0.1 .*didn't provide a certificate\n127.0.0.1 .*unknown authority "CN=stranger"$/,
  );
  await assert.rejects(dial(secure.port, { ca: stranger.cert }), /signed by unknown authority "CN=root"/);
});

test('a server is not matched by its common name', async (t) => {
  const trusted = [
    clientTls(filesOf()),
    { ca: root.cert },
    { secureContext: createSecureContext({ ca: root.cert }) },
  ];
  for (const trust of trusted) {
    const tls = { ...trust, servername: 'localhost' };
    assert.equal(await trusts(t, tls, leaf), true);
    for (const hosts of [[], ['127.0.0.1'], ['a.test']])
      assert.equal(
        await trusts(t, tls, await issue({ issuer: root, subject: 'CN=localhost', hosts })),
        false,
      );
  }
});

test("a chain that only OpenSSL accepts is refused, also under Node.js's own trust settings", async (t) => {
  const excludesDb = { '2.5.29.30': `3010a10e300c820a${Buffer.from('db.ab.test').toString('hex')}` };
  const team = await issue({ issuer: root, subject: 'CN=team', isCa: true, critical: excludesDb });
  const named = async (host: string): Promise<Identity> => {
    const { cert, key } = await issue({ issuer: team, hosts: ['127.0.0.1', host] });
    return { cert: cert + team.cert, key };
  };
  for (const tls of [{ ca: root.cert }, { secureContext: createSecureContext({ ca: root.cert }) }]) {
    assert.equal(await trusts(t, tls, await named('web.ab.test')), true);
    assert.equal(await trusts(t, tls, await named('*.ab.test')), false);
  }
});

const hasIpv6 = Object.values(networkInterfaces())
  .flat()
  .some((entry) => entry?.address === '::1');

test('an IPv6 address is matched with the alternative names', {
  skip: !hasIpv6 && 'no IPv6 loopback',
}, async (t) => {
  assert.equal(await trusts(t, { ca: root.cert }, leaf, '::1'), true);
  assert.equal(
    await trusts(t, { ca: root.cert }, await issue({ issuer: root, hosts: ['::2'] }), '::1'),
    false,
  );
});

test('a server name that is an IP address is verified, but not sent', async (t) => {
  const named = await issue({ issuer: root, hosts: ['127.0.0.9'] });
  for (const trust of [{ ca: root.cert }, { secureContext: createSecureContext({ ca: root.cert }) }]) {
    assert.equal(await trusts(t, { ...trust, servername: '127.0.0.9' }, named), true);
    assert.equal(await trusts(t, { ...trust, servername: '127.0.0.9' }, leaf), false);
  }
  const { port } = await serverProbe(t, named, { host: '127.0.0.1' });
  const socket = connectTls({ host: '127.0.0.1', port, ca: root.cert, servername: '127.0.0.9' });
  t.after(() => socket.destroy());
  await once(socket, 'secureConnect');
  assert.equal(Reflect.get(socket, 'servername'), false);
});
