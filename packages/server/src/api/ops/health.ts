// /health, /livez and /readyz, with the rules and messages of etcd 3.4 to 3.7.
import { sickText, unreadiness } from '../../contracts/fitness.ts';
import type { MemberApi, ReadSink } from '../../contracts/member-api.ts';
import { NEEDS_RESTART } from '../../datadir/evidence/restart-verdict.ts';

/** Alarm types by their number in the API. */
const ALARM_NAMES: Readonly<Record<number, string>> = { 1: 'NOSPACE', 2: 'CORRUPT' };

/** `reason` is empty when healthy. */
export interface Health {
  readonly healthy: boolean;
  readonly reason: string;
}

/** Waits through an election, but not on a sick member. Resolves with the reason of a failure, or undefined. */
function linearizableRead(member: MemberApi): Promise<string | undefined> {
  return new Promise((resolve) => {
    const failIfSick = (): boolean => {
      const sickness = unreadiness(member.fitness);
      if (sickness !== undefined) resolve(sickText(sickness.cause));
      return sickness !== undefined;
    };
    if (failIfSick()) return;
    const sink: ReadSink = {
      cancelled: false,
      ready: () => resolve(undefined),
      shed: failIfSick,
      failed: (error) => resolve(error.message),
    };
    member.readBarrier(sink);
  });
}

/** The result of /health. It checks for alarms, then for a leader, and then performs a read. */
export async function checkHealth(
  member: MemberApi,
  options: { readonly serializable: boolean; readonly exclude: ReadonlySet<string> },
): Promise<Health> {
  for (const { alarm } of member.alarms()) {
    const name = ALARM_NAMES[alarm] ?? 'UNKNOWN';
    if (!options.exclude.has(name)) return { healthy: false, reason: `ALARM ${name}` };
  }
  // The serializable form serves as a liveness probe.
  if (member.fitness.needsRestart) return { healthy: false, reason: `RANGE ERROR:${NEEDS_RESTART}` };
  if (options.serializable) return { healthy: true, reason: '' };
  if (member.leaderId() === 0n) return { healthy: false, reason: 'RAFT NO LEADER' };
  const failure = await linearizableRead(member);
  return failure === undefined
    ? { healthy: true, reason: '' }
    : { healthy: false, reason: `RANGE ERROR:${failure}` };
}

/** One named check of /livez or /readyz; resolves with the reason of a failure, or undefined. */
export interface Check {
  readonly name: string;
  run(): Promise<string | undefined>;
}

/** The checks behind /livez. */
export function livezChecks(member: MemberApi): readonly Check[] {
  return [serializableRead(member)];
}

/** The checks behind /readyz. A full store does not fail them: the member still serves reads and deletes. */
export function readyzChecks(member: MemberApi): readonly Check[] {
  return [
    {
      name: 'data_corruption',
      run: async () =>
        member.alarms().some(({ alarm }) => alarm === 2) ? 'alarm activated: CORRUPT' : undefined,
    },
    serializableRead(member),
    { name: 'linearizable_read', run: () => linearizableRead(member) },
    {
      name: 'non_learner',
      run: async () => (member.isLearner() ? 'member is a learner' : undefined),
    },
    ...(member.witnessStatus() === undefined ? [] : [witnessCheck(member)]),
  ];
}

/** Keeps a rolling restart from stopping the holder of the witness's record before it has given the record back. */
function witnessCheck(member: MemberApi): Check {
  return {
    name: 'witness',
    run: async () => {
      const status = member.witnessStatus();
      return status?.state === 'peer-is-holder' ? status.text : undefined;
    },
  };
}

function serializableRead(member: MemberApi): Check {
  return {
    name: 'serializable_read',
    run: async () => {
      if (member.isStopping()) return 'server stopped';
      return member.fitness.needsRestart ? NEEDS_RESTART : undefined;
    },
  };
}
