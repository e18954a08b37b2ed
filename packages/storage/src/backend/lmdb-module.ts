// The part of the npm package `lmdb` that is used here. Its own declarations do not pass the strict compiler (an
// `export =` in a module), so it is loaded by name and described here.
import { constants } from 'node:os';
import { FatalError } from '@quorate/base';
import { loadAddon, openCloseOnExec, withSemaphoreSlot } from '@quorate/host';

/** A pinned snapshot. */
export interface LmdbTransaction {
  done(): void;
}

export interface LmdbRangeOptions {
  start?: Uint8Array;
  /** Exclusive. */
  end?: Uint8Array;
  limit?: number;
  reverse?: boolean;
  transaction?: LmdbTransaction;
}

export interface LmdbTreeStats {
  readonly treeBranchPageCount: number;
  readonly treeLeafPageCount: number;
  readonly overflowPages: number;
  readonly entryCount: number;
}

export interface LmdbStats extends LmdbTreeStats {
  readonly pageSize: number;
  readonly lastPageNumber: number;
  readonly mapSize: number;
  readonly root: LmdbStats;
  readonly free: LmdbStats;
}

/** One named database with binary keys and values. */
export interface LmdbDatabase {
  /** A copy of the value. */
  getBinary(key: Uint8Array): Uint8Array | undefined;
  /** The value, in a buffer that the next read overwrites. The buffer's `length` is the length of the value. */
  getBinaryFast(key: Uint8Array): Uint8Array | undefined;
  getRange(options: LmdbRangeOptions): Iterable<{ readonly key: Uint8Array; readonly value: Uint8Array }>;
  getKeys(options: LmdbRangeOptions): Iterable<Uint8Array>;
  /** Inside transactionSync. @returns whether it was done (with `append`: the key is the greatest) */
  putSync(key: Uint8Array, value: Uint8Array, options?: { readonly append: boolean }): boolean;
  removeSync(key: Uint8Array): boolean;
  getStats(): LmdbStats;
  /** The native handle. `stat` is the cheap part of `getStats`, and needs the transaction that `getStats` opens. */
  readonly db: { stat(): LmdbTreeStats };
}

export interface LmdbRoot extends LmdbDatabase {
  readonly status: string;
  /** The native handle, which its databases share. */
  readonly env?: unknown;
  openDB(name: string, options: Record<string, unknown>): LmdbDatabase;
  /** Runs `action` in one transaction and commits it; aborts and throws when it throws or the commit fails. */
  transactionSync<T>(action: () => T): T;
  useReadTransaction(): LmdbTransaction;
  resetReadTxn(): void;
  close(): Promise<void>;
}

interface LmdbModule {
  /** The last database that was opened under each name. lmdb never reads or removes them. */
  readonly allDbs: Map<string, Pick<LmdbRoot, 'env'>>;
  /** A transaction whose action returns this is aborted. */
  readonly ABORT: unknown;
  /** Wraps a value that is to be stored as it is. Only `putSync` can use the result. */
  asBinary(value: Uint8Array): Uint8Array;
  open(options: Record<string, unknown>): LmdbRoot;
}

let loaded: LmdbModule | undefined;

/** @throws FatalError */
export function loadLmdb(): LmdbModule {
  loaded ??= loadAddon('lmdb') as LmdbModule;
  return loaded;
}

/** LMDB passes on the errors of macOS's semaphores without saying where they come from. */
function semaphoreAdvice({ code, message }: { code?: unknown; message?: unknown }): string | undefined {
  const { EINVAL, ENOSYS, EPERM } = constants.errno;
  if (code === EINVAL)
    return 'the process may hold too many; run fewer members in it, or raise kern.sysv.semume';
  if ((code === EPERM || code === ENOSYS) && String(message).includes('setup locks'))
    return 'a sandbox may forbid them; allow them, or run outside the sandbox';
  return undefined;
}

/**
 * Every call that takes LMDB's write lock goes through here: `open`, `openDB` and `transactionSync`. Calls must not be nested.
 * @throws what `action` throws, and FatalError if macOS refuses the lock
 */
export function locking<T>(action: () => T): T {
  try {
    return withSemaphoreSlot(action);
  } catch (cause) {
    const advice = process.platform === 'darwin' ? semaphoreAdvice(cause as Error) : undefined;
    if (advice === undefined) throw cause;
    throw new FatalError(
      `cannot lock the store: ${(cause as Error).message}; on macOS it uses System V semaphores, and ${advice}`,
      { cause },
    );
  }
}

/** Runs `action` in a write transaction. @throws as `locking` does */
export function transact(root: LmdbRoot, action: () => unknown): void {
  locking(() => root.transactionSync(action));
}

/** Opens an environment. @throws what LMDB reports, and FatalError if its addon cannot be loaded */
export function openLmdb(dataFile: string, options: Record<string, unknown>): LmdbRoot {
  const { open } = loadLmdb();
  return openCloseOnExec(dataFile, () => locking(() => open(options)));
}

/** `putSync` for any bytes. lmdb takes only instances of the global Uint8Array, which jsdom replaces in an application's tests. */
export function putBytes(
  database: LmdbDatabase,
  key: Uint8Array,
  value: Uint8Array,
  options?: { readonly append: boolean },
): boolean {
  const accepted = value instanceof globalThis.Uint8Array ? value : loadLmdb().asBinary(value);
  return database.putSync(key, accepted, options);
}

/**
 * Makes the next transaction load its free pages from the file. lmdb (as of 3.5.9) keeps them in memory until a transaction is
 * aborted. It checks that whole list at each commit, loads no newly freed pages once it is full, and does not save every change to it.
 */
export function unloadFreeList(root: LmdbRoot): void {
  transact(root, () => loadLmdb().ABORT);
}

/** Closes an environment and unregisters its databases, whose callbacks would keep its owner in memory. */
export function closeLmdb(root: LmdbRoot): Promise<void> {
  for (const [name, { env }] of loaded?.allDbs ?? []) if (env === root.env) loaded?.allDbs.delete(name);
  return root.close();
}
