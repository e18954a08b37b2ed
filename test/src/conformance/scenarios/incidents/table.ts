// The incidents of the comparison, and what is recorded of each.
import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { hangDisk, partition } from '../../../../../bench/dist/incidents.js';
import type { RunningServer } from '../../../../../bench/dist/servers.js';
import { retry } from '../scenario.ts';
import type { Library } from './clients.ts';

export const REQUEST_GAP_MS = 400;

type Repair = () => unknown;

/** Each begins its fault and returns the function that ends it. */
export const FAULTS = {
  'stalled disk': hangDisk,
  'partition of one': (victim) => partition(victim),
  'partition of all': (_victim, members) => partition(...members),
  // The outage begins with the exit: Go etcd goes on serving gRPC for up to 7 s while an HTTP watch is open.
  async restart(victim) {
    victim.signal('SIGTERM');
    await retry(() => assert.ok(!existsSync(`/proc/${victim.pid()}`), 'the member exits'));
    return victim.restart;
  },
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
export const INCIDENTS: readonly Incident[] = (Object.keys(FAULTS) as Incident['fault'][]).flatMap((fault) =>
  [2.5, fault === 'restart' ? 6 : 5, 20].map((seconds, at) => ({ fault, seconds, hitsLeader: at === 1 })),
);

export const titleOf = ({ fault, seconds }: Incident): string => `${fault}, ${seconds} s`;

export interface Plan {
  readonly incidents: readonly Incident[];
  readonly libraries: readonly Library[];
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
