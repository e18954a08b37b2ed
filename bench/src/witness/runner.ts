// Measures one system in a new network namespace, and prints the figures: runner CONTENDER SECONDS INCIDENT_PROGRAM.
import { execFileSync } from 'node:child_process';
import { networkInterfaces } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { MockS3 } from '../../../test/dist/harness/mock-s3.js';
import { untilProtected } from '../../../test/dist/harness/witness.js';
import type { Contender } from '../programs.ts';
import { peerHostOf, type RunningCluster, startServer } from '../servers.ts';
import type { Figure } from '../workload.ts';
import { failovers, rollingRestart, type Witnessed } from './faults.ts';
import { throughputs } from './throughput.ts';

const ROUND_TRIP_MS = 50;
const MINUTE_MS = 60_000;
/** By then a member has noticed that its bucket is down. */
const OUTAGE_NOTICED_MS = 45_000;
const HEALTHY = 'healthy';
/** It shows how far two equal pairs differ. */
const CONTROL = 'another pair without the flag';

if (Object.keys(networkInterfaces()).length > 0) throw new Error('this must run in a new network namespace');
const [contender, seconds, incident] = process.argv.slice(2) as [Contender, string, string];
// Exit handlers stop the servers and remove their data. Each server adds one.
process.setMaxListeners(0);
for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit(1));
let nextPort = 27_100;

/** Starts a member for each list of flags. */
async function start(...flags: (readonly string[])[]): Promise<RunningCluster> {
  const ports = flags.map((_, at) => nextPort + 2 * at);
  nextPort += 2 * ports.length;
  for (const port of ports) execFileSync('ip', ['addr', 'add', peerHostOf(port), 'dev', 'lo']);
  const setup = { ownPeerHosts: true, readyPath: '/readyz' };
  const members = await Promise.all(
    ports.map((port, at) => startServer(contender, port, { ...setup, flags: flags[at] ?? [] }, ports)),
  );
  return { members, dispose: () => Promise.all(members.map((member) => member.dispose())) };
}

/** Each member reaches the bucket through a server of its own, so that it can be cut off alone. */
async function startPair(): Promise<RunningCluster & Witnessed> {
  const first = await MockS3.start();
  const servers = [first, await MockS3.start(undefined, { objects: first.objects })];
  for (const server of servers) server.delayMs = ROUND_TRIP_MS;
  Object.assign(process.env, first.environment);
  const cluster = await start(...servers.map((server) => [`--witness-url=${server.url('pair')}`]));
  const peers = cluster.members.map(({ peerHost, port }) => ({ peerURL: `http://${peerHost}:${port + 1}` }));
  await untilProtected(peers);
  return { ...cluster, servers, untilProtected: () => untilProtected(peers) };
}

async function measureFaults(cluster: RunningCluster & Partial<Witnessed>): Promise<Figure[]> {
  const figures = [...(await failovers(cluster)), ...(await rollingRestart(cluster, incident))];
  await cluster.dispose();
  return figures;
}

/** The pairs for the throughput idle during the faults of another, so that the minute of counting passes meanwhile. */
async function measurePairs(): Promise<Figure[]> {
  const [healthy, cutOff, faulty, plain, control] = await Promise.all([
    startPair(),
    startPair(),
    startPair(),
    start([], []),
    start([], []),
  ]);
  for (const server of cutOff.servers) server.outage = 'refuse';
  const noticed = sleep(OUTAGE_NOTICED_MS);
  const countRequests = (): number => healthy.servers.reduce((sum, { requests }) => sum + requests, 0);
  const before = countRequests();
  const requests = sleep(MINUTE_MS).then(() => countRequests() - before);
  const faults = await measureFaults(faulty);
  await noticed;
  return [
    ...faults,
    ...(await throughputs(
      { [HEALTHY]: healthy, 'the bucket is down': cutOff, [CONTROL]: control },
      Number(seconds),
      plain,
    )),
    { row: HEALTHY, name: 'requests to the bucket in a minute', unit: '', value: await requests },
  ];
}

async function measureGo(): Promise<Figure[]> {
  const faults = await measureFaults(await start([], [], []));
  return [...faults, ...(await throughputs({ [HEALTHY]: await start([], [], []) }, Number(seconds)))];
}

execFileSync('ip', ['link', 'set', 'lo', 'up']);
const figures = await (contender === 'quorate' ? measurePairs() : measureGo());
process.stdout.write(JSON.stringify(figures), () => process.exit());
