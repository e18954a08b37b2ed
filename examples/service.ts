// One replica of a long-running service. Each replica embeds a member; a schedule orders an invoice every second, and a
// queue spreads the work. Start three, and kill, pause or wipe any one of them:
//
//   export PEERS=a=http://127.0.0.1:23801,b=http://127.0.0.1:23802,c=http://127.0.0.1:23803
//   node service.js a & node service.js b & node service.js c &
import { setTimeout as delay } from 'node:timers/promises';
import { startMember } from 'quorate/server';

const name = process.argv[2] ?? 'a';
const peers = process.env['PEERS'] ?? 'a=http://127.0.0.1:23801';
const ttlSeconds = Number(process.env['TTL_SECONDS'] ?? 10);
const DRAIN_TIMEOUT_MS = 10_000;

const shutdown = new AbortController();
// Not `once`: a signal can arrive twice, from a wrapper and through the process group, and would then end the drain.
for (const signal of ['SIGTERM', 'SIGINT']) process.on(signal, () => shutdown.abort());
const stopRequested = new Promise((resolve) => shutdown.signal.addEventListener('abort', resolve));

await using member = await startMember({
  name,
  dataDir: `${name}.service.etcd`,
  clientPort: Number(process.env['CLIENT_PORT'] ?? 0),
  initialCluster: Object.fromEntries(peers.split(',').map((peer) => peer.split('='))),
  selfHeal: true,
  thread: true,
  compaction: { keepMs: 3_600_000 },
  client: { timeoutMs: 5000 },
  signal: shutdown.signal,
}).catch((error: unknown) => {
  if (shutdown.signal.aborted) process.exit(0);
  throw error;
});

const etcd = member.client;
const orders = etcd.json<{ period: string }>().queue('orders');
const onError = (error: unknown): void => console.error(`${name}: ${error}`);

await using presence = etcd.keepRegistered(`replicas/${name}`, String(process.pid), { ttlSeconds, onError });

// A tick starts at most once and is never repeated, so it only pushes a job.
await using schedule = etcd.schedule(
  'billing',
  '* * * * * *',
  async ({ scheduledAt, signal, claim }) => {
    const period = scheduledAt.toISOString();
    console.log(`tick ${period}`);
    const { succeeded } = await etcd.txn().ifHeld(claim).push(orders, { period }).commit({ signal });
    if (succeeded) console.log(`ordered ${period}`);
  },
  { ttlSeconds, onError },
);

// A job is delivered at least once. The conditions keep a second delivery, or a paused replica, from writing again.
await using consumer = orders.consume(
  async ({ value: { period }, claim }, signal) => {
    console.log(`started ${period}`);
    await delay(700, undefined, { signal }).finally(() => console.log(`ended ${period}`)); // the work
    const key = `invoices/${period}`;
    await etcd.txn().ifHeld(claim).ifAbsent(key).put(key, name, { ttlSeconds: 3600 }).commit({ signal });
  },
  { concurrency: 4, maxDeliveries: 10, maxRetryDelayMs: 60_000, jobTimeoutMs: 30_000, ttlSeconds, onError },
);
console.log(`${name} is ready`);

// A permanent failure of any part rejects here. The process then exits, and its supervisor restarts it.
await Promise.race([stopRequested, member.stopped, presence.done, schedule.done, consumer.done]);

// The running work gets some time to finish. Then `await using` aborts what is left, and stops the member last.
await Promise.race([
  Promise.all([schedule.stop({ drain: true }), consumer.stop({ drain: true })]),
  delay(DRAIN_TIMEOUT_MS, undefined, { ref: false }),
]);
