// Counters of /v2/stats/store, also part of every saved store. They count as etcd's do, its oddities included:
// see the comments at the places in store.ts where a refused request counts as a success.

/** Cumulative counters. A store that is recovered from a snapshot continues from the snapshot's counts. */
export class StoreStats {
  getsSuccess = 0;
  getsFail = 0;
  setsSuccess = 0;
  setsFail = 0;
  deleteSuccess = 0;
  deleteFail = 0;
  updateSuccess = 0;
  updateFail = 0;
  createSuccess = 0;
  createFail = 0;
  compareAndSwapSuccess = 0;
  compareAndSwapFail = 0;
  compareAndDeleteSuccess = 0;
  compareAndDeleteFail = 0;
  expireCount = 0;

  /** Counters for metrics. They start with this process, and are not saved. */
  readonly process = { getRecursiveSuccess: 0, getRecursiveFail: 0, watchRequests: 0 };
}

/** Saved and reported counters in etcd's order, `watchers` follows them. */
export const storeStatNames = [
  'getsSuccess',
  'getsFail',
  'setsSuccess',
  'setsFail',
  'deleteSuccess',
  'deleteFail',
  'updateSuccess',
  'updateFail',
  'createSuccess',
  'createFail',
  'compareAndSwapSuccess',
  'compareAndSwapFail',
  'compareAndDeleteSuccess',
  'compareAndDeleteFail',
  'expireCount',
] as const satisfies readonly (keyof StoreStats)[];

/** JSON of /v2/stats/store. */
export function storeStatsJson(stats: StoreStats, watchers: number): string {
  let text = '{';
  for (const name of storeStatNames) text += `"${name}":${stats[name]},`;
  return `${text}"watchers":${watchers}}`;
}

/** The counters of each kind of write: successes, failures. */
export const counterNames = {
  set: ['setsSuccess', 'setsFail'],
  create: ['createSuccess', 'createFail'],
  update: ['updateSuccess', 'updateFail'],
  delete: ['deleteSuccess', 'deleteFail'],
  compareAndSwap: ['compareAndSwapSuccess', 'compareAndSwapFail'],
  compareAndDelete: ['compareAndDeleteSuccess', 'compareAndDeleteFail'],
} as const;
