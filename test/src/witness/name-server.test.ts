// A bucket whose name stops resolving. The resolvers are mocks, and the bucket closes every connection.
import '../harness/own-network.ts';
import assert from 'node:assert/strict';
import dns, { type LookupAddress } from 'node:dns';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { openWitnessStore, parseWitnessUrl, type WitnessStore } from '@quorate/server/internal';
import { textOf } from './store-suite.ts';

type Respond = (error: Error | null, found?: LookupAddress[]) => void;

const resolveTo = (address: string) => (respond: Respond) => respond(null, [{ address, family: 4 }]);
const failWith = (code: string) => (respond: Respond) => respond(Object.assign(new Error(code), { code }));
const read = async (store: WitnessStore): Promise<string | undefined> =>
  (await textOf(store, 'record'))?.text;

/** Every object holds the address at which it was requested. */
async function start(t: TestContext, hosts = ['127.0.0.1']) {
  let port = 0;
  for (const host of hosts) {
    const server = createServer((_request, response) =>
      response.writeHead(200, { etag: '"1"', connection: 'close' }).end(host),
    );
    await once(server.listen(port, host), 'listening');
    t.after(() => server.close());
    ({ port } = server.address() as AddressInfo);
  }
  const system = { lookup: resolveTo('127.0.0.1') as (respond: Respond) => unknown };
  t.mock.method(dns, 'lookup', (_host: string, _options: unknown, respond: Respond) =>
    system.lookup(respond),
  );
  for (const method of ['resolve4', 'resolve6'] as const)
    t.mock.method(dns.promises.Resolver.prototype, method, () => new Promise(() => {}));
  const store = openWitnessStore(parseWitnessUrl(`s3://bucket?endpoint=http://bucket.test:${port}`), {
    AWS_ACCESS_KEY_ID: 'test',
    AWS_SECRET_ACCESS_KEY: 'test-secret',
  });
  t.after(() => store.close());
  return { system, store };
}

test('a failed lookup is an error only until one has succeeded', async (t) => {
  const { system, store } = await start(t);
  system.lookup = failWith('EAI_AGAIN');
  await assert.rejects(read(store), /EAI_AGAIN/);
  for (const lookup of [resolveTo('127.0.0.1'), failWith('EAI_AGAIN'), failWith('ENOTFOUND')]) {
    system.lookup = lookup;
    assert.equal(await read(store), '127.0.0.1');
  }
});

test('a lookup that hangs holds up no call and occupies one thread, and its late result is used', {
  skip: process.platform === 'darwin' && 'macOS has only one loopback address',
}, async (t) => {
  const { system, store } = await start(t, ['127.0.0.1', '127.0.0.2']);
  assert.equal(await read(store), '127.0.0.1');
  const hanging: Respond[] = [];
  system.lookup = (respond) => hanging.push(respond);
  t.after(() => hanging.forEach(failWith('EAI_AGAIN')));
  for (let call = 0; call < 10; call++) assert.equal(await read(store), '127.0.0.1');
  assert.equal(hanging.length, 1);

  hanging.splice(0).forEach(resolveTo('127.0.0.2'));
  await setImmediate();
  assert.equal(await read(store), '127.0.0.2');
  hanging.splice(0).forEach(failWith('EAI_AGAIN'));
  await setImmediate();
  system.lookup = resolveTo('127.0.0.1');
  assert.equal(await read(store), '127.0.0.1', 'a prompt result comes first');
});
