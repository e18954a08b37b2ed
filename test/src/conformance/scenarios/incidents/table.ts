// The incidents of the comparison, and what is recorded of each.
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { existsSync, renameSync, rmSync, statfsSync } from 'node:fs';
import { connect } from 'node:http2';
import { join } from 'node:path';
import { breakLink, hangDisk, losePackets, partition, suspend } from '../../../../../bench/dist/incidents.js';
import type { RunningServer } from '../../../../../bench/dist/servers.js';
import { sleep } from '../../../harness/cluster.ts';
import { retry, run } from '../scenario.ts';
import type { Library } from './clients.ts';

type Repair = () => unknown;

const FULL_DISK_FREE_BYTES = 8 * 1024 * 1024;

/**
 * The outage begins when the member drops its gRPC clients. Go etcd does so up to 7 s after the signal, and exits over a
 * second later. The pause before the next start counts from the exit, as under a supervisor.
 */
async function restart(victim: RunningServer): Promise<Repair> {
  const session = connect(victim.url).on('error', () => {});
  const headers = {
    ':method': 'POST',
    ':path': '/grpc.health.v1.Health/Watch',
    'content-type': 'application/grpc',
  };
  const stream = session.request(headers).on('error', () => {});
  const emptyMessage = Buffer.alloc(5);
  await once(stream.end(emptyMessage), 'data');
  victim.signal('SIGTERM');
  await new Promise((dropped) => session.once('goaway', dropped).once('close', dropped));
  session.destroy();
  const droppedMs = performance.now();
  const exitDelayMs = retry(() => {
    assert.ok(!existsSync(`/proc/${victim.pid()}`), 'the member exits');
    return performance.now() - droppedMs;
  });
  return async () => {
    await sleep(await exitDelayMs);
    await victim.restart();
  };
}

async function crash(victim: RunningServer): Promise<Repair> {
  await victim.kill();
  return () => victim.restart();
}

function freezeVolume({ volume }: RunningServer): Repair {
  assert.ok(volume, 'the member has a volume of its own');
  volume.freeze();
  return () => volume.thaw();
}

function loseFiles({ dataDir }: RunningServer): Repair {
  const [files, elsewhere] = [join(dataDir, 'data/member'), join(dataDir, 'data/moved')];
  renameSync(files, elsewhere);
  return () => renameSync(elsewhere, files);
}

async function fillDisk({ dataDir, volume }: RunningServer): Promise<Repair> {
  assert.ok(volume, 'the member has a volume of its own');
  const { bavail, bsize } = statfsSync(join(dataDir, 'data'));
  const filler = join(dataDir, 'data/filler');
  await run('fallocate', ['-l', String(bavail * bsize - FULL_DISK_FREE_BYTES), filler]);
  return () => rmSync(filler);
}

/** Each begins its fault and returns the function that ends it. */
export const FAULTS = {
  'stalled disk': hangDisk,
  'partition of one': (victim) => partition(victim),
  'partition of all': (_victim, members) => partition(...members),
  restart,
  'broken link': (victim, members) =>
    breakLink(victim, members.find((one) => one !== victim) as RunningServer),
  'packet loss': (_victim, members) => losePackets(members),
  crash,
  'frozen process': suspend,
  'frozen file system': freezeVolume,
  'lost files': loseFiles,
  'full disk': fillDisk,
} satisfies Record<
  string,
  (victim: RunningServer, members: readonly RunningServer[]) => Repair | Promise<Repair>
>;

export interface Incident {
  readonly fault: keyof typeof FAULTS;
  readonly seconds: number;
  readonly hitsLeader: boolean;
}

/** The shortest just makes a member sick. gRPC redials after about 5.2 s, so chance would decide a restart of 5 s. */
export const INCIDENTS: readonly Incident[] = (
  ['stalled disk', 'partition of one', 'partition of all', 'restart'] as const
).flatMap((fault) =>
  [2.5, fault === 'restart' ? 6 : 5, 20].map((seconds, at) => ({ fault, seconds, hitsLeader: at === 1 })),
);

/** Every fault, for long enough that a pair which does not fail over misses most deadlines. */
export const pairIncidents = ({ hitsLeader }: Pick<Incident, 'hitsLeader'>): Incident[] =>
  (Object.keys(FAULTS) as Incident['fault'][]).map((fault) => ({ fault, seconds: 12, hitsLeader }));

/** Three members of Quorate or of Go etcd, or two of Quorate with a witness. */
export type Side = 'quorate' | 'go-etcd' | 'pair';

export const endsProcess = (fault: Incident['fault']): boolean => fault === 'restart' || fault === 'crash';

export const requestGapMs = ({ seconds }: Incident): number => (seconds < 5 ? 100 : 400);

/** How many requests each client sends. */
export const requestsOf = (incident: Incident): number =>
  Math.floor((incident.seconds * 1000) / requestGapMs(incident));

export const titleOf = ({ fault, seconds }: Incident): string => `${fault}, ${seconds} s`;

export interface Plan {
  readonly incidents: readonly Incident[];
  readonly libraries: readonly Library[];
  /** The first must do as well as the second. */
  readonly sides: readonly [subject: Side, reference: Side];
  readonly hasAuth: boolean;
  readonly hasPatroni: boolean;
  /** For a busy machine, where either server may miss a deadline: failed requests are not compared, and leases are long. */
  readonly isUntimed?: boolean;
}

/** What the clients of one row have seen of one incident. */
export interface Outcome {
  requests: number;
  /** The error of each failed request. */
  readonly failed: string[];
  readonly lost: { readonly what: string; readonly reason: string }[];
}

/** By the name of the row. */
export type Outcomes = Record<string, Outcome>;
