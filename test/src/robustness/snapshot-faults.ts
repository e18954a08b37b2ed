// Makes a member install several snapshots without a restart, so that its clients' streams are carried over each of them.
import { sleep } from '../harness/cluster.ts';
import type { RobustCluster } from './cluster.ts';
import type { RobustMember } from './member.ts';
import { outcomeOf } from './outcomes.ts';

const ROUNDS = 2;
/** A step that takes longer is aborted. */
const STEP_MS = 8000;
const BURST_ENTRIES = 100;
/** After only one, the messages that are still in flight could bring the member up to date. */
const COMPACTIONS = 2;

/** @param isolate partitions the victim, and returns the function that heals it @returns how many snapshots it installed */
export async function forceSnapshots(
  cluster: RobustCluster,
  victim: RobustMember,
  isolate: () => Promise<() => Promise<void>>,
): Promise<number> {
  const others = cluster.ours.filter((member) => member !== victim);
  const installed = (): number => victim.countInLog('applying snapshot');
  const before = installed();
  for (let round = 0; round < ROUNDS; round++) {
    const heal = await isolate();
    const hasCompacted = others.map((member) => logsAgain(member, 'compacted Raft logs', COMPACTIONS));
    await repeatUntil(
      () => hasCompacted.every((holds) => holds()),
      () => appendEntries(cluster, others),
    );
    const isReady = logsAgain(victim, 'ready to serve client requests', 1);
    await heal();
    await repeatUntil(isReady, async () => {});
  }
  return installed() - before;
}

function logsAgain(member: RobustMember, message: string, times: number): () => boolean {
  const before = member.countInLog(message);
  return () => member.countInLog(message) >= before + times;
}

async function repeatUntil(isDone: () => boolean, step: () => Promise<unknown>): Promise<void> {
  const deadlineMs = performance.now() + STEP_MS;
  while (!isDone() && performance.now() < deadlineMs) await Promise.all([step(), sleep(100)]);
}

/** Deleting a key that does not exist adds an entry to the log, but no revision to judge. */
function appendEntries(cluster: RobustCluster, members: readonly RobustMember[]): Promise<unknown> {
  const request = { key: Buffer.from('absent') };
  return cluster.call(members, ({ kv }, timeoutMs) =>
    Promise.all(
      Array.from({ length: BURST_ENTRIES }, () => kv.deleteRange(request, { timeoutMs }).catch(outcomeOf)),
    ),
  );
}
