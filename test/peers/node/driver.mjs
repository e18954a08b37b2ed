// Runs npm's etcd3 with its default settings, except for its watches' jitter. test/src/conformance/scenarios/incidents/driver.ts has the protocol.
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { ExponentialBackoff, noJitterGenerator } from 'cockatiel';
import { Etcd3 } from 'etcd3';

const clients = new Map();

const commands = {
  open({ name, key, value }) {
    const auth = value === '-' ? undefined : { username: 'root', password: value };
    // Otherwise the clients of this process would share their connections.
    const grpcOptions = { 'grpc.use_local_subchannel_pool': 1 };
    // With jitter, chance would decide on which of two clusters a watch resumes, by up to 30 s.
    const faultHandling = { watchBackoff: new ExponentialBackoff({ generator: noJitterGenerator }) };
    const client = new Etcd3({ hosts: key.split(','), auth, grpcOptions, faultHandling });
    clients.set(name, { client, cleanups: [] });
  },
  put: ({ client, key, value }) => client.put(key).value(value).exec(),
  get: ({ client, key }) => client.get(key).exec(),
  async watch({ id, client, key, cleanups }) {
    const watcher = await client.watch().key(key).create();
    cleanups.push(() => watcher.cancel());
    watcher.on('put', ({ value }) => console.log(`${id} event ${value}`));
    await once(watcher, 'end');
  },
  async lease({ client, key, value, cleanups }) {
    const lease = client.lease(Number(value));
    cleanups.push(() => lease.release());
    await lease.put(key).value('').exec();
    await once(lease, 'lost');
  },
  async close({ client, cleanups }) {
    await Promise.allSettled(cleanups.map((cleanup) => cleanup()));
    client.close();
  },
};

createInterface(process.stdin).on('line', async (line) => {
  const [id, name, command, key, value] = line.split(' ');
  try {
    await commands[command]({ id, name, key, value, ...clients.get(name) });
    console.log(`${id} ok`);
  } catch (error) {
    console.log(`${id} error ${error.message}`);
  }
});
