// Jobs per second through a work queue on three members, with the producer and all consumers in this process.
// After `npm run build`: node bench/queue.mjs
import { EtcdClient } from '@quorate/client';
import { TestCluster } from '../test/dist/harness/cluster.js';

const JOBS = 500;
const PUSHES_IN_FLIGHT = 50;
/** Clients, and the concurrency of each. */
const SHAPES = [
  [1, 1],
  [1, 50],
  [3, 16],
];

async function perSecond(work) {
  const startedMs = performance.now();
  await work();
  return Math.round((JOBS * 1000) / (performance.now() - startedMs));
}

const cluster = await TestCluster.start({ kinds: ['ours', 'ours', 'ours'] });
const endpoints = cluster.members.map(({ clientURL }) => clientURL);
try {
  for (const [count, concurrency] of SHAPES) {
    const clients = Array.from({ length: count }, () => new EtcdClient({ endpoints }));
    const queues = clients.map((client) => client.queue(`${count}x${concurrency}`));
    const push = async () => {
      for (let n = 0; n < JOBS / PUSHES_IN_FLIGHT; n++) await queues[0].push('x'.repeat(100));
    };
    const pushed = await perSecond(() => Promise.all(Array.from({ length: PUSHES_IN_FLIGHT }, push)));
    const consumed = await perSecond(async () => {
      let left = JOBS;
      let consumers;
      await new Promise((resolve) => {
        consumers = queues.map((queue) => queue.consume(() => --left === 0 && resolve(), { concurrency }));
      });
      await Promise.all(consumers.map((consumer) => consumer.stop({ drain: true })));
    });
    console.log(`${count} clients with concurrency ${concurrency}: ${pushed} pushes/s, ${consumed} jobs/s`);
    for (const client of clients) client.close();
  }
} finally {
  await cluster.dispose();
}
