// Instances register themselves, and a consumer tracks those that are alive. Needs a member on 127.0.0.1:2379.
import { setTimeout as delay } from 'node:timers/promises';
import { EtcdClient, RequestError } from 'quorate/client';

await using etcd = new EtcdClient();
const instances = etcd.namespace('examples/services/api/').json<{ port: number }>();

/** Registers again whenever an outage outlasts the lease. */
async function stayRegistered(name: string, port: number, shutdown: AbortSignal): Promise<void> {
  const stopping = new Promise((resolve) => shutdown.addEventListener('abort', resolve));
  while (!shutdown.aborted) {
    try {
      await using registration = await instances.register(name, { port });
      await Promise.race([registration.ended, stopping]);
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      console.warn(`cannot register ${name}: ${error.message}`);
      await delay(1000);
    }
  }
}

await using alive = await instances.liveMap('', {
  onChange: (map) => console.log('alive:', [...map.keys()]),
});

const shutdown = new AbortController();
const running = [stayRegistered('a', 8001, shutdown.signal), stayRegistered('b', 8002, shutdown.signal)];
await alive.waitFor(() => alive.size === 2);

shutdown.abort();
await Promise.all(running);
await alive.waitFor(() => alive.size === 0);
