// Runs one incident in a new network namespace and prints the load's result: incident-runner CONTENDER INCIDENT LOAD_PROGRAM.
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { networkInterfaces } from 'node:os';
import { createInterface } from 'node:readline';
import { type Incident, incidents } from './incidents.ts';
import type { Contender } from './programs.ts';
import { findLeader, peerHostOf, startCluster } from './servers.ts';

const PORT = 27_100;

if (Object.keys(networkInterfaces()).length > 0) throw new Error('this must run in a new network namespace');
const [contender, name, program] = process.argv.slice(2) as [Contender, string, string];
const { run, busyWriters = 0, hangsSyncs = false, ownVolumes = false } = incidents[name] as Incident;
// Exit handlers stop the servers and remove their data.
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));

execFileSync('ip', ['link', 'set', 'lo', 'up']);
for (const port of [PORT, PORT + 2, PORT + 4])
  execFileSync('ip', ['addr', 'add', peerHostOf(port), 'dev', 'lo']);
const cluster = await startCluster(contender, PORT, { ownPeerHosts: true, hangsSyncs, ownVolumes });
// Find the leader before the load starts, because a scrape of the metrics is not part of the incident.
const leader = await findLeader(cluster);
const load = spawn(program, [String(busyWriters), ...cluster.members.map(({ url }) => url)], {
  stdio: ['pipe', 'pipe', 'inherit'],
});
process.on('exit', () => load.kill());
const exited = once(load, 'exit');
const lines = createInterface(load.stdout)[Symbol.asyncIterator]();
await lines.next();
const [first = leader, second = leader] = cluster.members.filter((member) => member !== leader);
load.stdin.write('\n');
const repair = await run([leader, first, second]);
load.stdin.end();
// The fault outlasts the last request. The load then checks the data, which needs a working cluster.
console.log((await lines.next()).value);
repair?.();
process.exitCode = (await exited)[0] ?? 1;
await cluster.dispose();
