// The faults of the `incidents` section. They change the packet filter, so they may run only in a private network namespace.
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RunningServer } from './servers.ts';

export const INCIDENT_SECONDS = Number(process.env['BENCH_INCIDENT_SECONDS'] ?? 20);
const RESTART_GAP_MS = 2000;

/** The incident whose failures are stored for each second. It has a section of its own, with the same name. */
export const PLOTTED_INCIDENT = 'link-broken';

interface Counts {
  readonly requests: number;
  readonly failed: number;
}

/** As bench/loadgen/incident prints it. Times are in seconds. */
export interface IncidentResult extends Counts {
  /** The requests by the second of the incident in which they began. */
  readonly seconds: readonly Counts[];
  readonly lastFailure: number;
  readonly watchSilence: number;
  readonly leasesLost: number;
  readonly p99Ms: number;
  readonly errors: Readonly<Record<string, number>>;
}

/** Ends a fault. */
type Repair = () => void;

export interface Incident {
  readonly row: string;
  readonly busyWriters?: number;
  readonly hangsSyncs?: boolean;
  readonly ownVolumes?: boolean;
  /** `members` begins with the leader. Resolves when the clients have seen enough. */
  run(members: readonly [RunningServer, RunningServer, RunningServer]): Promise<Repair | undefined>;
}

function dropPackets(...matches: string[]): Repair {
  const chain = 'add table ip bench; add chain ip bench input { type filter hook input priority 0; }';
  execFileSync('nft', [
    [chain, ...matches.map((match) => `add rule ip bench input ${match} drop`)].join('; '),
  ]);
  return () => execFileSync('nft', ['delete table ip bench']);
}

export function partition(...members: readonly RunningServer[]): Repair {
  return dropPackets(...members.flatMap(({ peerHost }) => [`ip saddr ${peerHost}`, `ip daddr ${peerHost}`]));
}

export function breakLink({ peerHost: a }: RunningServer, { peerHost: b }: RunningServer): Repair {
  return dropPackets(`ip saddr ${a} ip daddr ${b}`, `ip saddr ${b} ip daddr ${a}`);
}

export function losePackets(members: readonly RunningServer[]): Repair {
  return dropPackets(...members.map(({ peerHost }) => `ip daddr ${peerHost} numgen random mod 100 < 5`));
}

export function hangDisk({ syncGate }: RunningServer): Repair {
  writeFileSync(syncGate, '');
  return () => rmSync(syncGate);
}

function freeze({ volume }: RunningServer): Repair {
  if (volume === undefined) throw new Error('the member has no volume of its own');
  volume.freeze();
  return () => volume.thaw();
}

export function suspend(member: RunningServer): Repair {
  member.signal('SIGSTOP');
  return () => member.signal('SIGCONT');
}

function lasting(repair?: Repair): Promise<Repair | undefined> {
  return sleep(INCIDENT_SECONDS * 1000, repair);
}

async function restartInTurn(members: readonly RunningServer[]): Promise<undefined> {
  for (const member of members) {
    await member.restart();
    await sleep(RESTART_GAP_MS);
  }
}

export const incidents: Readonly<Record<string, Incident>> = {
  'follower-partitioned': {
    row: 'a follower is cut off from its peers',
    run: ([, follower]) => lasting(partition(follower)),
  },
  'leader-partitioned': {
    row: 'the leader is cut off from its peers',
    run: ([leader]) => lasting(partition(leader)),
  },
  [PLOTTED_INCIDENT]: {
    row: 'the link between the leader and one follower is down',
    run: ([leader, follower]) => lasting(breakLink(leader, follower)),
  },
  'follower-disk-hangs': {
    row: "a follower's disk hangs",
    hangsSyncs: true,
    run: ([, follower]) => lasting(hangDisk(follower)),
  },
  'leader-disk-hangs': {
    row: "the leader's disk hangs",
    hangsSyncs: true,
    run: ([leader]) => lasting(hangDisk(leader)),
  },
  'follower-frozen': {
    row: "a follower's file system is frozen",
    ownVolumes: true,
    run: ([, follower]) => lasting(freeze(follower)),
  },
  'leader-frozen': {
    row: "the leader's file system is frozen",
    ownVolumes: true,
    run: ([leader]) => lasting(freeze(leader)),
  },
  'follower-suspended': {
    row: "a follower's process is frozen",
    run: ([, follower]) => lasting(suspend(follower)),
  },
  'rolling-restart': { row: 'rolling restart with SIGTERM', run: restartInTurn },
  'busy-rolling-restart': {
    row: 'rolling restart with 20 busy writers',
    busyWriters: 20,
    run: restartInTurn,
  },
  'leader-killed': { row: 'the leader is killed', run: ([leader]) => leader.kill().then(() => lasting()) },
  'packet-loss': {
    row: 'peer links lose 5 % of packets',
    run: (members) => lasting(losePackets(members)),
  },
};
