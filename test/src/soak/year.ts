// The rare events of a cluster's year, spread over one run. They happen one at a time, so a short run has only as many as fit.
import type { EtcdClient } from '@quorate/client';
import type { Deployment } from '../features/deployment.ts';
import { eventually, sleep, type TestMember } from '../harness/cluster.ts';
import { MORE_THAN_IN_FLIGHT } from '../harness/compaction.ts';
import { freePort, READY_MESSAGE } from '../harness/process.ts';

const WEEKS = 52;
const WEEKS_PER_MONTH = 4;
const LOG_ENTRIES = 2000;
/** More than a leader keeps. */
const MISSED_ENTRIES = 3 * LOG_ENTRIES;
const WRITERS = 200;
const TIMEOUT_MS = 300_000;

export const YEAR_FLAGS: readonly string[] = [
  `--snapshot-count=${LOG_ENTRIES}`,
  `--snapshot-catchup-entries=${LOG_ENTRIES}`,
  '--max-learners=2',
];

export interface YearOptions {
  readonly deployment: Deployment;
  /** A client of the voters. */
  readonly client: EtcdClient;
  readonly voters: readonly TestMember[];
  /** It receives the snapshots. It has no clients, so that every failed request remains a fault. */
  readonly learner: TestMember;
}

/** @returns how often each event has happened */
export async function liveThroughYear(
  options: YearOptions,
  durationMs: number,
): Promise<Map<string, number>> {
  const { deployment, voters } = options;
  const counts = new Map<string, number>();
  const startMs = performance.now();
  for (let week = 0; week < WEEKS && performance.now() < startMs + durationMs; week++) {
    await sleep(Math.max(0, startMs + (week * durationMs) / WEEKS - performance.now()));
    const isMonthly = week % WEEKS_PER_MONTH === 0;
    for (const [name, isDue, event] of [
      ['received snapshots', true, sendSnapshot],
      ['defragmentations', true, defragment],
      ['leader changes', voters.length > 1, changeLeader],
      ['membership changes', isMonthly, addAndRemoveLearner],
      ['certificate renewals', isMonthly && deployment.features.tls, renewCertificates],
    ] as const) {
      if (!isDue) continue;
      console.log(`week ${week + 1}: ${name}`);
      await event(options);
      counts.set(name, (counts.get(name) ?? 0) + 1);
    }
  }
  return counts;
}

/** A cluster refuses membership changes until its members have been connected for some seconds. @returns the member's ID */
export function addLearner(client: EtcdClient, peerURL: string): Promise<bigint> {
  return eventually('a learner to be added', TIMEOUT_MS, async () => {
    const { member } = await client.cluster.memberAdd({ peerURLs: [peerURL], isLearner: true });
    return member?.ID;
  });
}

async function sendSnapshot({ client, learner }: YearOptions): Promise<void> {
  const logged = learner.log.length;
  learner.signal('SIGSTOP');
  try {
    // Each takes an append of its own. The learner still receives those in flight, however many entries they hold.
    for (let n = 0; n < MORE_THAN_IN_FLIGHT; n++) await client.kv.put('filler', '');
    for (let written = 0; written < MISSED_ENTRIES; written += WRITERS) {
      await Promise.all(Array.from({ length: WRITERS }, () => client.kv.put('filler', '')));
      await sleep(100);
    }
  } finally {
    learner.signal('SIGCONT');
  }
  const isInstalled = new RegExp(`applying snapshot.*${READY_MESSAGE}`, 's');
  await learner.child.waitFor(
    'a snapshot',
    async () => isInstalled.test(learner.log.slice(logged)),
    TIMEOUT_MS,
  );
}

async function defragment({ client, voters }: YearOptions): Promise<void> {
  for (const { clientURL } of voters)
    await client.maintenance.defragment(clientURL, { timeoutMs: TIMEOUT_MS });
}

async function changeLeader({ deployment, client, voters }: YearOptions): Promise<void> {
  // With priorities, the leadership also moves by itself.
  await eventually('a leader change', TIMEOUT_MS, async () => {
    const states = await Promise.all(voters.map(({ clientURL }) => client.maintenance.status(clientURL)));
    const at = states.findIndex(({ header, leader }) => header?.memberId === leader);
    if (at < 0) return undefined;
    const leader = deployment.client([(voters[at] as TestMember).clientURL]);
    return leader.maintenance
      .moveLeader(states.at(at - 1)?.header?.memberId ?? 0n)
      .finally(() => leader.close());
  });
}

async function addAndRemoveLearner({ client }: YearOptions): Promise<void> {
  await client.cluster.memberRemove(await addLearner(client, `http://127.0.0.1:${await freePort()}`));
}

function renewCertificates({ deployment, voters, learner }: YearOptions): void {
  for (const member of [...voters, learner]) deployment.issueCertificate(member);
}
