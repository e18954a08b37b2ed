// The proxies in front of a member with mutual TLS and authentication.
import assert from 'node:assert/strict';
import { copyFileSync, readFileSync } from 'node:fs';
import { after, test } from 'node:test';
import { GrpcCode } from '@quorate/base';
import { prefixRange, V2Client } from '@quorate/client';
import { AuthenticateRequest, AuthenticateResponse, services } from '@quorate/proto';
import { CertificateAuthority } from '../harness/certificates.ts';
import { TestCluster } from '../harness/cluster.ts';
import { READY_MESSAGE, temporaryDirectory } from '../harness/process.ts';
import {
  channelTo,
  clientOf,
  RawWatch,
  startGateway,
  startGrpcProxy,
  startV2Proxy,
  TIMEOUT_MS,
  text,
  until,
} from './fixtures.ts';

const directory = temporaryDirectory();
after(() => directory.dispose());

test('with TLS and authentication', async (t) => {
  const ca = new CertificateAuthority(directory.path, 'ca');
  const alternativeNames = ['IP:127.0.0.1'];
  const named = ca.issue('named', { commonName: 'root', alternativeNames });
  // OpenSSL omits an empty CN, which leaves the subject O=proxy.
  const unnamed = ca.issue('unnamed', { commonName: '/O=proxy', alternativeNames });
  const tls = { ca: readFileSync(ca.cert), cert: readFileSync(unnamed.cert), key: readFileSync(unnamed.key) };
  const listener = [
    `--cert-file=${unnamed.cert}`,
    `--key-file=${unnamed.key}`,
    `--trusted-ca-file=${ca.cert}`,
  ];
  const peer = listener.map((flag) => flag.replace('--', '--peer-'));
  const upstream = [`--cert=${unnamed.cert}`, `--key=${unnamed.key}`, `--cacert=${ca.cert}`];
  const https = (port: number): string => `https://127.0.0.1:${port}`;

  const cluster = new TestCluster([...listener, ...peer, '--client-cert-auth', '--bcrypt-cost=4']);
  t.after(() => cluster.dispose());
  const member = await cluster.make('ours');
  const url = https(member.clientPort);
  member.peerScheme = 'https';
  cluster.startMember(
    member,
    'new',
    [member],
    [`--listen-client-urls=${url}`, `--advertise-client-urls=${url}`],
  );
  await until('the member', () => member.log.includes(READY_MESSAGE));

  await t.test('the v2 proxy passes credentials on', async (t) => {
    const { port } = await startV2Proxy(
      t,
      ...listener,
      ...peer,
      '--listen-client-urls=https://ADDRESS',
      `--initial-cluster=m=${member.peerURL}`,
    );
    const as = (password: string): V2Client =>
      new V2Client({
        endpoints: [https(port)],
        tls,
        username: 'root',
        password,
        headerTimeoutMs: TIMEOUT_MS,
      });
    await as('pw').auth.addUser('root', 'pw');
    await as('pw').auth.enable();
    assert.equal((await as('pw').keys.set('/k', 'v')).node.value, 'v');
    await assert.rejects(as('wrong').keys.get('/k'), /requires user authentication/);
  });

  const asRoot = { tls, username: 'root', password: 'pw' };
  const { auth } = clientOf(t, url, asRoot);
  for (const name of ['root', 'alice', 'bob']) {
    await auth.userAdd({ name, password: 'pw' });
    await auth.roleAdd(name);
    await auth.userGrantRole(name, name);
  }
  await auth.roleGrantPermission('alice', prefixRange('secret'));
  await auth.enable();
  const root = clientOf(t, url, asRoot);
  await root.kv.put('secret', 'v');

  await t.test('the gateway passes TLS through', async (t) => {
    const { port } = await startGateway(t, url);
    assert.equal(text((await clientOf(t, https(port), asRoot).kv.get('secret'))?.value), 'v');
  });

  await t.test("the gRPC proxy lends clients neither its certificate's name nor its user", async (t) => {
    await assert.rejects(
      startGrpcProxy(t, url, `--cert=${named.cert}`, `--key=${named.key}`),
      /non empty Common Name/,
    );
    const { port, log } = await startGrpcProxy(
      t,
      url,
      ...upstream,
      ...listener,
      '--user=root:pw',
      '--resolver-prefix=p',
      '--resolver-ttl=60',
    );
    await until('the registration', () => log().includes('registered'));
    assert.equal(text((await clientOf(t, https(port), asRoot).kv.get('secret'))?.value), 'v');
    await assert.rejects(
      clientOf(t, https(port), { tls }).kv.get('secret'),
      /user name is empty|permission denied/,
    );
  });

  await t.test('the gRPC proxy does not reload a certificate with a Common Name', async (t) => {
    const files = { cert: `${directory.path}/renewed.crt`, key: `${directory.path}/renewed.key` };
    const install = (pair: typeof files): void => {
      copyFileSync(pair.cert, files.cert);
      copyFileSync(pair.key, files.key);
    };
    install(unnamed);
    const proxy = await startGrpcProxy(
      t,
      url,
      `--cert=${files.cert}`,
      `--key=${files.key}`,
      `--cacert=${ca.cert}`,
    );
    install(named);
    await assert.rejects(clientOf(t, proxy.url).kv.get('secret'), /user name is empty/);
    // This opens a new connection to the member.
    await (await fetch(`${proxy.url}/metrics`)).text();
    await until('the warning', () => /failed to reload TLS.*non empty Common Name/.test(proxy.log()));
  });

  await t.test('cached and coalesced data does not cross users', async (t) => {
    const proxy = await startGrpcProxy(t, url, ...upstream);
    const login = async (name: string): Promise<{ token: string }> => {
      const response = await channelTo(t, proxy.port).unary(
        services.Auth.Authenticate.path,
        AuthenticateRequest.encode({ name, password: 'pw' }),
      );
      return { token: AuthenticateResponse.decode(response).token };
    };
    const [alice, bob] = [await login('alice'), await login('bob')];
    const read = { key: 'secret', serializable: true };
    assert.equal((await clientOf(t, proxy.url, alice).kv.range(read)).count, 1);
    await assert.rejects(clientOf(t, proxy.url, bob).kv.range(read), { code: GrpcCode.PermissionDenied });

    const watches = [alice, bob, {}].map((metadata) => new RawWatch(t, proxy.port, metadata));
    for (const watch of watches)
      assert.equal((await watch.create({ key: 'secret' })).canceled, watch !== watches[0]);
    await root.kv.put('secret', 'changed');
    await until('the event', () => watches[0]?.keys.length === 1);
    assert.deepEqual(
      watches.map(({ keys }) => keys),
      [['secret'], [], []],
    );

    // An open watch does not admit another one after the permission is revoked.
    await root.auth.userRevokeRole('alice', 'alice');
    assert.equal((await new RawWatch(t, proxy.port, alice).create({ key: 'secret' })).canceled, true);
    assert.equal((await fetch(`${proxy.url}/health`)).status, 200);
  });
});
