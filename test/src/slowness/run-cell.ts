// Runs one cell on one implementation, and prints its outcome as JSON. main.ts starts it in its own namespaces.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { type MemberKind, sleep, TestCluster, TestMember } from '../harness/cluster.ts';
import { LoopbackNetwork } from '../robustness/loopback-network.ts';
import { FAIR, type Impairment, UNIMPAIRED } from '../robustness/network.ts';
import { SyncTracer } from '../robustness/sync-trouble.ts';
import { CELLS, type Cell, GROUPS, type Outcome } from './cells.ts';
import { startNameServer } from './name-server.ts';

/** In each round, every member gets a write and a linearizable read, whether or not it has responded to the last. */
const ROUNDS = 40;
const ROUND_MS = 500;
const DEADLINE_MS = 10_000;
const VALUE = 'v'.repeat(1000);
/** A throttled process runs this long between two pauses. */
const CPU_SLICE_MS = 100;

const [kind, position, directory] = process.argv.slice(2) as [MemberKind, string, string];
const [resource, amount, group] = CELLS[Number(position)] as Cell;
const cluster = new TestCluster([]);
// No cell loses packets, so nothing is drawn.
const network = new LoopbackNetwork(() => 0);
const names = await startNameServer();

async function addMember(name: string): Promise<void> {
  const { clientPort, peerPort, peerListenPort } = await network.addMember(name);
  const isProxied = resource === 'bandwidth' || resource === 'round trip';
  const member = new TestMember(
    name,
    kind,
    clientPort,
    isProxied ? peerPort : peerListenPort,
    join(directory, name),
  );
  member.peerListenPort = peerListenPort;
  if (resource === 'DNS') member.peerHost = `${name}.slowness.test`;
  cluster.members.push(member);
}

function start(member: TestMember): void {
  cluster.startMember(member, 'new', cluster.members, [
    `--listen-peer-urls=http://127.0.0.1:${member.peerListenPort}`,
  ]);
  network.started(member.name, member.pid);
}

/** Keeps the members slow until the load has ended. */
async function slowDown(slow: readonly TestMember[], load: Promise<unknown>): Promise<void> {
  const impair = (change: Partial<Impairment>): Promise<void> =>
    network.apply({
      ...FAIR,
      impaired: new Map(slow.map(({ name }) => [name, { ...UNIMPAIRED, ...change }])),
    });
  switch (resource) {
    case 'sync': {
      const tracers = slow.map(({ pid }) => SyncTracer.slow(pid, amount));
      await load;
      for (const tracer of tracers) assert.ok((await tracer.stop()) > 0, 'no sync was delayed');
      return;
    }
    case 'CPU pause':
      do {
        for (const member of slow) member.signal('SIGSTOP');
        await sleep(amount);
        for (const member of slow) member.signal('SIGCONT');
      } while (await Promise.race([load.then(() => false), sleep(CPU_SLICE_MS, true)]));
      return;
    case 'bandwidth':
      return impair({ bytesPerSecond: amount * 1000 });
    case 'round trip':
      return impair({ delayMs: group === 'all' ? amount / 2 : amount });
    case 'DNS': {
      // Only new connections need a lookup, so a follower restarts.
      const follower = slow.at(-1) as TestMember;
      names.delayMs = amount;
      await follower.end('SIGKILL');
      start(follower);
      await load;
      assert.ok(names.delayed > 0, 'no lookup was delayed');
    }
  }
}

/** As a gRPC client does, it waits for a restarting member's port until the deadline. */
async function call(member: TestMember, path: string, body: unknown): Promise<void> {
  const deadlineMs = performance.now() + DEADLINE_MS;
  for (;;) {
    try {
      await member.call(path, body, Math.max(1, Math.ceil(deadlineMs - performance.now())));
      return;
    } catch (error) {
      const isRefused = (error as { cause?: NodeJS.ErrnoException }).cause?.code === 'ECONNREFUSED';
      if (!isRefused || performance.now() >= deadlineMs) throw error;
      await sleep(ROUND_MS);
    }
  }
}

async function runLoad(): Promise<Omit<Outcome, 'elections'>> {
  const key = btoa('key');
  const requests: Promise<unknown>[] = [];
  const writesMs: number[] = [];
  const errors: string[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    for (const member of cluster.members) {
      await sleep(ROUND_MS / cluster.members.length);
      const startMs = performance.now();
      const failed = (error: Error): number => errors.push(String(error.cause ?? error.message).trim());
      requests.push(
        call(member, 'kv/put', { key, value: btoa(VALUE) }).then(
          () => writesMs.push(performance.now() - startMs),
          failed,
        ),
        call(member, 'kv/range', { key }).catch(failed),
      );
    }
  }
  await Promise.all(requests);
  const medianWriteMs = Math.round(writesMs.sort((a, b) => a - b)[writesMs.length >> 1] ?? 0);
  return { requests: requests.length, failed: errors.length, errors: [...new Set(errors)], medianWriteMs };
}

async function termOf(member: TestMember): Promise<number> {
  return Number((await member.call('maintenance/status', {}, DEADLINE_MS))['raftTerm']);
}

try {
  for (const name of ['m1', 'm2', 'm3']) await addMember(name);
  for (const member of cluster.members) start(member);
  await cluster.healthy();
  for (const member of cluster.members) await member.put('key', VALUE, DEADLINE_MS);
  const leader = await cluster.leader();
  const ordered = [leader, ...cluster.members.filter((member) => member !== leader)];
  const term = await termOf(leader);
  const load = runLoad();
  await slowDown(
    GROUPS[group].map((at) => ordered[at] as TestMember),
    load,
  );
  const outcome: Outcome = { ...(await load), elections: (await termOf(leader)) - term };
  console.log(JSON.stringify(outcome));
} finally {
  for (const { name, log } of cluster.members) console.error(`--- ${name}\n${log}`);
  await cluster.dispose();
  await network.dispose();
}
