// Three workers lead one after the other. Needs a member on 127.0.0.1:2379.
import { setTimeout as delay } from 'node:timers/promises';
import { EtcdClient } from 'quorate/client';

await using etcd = new EtcdClient();

function work(name: string): Promise<void> {
  return etcd.withLeadership('examples/scheduler', name, async ({ signal, token }) => {
    console.log(`${name} leads with token ${token}`);
    // The signal stops the work if leadership is lost.
    await delay(100, undefined, { signal });
  });
}

const done = new AbortController();
const workers = Promise.all(['a', 'b', 'c'].map(work)).finally(() => done.abort());
for await (const leader of etcd.watchLeader('examples/scheduler', { signal: done.signal })) {
  console.log('observed leader:', leader?.value ?? 'none');
}
await workers;
