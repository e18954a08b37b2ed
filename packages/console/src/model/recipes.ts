// Reads the keys of the client's recipes (packages/client/src/recipes), and of etcd's own locks and elections.
import { type Bytes, hexId, toText } from '@quorate/admin';

export interface Recipe {
  /** A `contest` is a lock, an election or a semaphore, which all keep one key for each caller. */
  readonly type: 'contest' | 'queue' | 'schedule';
  readonly name: Bytes;
}

export interface StoredKey {
  readonly key: Bytes;
  readonly value: Bytes;
  readonly version?: number;
  /** Decimal. */
  readonly lease?: string | undefined;
}

const JOB_SUFFIX =
  /\/(?:jobs|claims|deliveries|pushed|dead|delayed\/\d{15})\/\d{17}-[0-9a-f]{16}(?:\.[^/]+)?$/;

/** The recipe that a key may belong to. A schedule is confirmed only by `readTick`. */
export function recipeOf(key: Bytes, lease: string | undefined): Recipe | undefined {
  const job = JOB_SUFFIX.exec(key);
  if (job !== null) return { type: 'queue', name: key.slice(0, job.index) };
  const name = key.slice(0, key.lastIndexOf('/'));
  if (key.endsWith('/last')) return { type: 'schedule', name };
  return lease !== undefined && key.endsWith(`/${hexId(lease)}`) ? { type: 'contest', name } : undefined;
}

/** The contest that a key would belong to if it had the lease that its name suggests. Generated IDs are never short. */
export function contestNamedBy(key: Bytes): Bytes | undefined {
  return /^(.*)\/[1-9a-f][0-9a-f]{11,15}$/s.exec(key)?.[1];
}

/** Whether a lock or a semaphore could have written this value. */
export const hasLockValue = (key: StoredKey): boolean => key.value === '' || permitsOf(key) > 0;

/** Sorted, without duplicates, and without the contests that are part of a queue or a schedule. */
export function distinctRecipes(found: readonly Recipe[]): Recipe[] {
  const recipes = new Map(found.map((recipe) => [`${recipe.name}\0${recipe.type}`, recipe]));
  for (const { type, name } of found)
    if (type !== 'contest') recipes.delete(`${name}/${type === 'queue' ? 'idle' : 'leader'}\0contest`);
  return [...recipes.keys()].sort().map((id) => recipes.get(id)!);
}

export type Standing = 'holds' | 'waits' | 'unknown';

export interface Contest {
  readonly kind: 'Election' | 'Semaphore' | 'Lock or semaphore';
  /** Each number of permits that a caller has recorded. */
  readonly permits: readonly number[];
  /**
   * For each key, whether its caller holds the lock, leadership or permit, or waits for it; `unknown` if the keys do not show
   * that.
   */
  readonly standings: readonly Standing[];
}

const permitsOf = ({ value }: StoredKey): number => Number(/^permits=([1-9]\d*)$/.exec(value)?.[1] ?? 0);
const gotPermit = ({ value, version = 1 }: StoredKey): boolean => value === '' && version > 1;

/**
 * A semaphore's `acquire` writes `permits=N`, and empties its key if it gets the permit after a wait. `tryAcquire` and
 * clients of 0.3 write the same empty key as a lock.
 * @param keys everything under `name/`, oldest first. Callers also wait for keys that are not theirs.
 */
export function readContest(name: Bytes, keys: readonly StoredKey[]): Contest {
  const own = keys.filter(({ key, lease }) => lease !== undefined && key === `${name}/${hexId(lease)}`);
  if (own.some((key) => key.value !== '' && !permitsOf(key)))
    return { kind: 'Election', permits: [], standings: keys.map((_, at) => (at === 0 ? 'holds' : 'waits')) };
  const permits = [...new Set(own.map(permitsOf).filter(Boolean))].sort((a, b) => a - b);
  const lastGranted = keys.findLastIndex((key) => gotPermit(key) && own.includes(key));
  const standings = keys.map((key, at): Standing => {
    if (permitsOf(key)) return at < permitsOf(key) ? 'holds' : 'waits';
    return at < (permits[0] ?? 1) || at <= lastGranted ? 'holds' : 'unknown';
  });
  return {
    kind: permits.length > 0 || lastGranted >= 0 ? 'Semaphore' : 'Lock or semaphore',
    permits,
    standings,
  };
}

export interface Tick {
  readonly timeMs: number;
  readonly meaning: 'tick' | 'creation' | 'either';
}

/** Parses a schedule's `last` key, which holds the creation time until the first tick. Only ticks always fall on whole seconds. */
export function readTick({ value, version }: StoredKey): Tick | undefined {
  const timeMs = Date.parse(
    /^(\d{4}-\d\d-\d\dT[\d:]{8}\.\d{3}Z) -?[0-9a-f]{1,16}( |$)/.exec(value)?.[1] ?? '',
  );
  if (Number.isNaN(timeMs)) return undefined;
  return { timeMs, meaning: timeMs % 1000 !== 0 ? 'creation' : version === 1 ? 'either' : 'tick' };
}

export interface DeadLetter {
  /** The last error, and then its causes. */
  readonly errors: readonly string[];
  readonly deliveries: number;
  readonly failedAtMs: number;
  readonly value: Bytes;
}

/** Undefined unless the value is a line of JSON about the failure, followed by the job. */
export function readDeadLetter(stored: Bytes): DeadLetter | undefined {
  const end = stored.indexOf('\n');
  try {
    const header = JSON.parse(toText(stored.slice(0, end + 1)) ?? '');
    const { error, causes = [], deliveries, failedAtMs } = header;
    if (typeof error !== 'string' || typeof deliveries !== 'number' || typeof failedAtMs !== 'number')
      return undefined;
    const errors = [header, ...causes].map(
      (one) => `${one.error}${one.code === undefined ? '' : ` (${one.code})`}`,
    );
    return { errors, deliveries, failedAtMs, value: stored.slice(end + 1) };
  } catch {
    return undefined;
  }
}
