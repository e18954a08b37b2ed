// The application blocks its event loop for longer than any internal timeout. The checks share one pause.
import assert from 'node:assert/strict';
import dns from 'node:dns';
import { once } from 'node:events';
import { stat } from 'node:fs/promises';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { GrpcCode } from '@quorate/base';
import { Relay } from '@quorate/base/testing';
import { connectGrpc, type GrpcChannel } from '@quorate/wire';
import { FIRST_RENEWAL_MS, SECRET_TIMEOUT_MS } from './common/limits.ts';
import { type ClientOptions, type Dial, EtcdClient, Session, V2Client } from './index.ts';
import { FakeMember } from './testing/fake-member.ts';

const PAUSE_MS = Math.max(FIRST_RENEWAL_MS, SECRET_TIMEOUT_MS) + 100;

test('a pause of the application', async (t) => {
  const member = await Object.assign(new FakeMember(), { version: '3.7.0' }).start();
  const silent = await Relay.start(member.port);
  silent.die();
  const v2Requests: unknown[] = [];
  const v2Server = createServer({ keepAliveTimeout: 600_000 }, ({ url }, response) => {
    v2Requests.push(url);
    response.end('{"action":"set","node":{"key":"/a"}}');
  });
  await once(v2Server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => [member.stop(), silent.stop(), v2Server.close().closeAllConnections()]);
  const addresses = [
    { address: '127.0.0.1', family: 4 },
    { address: '::1', family: 6 },
  ];
  t.mock.method(dns, 'lookup', (_: string, __: object, done: (...result: unknown[]) => void) =>
    done(null, addresses),
  );
  const v3 = (options: Partial<ClientOptions> = {}): EtcdClient => {
    const client = new EtcdClient({ endpoints: [member.endpoint], ...options });
    t.after(() => client.close());
    return client;
  };
  const writeOnce = async (key: string, host: string, options = {}): Promise<void> => {
    const endpoints = [`http://${host}:${(v2Server.address() as AddressInfo).port}`];
    await new V2Client({ endpoints, ...options }).keys.set(key, 'v');
    assert.equal(v2Requests.filter((url) => url === `/v2/keys/${key}`).length, 1);
  };
  const connected = v3();
  let sessionChannel: GrpcChannel | undefined;
  const dial: Dial = (target, options) => (sessionChannel = connectGrpc(target, options));
  const session = await Session.open(v3({ dial }), 600);
  await writeOnce('earlier', '127.0.0.1');
  const { ID } = await connected.lease.grant(600);

  const checks: Record<string, () => Promise<unknown>> = {
    'does not fail the first connection': () => v3().put('a', '1'),
    "does not fail a connection for one member's status": () => v3().maintenance.status(member.endpoint),
    'does not repeat an idempotent write': async () => {
      await connected.kv.txn({ success: [{ requestPut: { key: 'b' } }] }, { idempotent: true });
      await connected.get('b');
      assert.equal(member.calls.get('Txn'), 1);
    },
    'does not lose a lease whose TTL is not known yet': () =>
      new Promise((onRenewed, reject) => {
        const keeper = v3().lease.keepAlive(ID, { onRenewed, onLost: () => reject(new Error('lost')) });
        t.after(() => keeper.stop());
      }),
    'does not end the release of a session': async () => {
      sessionChannel?.close({ force: true });
      await session[Symbol.asyncDispose]();
      assert.ok(!member.leases.has(session.leaseId));
    },
    'does not fail a v2 write on an open connection': () => writeOnce('open', '127.0.0.1'),
    'does not fail a v2 write on a new connection': () => writeOnce('new', '127.0.0.1'),
    'does not skip the only address of a name that works': () => writeOnce('named', 'localhost'),
    'does not fail a function that reads a password': () =>
      writeOnce('secret', '127.0.0.1', { password: () => stat('.').then(() => 'secret') }),
    "counts against the caller's deadline": () =>
      assert.rejects(v3().get('a', { timeoutMs: 5000 }), { code: GrpcCode.DeadlineExceeded }),
    "counts against the caller's deadline for a status": () =>
      assert.rejects(v3().maintenance.status(member.endpoint, { timeoutMs: 5000 }), {
        message: /i\/o timeout/,
      }),
    'does not hide a silent endpoint': () =>
      assert.rejects(v3({ endpoints: [silent.endpoint], dialTimeoutMs: 200 }).get('a'), {
        code: GrpcCode.Unavailable,
      }),
  };
  const results = Object.entries(checks).map(([name, check]) => ({ name, result: check() }));
  await nextTurn();
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, PAUSE_MS);
  await Promise.allSettled(results.map(({ result }) => result));
  for (const { name, result } of results) await t.test(name, async () => void (await result));
});
