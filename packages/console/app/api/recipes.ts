// Finds locks, elections, semaphores, queues and schedules. Nothing lists them, so they are recognized by their keys.
import { type Bytes, prefixRange } from '@quorate/admin';
import { contestNamedBy, hasLockValue, type Recipe, readTick, recipeOf } from '../../src/model/recipes.ts';
import {
  LOCK_CHECK,
  MAX_CONTEST_CANDIDATES,
  MAX_LOCK_LEASES,
  MAX_RECIPE_SCAN_KEYS,
  MAX_SCHEDULE_CANDIDATES,
  SEARCH_BATCH_KEYS,
} from '../limits.ts';
import type { Entry } from './key-store.ts';
import { listLeaseIds, readLeases, unlessForbidden } from './leases.ts';
import { readableParts, readKeys, readRange, toEntry } from './v3-store.ts';

export interface Scan {
  readonly recipes: readonly Recipe[];
  readonly scanned: number;
  readonly isComplete: boolean;
  /** The prefix names a folder that has keys. A lock of that name would wait for them. */
  readonly isFolder?: boolean;
}

async function confirmSchedules(names: readonly Bytes[], signal: AbortSignal): Promise<Recipe[]> {
  const records = await readKeys(
    names.map((name) => `${name}/last`),
    {},
    signal,
  );
  return names
    .filter((_, at) => records[at] && readTick(records[at]))
    .map((name) => ({ type: 'schedule', name }));
}

/**
 * Finds the locks, elections and semaphores ("contests") of keys that are named `NAME/LEASE_ID`, even if they are no longer
 * attached to that lease. Applications use such names too, so the lease, the value or the history must confirm each one.
 */
async function confirmContests(keys: readonly Bytes[], signal: AbortSignal): Promise<Recipe[]> {
  const wasCaller = async ({ key, version, created }: Entry): Promise<boolean> => {
    if (version === 1) return false;
    // The first version may have been compacted.
    const [first] = await readKeys([key], { revision: created }, signal).catch(() => []);
    return recipeOf(key, first?.lease) !== undefined;
  };
  const recipes: Recipe[] = [];
  for (const entry of await readKeys(keys.slice(0, MAX_CONTEST_CANDIDATES), {}, signal))
    if (entry && (recipeOf(entry.key, entry.lease) || hasLockValue(entry) || (await wasCaller(entry))))
      recipes.push({ type: 'contest', name: contestNamedBy(entry.key)! });
  return recipes;
}

/** A contest whose callers would wait for one of these keys. The nearest folders are searched first. */
export async function findContestAbove(
  keys: readonly Bytes[],
  signal: AbortSignal,
): Promise<Recipe | undefined> {
  const names = new Set(
    keys.flatMap((key) => Array.from(key.matchAll(/(?!^)\//g), ({ index }) => key.slice(0, index)).reverse()),
  );
  for (const name of [...names].slice(0, LOCK_CHECK.folders)) {
    const options = { keys_only: true, limit: LOCK_CHECK.keys };
    const page = await readRange(prefixRange(`${name}/`), options, signal).catch(unlessForbidden);
    // Go by the key names and let `confirmContests` read the lease, because a keys-only response omits leases.
    const named = (page?.kvs ?? [])
      .map((kv) => toEntry(kv).key)
      .filter((key) => contestNamedBy(key) === name);
    const [contest] = await confirmContests(named.slice(0, 1), signal);
    if (contest !== undefined) return contest;
  }
  return undefined;
}

/** Reads the key names under a prefix. An idle queue or schedule has no lease by which it could be found. */
export async function scanRecipes(prefix: Bytes, signal: AbortSignal): Promise<Scan> {
  const recipes: Recipe[] = [];
  const schedules: Bytes[] = [];
  /** For each folder that may be a lock, an election or a semaphore, one key that is named like a caller's key. */
  const callers = new Map<Bytes, Bytes>();
  let scanned = 0;
  for (let { start, end } of readableParts(prefix)) {
    while (start < end && scanned < MAX_RECIPE_SCAN_KEYS) {
      const { kvs = [], more } = await readRange(
        { start, end },
        { keys_only: true, limit: SEARCH_BATCH_KEYS },
        signal,
      );
      scanned += kvs.length;
      for (const { key, lease } of kvs.map(toEntry)) {
        const [recipe, last] = [recipeOf(key, lease), recipes.at(-1)];
        if (recipe?.type === 'schedule') schedules.push(recipe.name);
        else if (recipe && (recipe.name !== last?.name || recipe.type !== last.type)) recipes.push(recipe);
        const folder = recipe ? undefined : contestNamedBy(key);
        if (folder !== undefined) callers.set(folder, key);
        // One job identifies its queue, so the next batch starts after the job's folder.
        start =
          recipe?.type === 'queue'
            ? prefixRange(key.slice(0, key.indexOf('/', recipe.name.length + 1) + 1)).end
            : `${key}\0`;
      }
      if (!more) break;
    }
  }
  return {
    recipes: recipes.concat(
      await confirmSchedules(schedules.slice(0, MAX_SCHEDULE_CANDIDATES), signal),
      await confirmContests([...callers.values()], signal),
    ),
    scanned,
    isComplete:
      scanned < MAX_RECIPE_SCAN_KEYS &&
      schedules.length <= MAX_SCHEDULE_CANDIDATES &&
      callers.size <= MAX_CONTEST_CANDIDATES,
  };
}

export interface Contenders {
  /** Oldest first. */
  readonly entries: readonly Entry[];
  readonly count: number;
}

export async function readContenders(name: Bytes, limit: number, signal: AbortSignal): Promise<Contenders> {
  const order = { sort_target: 'CREATE', sort_order: 'ASCEND', limit };
  const { kvs = [], count = 0 } = await readRange(prefixRange(`${name}/`), order, signal);
  return { entries: kvs.map(toEntry), count: Number(count) };
}

/** The recipes that are in use, at a cost that does not depend on the number of keys. `scanned` counts all leases. */
export async function findByLeases(prefix: Bytes, signal: AbortSignal): Promise<Scan> {
  const ids = (await listLeaseIds().catch(unlessForbidden)) ?? [];
  const leases = await readLeases(ids.slice(0, MAX_LOCK_LEASES), signal);
  const named = prefix
    ? await readRange(prefixRange(`${prefix}/`), { limit: 1 }, signal).catch(unlessForbidden)
    : undefined;
  const recipes = [
    ...leases.flatMap(({ id, keys = [] }) => keys.map((key) => ({ key, lease: id }))),
    ...(named?.kvs ?? []).map(toEntry),
  ]
    .flatMap(({ key, lease }) => (key.startsWith(prefix) && recipeOf(key, lease)) || [])
    .filter(({ type }) => type !== 'schedule');
  const led = new Set(recipes.flatMap(({ name }) => /^(.*)\/leader$/s.exec(name)?.[1] ?? []));
  const schedules = (await confirmSchedules([...led], signal).catch(unlessForbidden)) ?? [];
  return {
    recipes: [...recipes, ...schedules],
    isFolder: Boolean(named?.kvs?.length),
    scanned: ids.length,
    isComplete: ids.length <= MAX_LOCK_LEASES,
  };
}
