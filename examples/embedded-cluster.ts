// Three processes embed a cluster, elect a leader and share a job queue. Run it without arguments.
import { fork } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { startMember } from 'quorate/server';

const initialCluster = {
  a: 'http://127.0.0.1:23801',
  b: 'http://127.0.0.1:23802',
  c: 'http://127.0.0.1:23803',
};
const name = process.argv[2] ?? 'a';
const children = name === 'a' ? ['b', 'c'].map((peer) => fork(fileURLToPath(import.meta.url), [peer])) : [];

await using member = await startMember({
  name,
  dataDir: `${name}.etcd`,
  clientPort: 0,
  initialCluster,
  compaction: 'space',
});
const numbers = member.client.json<number>();
const jobs = numbers.queue('jobs');
await using _presence = numbers.keepRegistered(`workers/${name}`, process.pid);

// Runs in one process at a time, and in another if that one fails.
await using _scheduler = member.client.lead('scheduler', name, async (signal) => {
  console.log(`${name} leads`);
  for (let n = 1; n <= 9; n++) await jobs.push(n, { signal });
});

// A job is delivered again if its process fails before the handler returns.
await using _worker = jobs.consume(async ({ value }, signal) => {
  await numbers.put(`squares/${value}`, value * value, { signal });
  console.log(`${name} squared ${value}`);
});

if (name === 'a') {
  await using squares = await numbers.liveMap('squares/');
  await using workers = await numbers.liveMap('workers/');
  await Promise.all([squares.waitFor(() => squares.size === 9), workers.waitFor(() => workers.size === 3)]);
  for (const child of children) child.disconnect();
} else if (process.connected) await once(process, 'disconnect');
