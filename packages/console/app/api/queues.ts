// The jobs of a work queue, in the layout of packages/client/src/recipes/queue/layout.ts.
import { type Bytes, prefixRange } from '@quorate/admin';
import { recipeOf } from '../../src/model/recipes.ts';
import type { RangeResponse } from './gateway.ts';
import { isKind } from './http.ts';
import type { Entry } from './key-store.ts';
import { copyKey, readKeys, readRange, toEntry } from './v3-store.ts';

export const JOB_STATES = ['Running', 'Waiting', 'Delayed', 'Dead'] as const;
export type JobState = (typeof JOB_STATES)[number];

export interface Job {
  readonly id: Bytes;
  readonly state: JobState;
  readonly entry: Entry;
  readonly deliveries: number;
  /** The lease of the consumer that is running the job. */
  readonly lease: string | undefined;
}

export interface Queue {
  readonly counts: Readonly<Record<JobState, number>>;
  readonly idleClients: number;
  readonly jobs: readonly Job[];
}

const idOf = (key: Bytes): Bytes => key.slice(key.lastIndexOf('/') + 1);

/** The first jobs in each state, all at one revision. */
export function readQueue(name: Bytes, limits: Queue['counts'], signal: AbortSignal): Promise<Queue> {
  return readOnce(name, limits, signal).catch((error: unknown) => {
    if (!isKind(error, 'compacted')) throw error;
    return readQueue(name, limits, signal);
  });
}

async function readOnce(name: Bytes, limits: Queue['counts'], signal: AbortSignal): Promise<Queue> {
  const claimed = await readRange(prefixRange(`${name}/claims/`), {}, signal);
  const { revision } = claimed.header;
  const own = ({ kvs = [] }: RangeResponse): Entry[] =>
    kvs.map(toEntry).filter(({ key }) => recipeOf(key, undefined)?.name === name);
  const list = async (folder: string, limit: number): Promise<{ keys: Bytes[]; count: number }> => {
    const response = await readRange(
      prefixRange(`${name}/${folder}/`),
      { keys_only: true, revision, limit },
      signal,
    );
    return { keys: own(response).map(({ key }) => key), count: Number(response.count ?? 0) };
  };
  const leases = new Map(own(claimed).map(({ key, lease }) => [`${name}/jobs/${idOf(key)}`, lease]));
  const [ready, delayed, dead, idle, claimedJobs] = await Promise.all([
    list('jobs', leases.size + limits.Waiting),
    list('delayed', limits.Delayed),
    list('dead', limits.Dead),
    list('idle', 1),
    readKeys([...leases.keys()], { keys_only: true, revision }, signal),
  ]);
  // Count only the claims whose job still exists, because a claim outlives its job for a moment.
  const running = claimedJobs.flatMap((entry) => entry?.key ?? []);
  const keys = {
    Running: running,
    Waiting: ready.keys.filter((key) => !leases.has(key)),
    Delayed: delayed.keys,
    Dead: dead.keys,
  };
  const shown = JOB_STATES.flatMap((state) =>
    keys[state].slice(0, limits[state]).map((key) => ({ state, key })),
  );
  const details = await readKeys(
    shown.flatMap(({ key }) => [key, `${name}/deliveries/${idOf(key)}`]),
    { revision },
    signal,
  );
  return {
    counts: {
      Running: running.length,
      Waiting: ready.count - running.length,
      Delayed: delayed.count,
      Dead: dead.count,
    },
    idleClients: idle.count,
    jobs: shown.map(({ state, key }, at) => ({
      id: idOf(key),
      state,
      entry: details[2 * at]!,
      deliveries: details[2 * at + 1]?.version ?? 0,
      lease: leases.get(key),
    })),
  };
}

/** Returns a dead job to its queue. False if another client has retried or discarded it. */
export async function retryJob(name: Bytes, { id, entry }: Job, value: Bytes): Promise<boolean> {
  return (await copyKey({ ...entry, value }, `${name}/jobs/${id}`, { deletesSource: true })) === 'done';
}
