// The v2 tree: etcd's actions, indexes, errors and events. Pure and deterministic: it owns no clock. `nowMs` (Unix
// milliseconds) only fills the `ttl` of events; when a node expires is decided by the time in a SYNC log entry.

import { assert, StringMap, StringSet } from '@quorate/base';
import { type CaptureScope, TreeCapture } from './capture.ts';
import { V2Error, V2ErrorCode } from './errors.ts';
import { NodeView, type V2Action, V2Event, type V2Result } from './event.ts';
import { EventHistory } from './event-history.ts';
import { type ExpireTime, ttlSeconds } from './expire-time.ts';
import { Inventory } from './inventory.ts';
import { minExpirationSeconds, storeVersion } from './limits.ts';
import { ListingJob } from './listing.ts';
import { type Expected, type Found, find, findExpected, growthOf } from './lookup.ts';
import { listingOf, TreeNode, viewOf } from './node.ts';
import { cleanPath } from './path.ts';
import { recoverStore } from './recover.ts';
import type { KeyTrim } from './render.ts';
import { SaveJob } from './save.ts';
import { ownText } from './size.ts';
import { counterNames, StoreStats, storeStatsJson } from './stats.ts';
import { type V2Watcher, WatcherHub } from './watcher-hub.ts';

export type { Expected };

/** Expiration of a write. */
export interface TtlOptions {
  /** `undefined`: the node becomes permanent. */
  readonly expiration: ExpireTime | undefined;
  /** Keep the value, and do not notify watchers. */
  readonly refresh: boolean;
}

/** A permanent write that is not a refresh. */
export const permanent: TtlOptions = { expiration: undefined, refresh: false };

/**
 * The v2 store. Operations return an event or a V2Error, and never throw because of a bad request. Paths are cleaned and treated
 * as absolute.
 */
export class V2Store {
  /** Directories that exist from the start and cannot be changed, `/` included. */
  readonly #readOnly: ReadonlySet<string>;
  readonly #namespaces: readonly string[];
  #root: TreeNode;
  #index = 0;
  #stats = new StoreStats();
  readonly #hub: WatcherHub;
  #inventory: Inventory;
  /** Walks in progress that must go on seeing the tree as it was when they began. */
  readonly #captures = new Set<TreeCapture>();

  /**
   * @param namespaces top-level directories made at index 0; etcd makes `/0` (cluster) and `/1` (keys)
   * @param options `historyBytes` limits the size of the event history
   */
  constructor(
    namespaces: readonly string[] = ['/0', '/1'],
    options: { readonly historyBytes?: number } = {},
  ) {
    this.#hub = new WatcherHub(options.historyBytes);
    this.#namespaces = namespaces;
    this.#readOnly = new StringSet([...namespaces, '/']);
    this.#root = emptyRoot();
    this.#inventory = new Inventory(this.#root);
    for (const namespace of namespaces) this.#addNamespace(namespace);
  }

  /** Index of the last change. */
  get index(): number {
    return this.#index;
  }

  /** Version of the store's format. */
  get version(): number {
    return storeVersion;
  }

  /** Whether some node has a TTL: only then is SYNC proposed. */
  get hasTtlKeys(): boolean {
    return this.nextExpiration !== undefined;
  }

  /** When the next node expires. */
  get nextExpiration(): ExpireTime | undefined {
    return this.#inventory.nextToExpire()?.expiration;
  }

  /** The time for the next SYNC entry: `now`, or earlier if too many nodes are due for one entry. Undefined if none is. */
  expiryCutoff(now: ExpireTime): ExpireTime | undefined {
    return this.#inventory.expiryCutoff(now);
  }

  /** The memory that the tree costs (see size.ts). */
  get sizeBytes(): number {
    return this.#inventory.sizeBytes;
  }

  /** 32 bits that depend on the keys, users and roles. Undefined until `sweep` has released all deleted directories. */
  get digest(): number | undefined {
    return this.#inventory.digest;
  }

  /** The total size of the nodes that were replaced or deleted so far. */
  get releasedBytes(): number {
    return this.#inventory.releasedBytes;
  }

  /** By how much writing a value would change `sizeBytes`, missing directories included. */
  growthOf(path: string, value: string): number {
    return growthOf(this.#root, path, value);
  }

  /**
   * Releases more of a large deleted directory. This changes `sizeBytes` and `digest`, but not the tree.
   * @returns whether to call again
   */
  sweep(): boolean {
    return this.#inventory.sweep();
  }

  /** Watchers waiting. */
  get watcherCount(): number {
    return this.#hub.count;
  }

  /** Counters, live. */
  get stats(): Readonly<StoreStats> {
    return this.#stats;
  }

  /** JSON of /v2/stats/store. */
  statsJson(): string {
    return storeStatsJson(this.#stats, this.#hub.count);
  }

  /** The value at a path, for internal use. It is not counted in the statistics, which cover only clients' reads. */
  valueAt(path: string): string | undefined {
    const found = this.#find(cleanPath(path));
    return found instanceof V2Error ? undefined : found.value;
  }

  /** The names in a directory, hidden ones included. Like `valueAt`, it is not counted in the statistics. */
  childNames(path: string): string[] {
    const found = this.#find(cleanPath(path));
    return found instanceof V2Error ? [] : [...(found.children?.keys() ?? [])];
  }

  /** Whether there is nothing below a path. */
  isEmpty(path: string): boolean {
    const found = this.#find(cleanPath(path));
    return found instanceof V2Error || (found.children?.size ?? 0) === 0;
  }

  /** Skips indexes, so that the next change has `index + 1`. This clears the history, which must not have gaps. */
  advanceTo(index: number): void {
    if (index <= this.#index) return;
    this.#index = index;
    this.#hub.clearHistory();
  }

  /**
   * Returns a node. For a directory, it includes the children or, if `recursive`, all descendants, except hidden ones. If there
   * are more than `maxNodes`, the event is `partial`, and beginListing can produce the listing in slices.
   */
  get(
    path: string,
    recursive: boolean,
    sorted: boolean,
    nowMs: number,
    maxNodes: number = Number.POSITIVE_INFINITY,
  ): V2Result {
    const found = this.#find(cleanPath(path));
    if (found instanceof V2Error) {
      this.#stats.getsFail++;
      if (recursive) this.#stats.process.getRecursiveFail++;
      return found;
    }
    this.#stats.getsSuccess++;
    if (recursive) this.#stats.process.getRecursiveSuccess++;
    const listing = listingOf(found, recursive, sorted, nowMs, maxNodes);
    if (listing !== undefined) return new V2Event('get', listing, undefined, this.#index, false);
    return new V2Event('get', viewOf(found, undefined, nowMs), undefined, this.#index, false, true);
  }

  /**
   * Starts a job that produces the sorted JSON of a get in slices, showing the tree as it is now. Call it after a `partial` get,
   * which has already been counted in the statistics. `trim` is the number of leading characters to remove from each key.
   */
  beginListing(path: string, recursive: boolean, trim: KeyTrim, nowMs: number): ListingJob | V2Error {
    const found = this.#find(cleanPath(path));
    if (found instanceof V2Error) return found;
    const scope = recursive ? 'visible' : 'visibleChildren';
    return new ListingJob(this.beginCapture(found, scope), this.#index, nowMs, trim);
  }

  /** Creates a file or directory, and any missing parents. Fails if the path exists. */
  create(path: string, dir: boolean, value: string, ttl: TtlOptions, nowMs: number): V2Result {
    return this.#counted('create', this.#put('create', cleanPath(path), dir, value, ttl.expiration, nowMs));
  }

  /** Creates a child named after the new index (`%020d`), so that names sort in the order of creation. */
  createInOrder(path: string, dir: boolean, value: string, ttl: TtlOptions, nowMs: number): V2Result {
    const name = String(this.#index + 1).padStart(20, '0');
    const full = cleanPath(`${path}/${name}`);
    return this.#counted('create', this.#put('create', full, dir, value, ttl.expiration, nowMs));
  }

  /** Creates a file or directory, or replaces a file by it. */
  set(path: string, dir: boolean, value: string, ttl: TtlOptions, nowMs: number): V2Result {
    return this.#counted('set', this.#set(cleanPath(path), dir, value, ttl, nowMs));
  }

  /** Changes value and TTL of a file, or the TTL of a directory. */
  update(path: string, value: string, ttl: TtlOptions, nowMs: number): V2Result {
    const clean = cleanPath(path);
    // etcd counts this refusal as a success, and likewise the refusal of a value for a directory below.
    if (this.#readOnly.has(clean)) return this.#counted('update', this.#readOnlyError(), true);
    const node = this.#find(clean);
    if (node instanceof V2Error) return this.#counted('update', node);
    const isDir = node.children !== undefined;
    if (isDir && value !== '') {
      return this.#counted('update', new V2Error(V2ErrorCode.notFile, clean, this.#index), true);
    }
    const prev = viewOf(node, undefined, nowMs);
    const index = ++this.#index;
    const newValue = isDir ? undefined : ttl.refresh ? node.value : ownText(value);
    if (newValue === undefined) this.#retime(node, ttl.expiration);
    else this.#rewrite(node, newValue, index, ttl.expiration);
    const event = writeEvent('update', prev, newValue, index, ttl, nowMs);
    return this.#counted('update', this.#publish(event));
  }

  /** Changes a file that has the expected value and index. */
  compareAndSwap(path: string, expected: Expected, value: string, ttl: TtlOptions, nowMs: number): V2Result {
    const clean = cleanPath(path);
    // etcd counts this refusal as a success.
    if (this.#readOnly.has(clean)) return this.#counted('compareAndSwap', this.#readOnlyError(), true);
    const node = findExpected(this.#root, this.#index, clean, expected);
    if (node instanceof V2Error) return this.#counted('compareAndSwap', node);
    const prev = viewOf(node, undefined, nowMs);
    const index = ++this.#index;
    const newValue = ttl.refresh ? node.value : ownText(value);
    this.#rewrite(node, newValue, index, ttl.expiration);
    const event = writeEvent('compareAndSwap', prev, newValue, index, ttl, nowMs);
    return this.#counted('compareAndSwap', this.#publish(event));
  }

  /** Deletes a file; a directory when `dir`, with all below it when `recursive` (which implies `dir`). */
  delete(path: string, dir: boolean, recursive: boolean, nowMs: number): V2Result {
    const clean = cleanPath(path);
    // etcd counts this refusal as a success.
    if (this.#readOnly.has(clean)) return this.#counted('delete', this.#readOnlyError(), true);
    const node = this.#find(clean);
    if (node instanceof V2Error) return this.#counted('delete', node);
    if (node.children !== undefined && !recursive) {
      if (!dir) return this.#counted('delete', new V2Error(V2ErrorCode.notFile, node.path, this.#index));
      if (node.children.size > 0) {
        return this.#counted('delete', new V2Error(V2ErrorCode.dirNotEmpty, node.path, this.#index));
      }
    }
    const event = this.#removeAndTell('delete', node, nowMs);
    this.sweep();
    return this.#counted('delete', event);
  }

  /** Deletes a file that has the expected value and index. */
  compareAndDelete(path: string, expected: Expected, nowMs: number): V2Result {
    const node = findExpected(this.#root, this.#index, cleanPath(path), expected);
    if (node instanceof V2Error) {
      // etcd counts every error except a missing key as a success.
      const missing = node.errorCode === V2ErrorCode.keyNotFound || node.errorCode === V2ErrorCode.notDir;
      return this.#counted('compareAndDelete', node, !missing);
    }
    return this.#counted('compareAndDelete', this.#removeAndTell('compareAndDelete', node, nowMs));
  }

  /** Removes every node that has expired by `cutoff`. It must be called only to apply a SYNC entry, with that entry's time. */
  deleteExpired(cutoff: ExpireTime, nowMs: number): void {
    for (;;) {
      const node = this.#inventory.nextToExpire(cutoff);
      if (node === undefined) break;
      this.#stats.expireCount++;
      this.#removeAndTell('expire', node, nowMs);
    }
    this.sweep();
  }

  /**
   * Watches a path and, if `recursive`, its descendants, starting at index `since` (0 means now). The first matching event in the
   * history is buffered immediately. A `stream` watch gets all matching past events and then continues.
   */
  watch(path: string, recursive: boolean, stream: boolean, since: number): V2Watcher | V2Error {
    this.#stats.process.watchRequests++;
    const from = since === 0 ? this.#index + 1 : since;
    return this.#hub.watch(cleanPath(path), recursive, stream, from, this.#index);
  }

  /** Starts saving the store as it is now; the job is driven in slices while the store goes on changing. */
  beginSave(): SaveJob {
    const capture = this.beginCapture(this.#root, 'all');
    return new SaveJob(capture, this.#hub.history.clone(), this.#index, this.#stats, this.#hub.count);
  }

  /** The whole store as JSON, as Go etcd saves it. For small stores and tests; others use beginSave. */
  save(): Uint8Array {
    return this.beginSave().finish();
  }

  /**
   * Replaces the contents with a store that Quorate or Go etcd saved. Watchers remain registered, and receive their events from
   * the new history. If the data is invalid, the store is unchanged. @throws RangeError
   */
  recover(saved: Uint8Array): void {
    const state = recoverStore(saved);
    const seenIndex = this.#index;
    this.#root = state.root;
    this.#index = state.index;
    this.#stats = state.stats;
    this.#inventory = new Inventory(state.root);
    for (const namespace of this.#namespaces) {
      if (this.#find(namespace) instanceof V2Error) this.#addNamespace(namespace);
    }
    this.#hub.recover(state.history, seenIndex, state.index);
  }

  /** @internal For a restore. A wait for a skipped or earlier index fails after the next write, because the history is cleared. */
  skipIndexes(count: number): void {
    if (count === 0) return;
    this.#index += count;
    this.#hub.recover(new EventHistory(), this.#index, this.#index);
  }

  /** @internal A walk over a subtree that sees it as it is now, however long it takes. */
  beginCapture(top: TreeNode, scope: CaptureScope): TreeCapture {
    const capture: TreeCapture = new TreeCapture(top, scope, this.#index, () =>
      this.#captures.delete(capture),
    );
    this.#captures.add(capture);
    return capture;
  }

  #addNamespace(path: string): void {
    const name = path.slice(1);
    assert(
      path.startsWith('/') && name !== '' && !name.includes('/'),
      'a namespace is one segment below the root',
    );
    this.#insert(new TreeNode(path, name, this.#root, '', new StringMap(), 0, 0, undefined));
  }

  #insert(node: TreeNode): void {
    this.#childrenOf(node.parent as TreeNode).set(node.name, node);
    this.#inventory.add(node);
  }

  #childrenOf(dir: TreeNode): Map<string, TreeNode> {
    assert(dir.children !== undefined, 'only directories have children');
    return dir.children;
  }

  #readOnlyError(): V2Error {
    return new V2Error(V2ErrorCode.rootReadOnly, '/', this.#index);
  }

  #find(path: string): Found {
    return find(this.#root, this.#index, path);
  }

  #set(path: string, dir: boolean, value: string, ttl: TtlOptions, nowMs: number): V2Result {
    if (!ttl.refresh) return this.#put('set', path, dir, value, ttl.expiration, nowMs);
    const node = this.#find(path);
    if (node instanceof V2Error) return node;
    return this.#put('set', path, dir, node.value, ttl.expiration, nowMs, true);
  }

  /** create and set: puts a new node at the path, making directories on the way. */
  #put(
    action: 'create' | 'set',
    givenPath: string,
    dir: boolean,
    value: string,
    wanted: ExpireTime | undefined,
    nowMs: number,
    refresh = false,
  ): V2Result {
    const path = ownText(givenPath);
    if (this.#readOnly.has(path)) return this.#readOnlyError();
    const expiration = wanted !== undefined && wanted.seconds < minExpirationSeconds ? undefined : wanted;
    const index = this.#index + 1;
    const nameAt = path.lastIndexOf('/') + 1;
    const parent = this.#makeDirs(path, nameAt - 1, index);
    if (parent instanceof V2Error) {
      // Only a create fails here, and it also counts as a failed set. A set has already failed when it looked up the old node.
      if (action === 'create') this.#stats.setsFail++;
      return parent;
    }
    const name = path.slice(nameAt);
    const old = this.#childrenOf(parent).get(name);
    let prev: NodeView | undefined;
    if (old !== undefined) {
      if (action === 'create') return new V2Error(V2ErrorCode.nodeExist, path, this.#index);
      if (old.children !== undefined) return new V2Error(V2ErrorCode.notFile, path, this.#index);
      prev = viewOf(old, undefined, nowMs);
      this.#noteRemoved(old);
    }
    const children = dir ? new StringMap<TreeNode>() : undefined;
    const text = dir ? '' : ownText(value);
    const node = new TreeNode(path, name, parent, text, children, index, index, expiration);
    this.#insert(node);
    this.#index = index;
    const event = new V2Event(action, viewOf(node, undefined, nowMs), prev, index, refresh);
    return this.#publish(event);
  }

  /** Returns the directory at `path[0, end)`, and creates any that are missing. Creates nothing if a file is in the way. */
  #makeDirs(path: string, end: number, index: number): Found {
    let node = this.#root;
    let start = 1;
    let copy = '';
    while (start < end) {
      const slash = path.indexOf('/', start);
      const stop = slash === -1 || slash > end ? end : slash;
      const name = path.slice(start, stop);
      let child = this.#childrenOf(node).get(name);
      if (child === undefined) {
        // A directory may outlive the long key that created it, and a slice of that key would keep all of it in memory. So slice
        // the directory's path from a copy that is at most twice as long as the path.
        if (copy.length < stop) copy = ownText(path.slice(0, 2 * stop));
        child = new TreeNode(
          copy.slice(0, stop),
          copy.slice(start, stop),
          node,
          '',
          new StringMap(),
          index,
          index,
          undefined,
        );
        this.#insert(child);
      } else if (child.children === undefined) {
        return new V2Error(V2ErrorCode.notDir, child.path, this.#index);
      }
      node = child;
      start = stop + 1;
    }
    return node;
  }

  /** Puts a new version of a file in the place of the old one. */
  #rewrite(old: TreeNode, value: string, index: number, expiration: ExpireTime | undefined): void {
    const { path, name, parent, createdIndex } = old;
    this.#noteRemoved(old);
    this.#insert(new TreeNode(path, name, parent, value, undefined, createdIndex, index, expiration));
  }

  /** Changes the TTL of a directory. */
  #retime(dir: TreeNode, expiration: ExpireTime | undefined): void {
    for (const capture of this.#captures) capture.noteRetimed(dir);
    this.#inventory.retime(dir, expiration);
  }

  #noteRemoved(node: TreeNode): void {
    this.#inventory.remove(node);
    if (this.#captures.size === 0) return;
    for (const capture of this.#captures) capture.noteRemoved(node);
  }

  /** Takes a node and all below it out of the tree and tells the watchers of every path that went away. */
  #removeAndTell(action: 'delete' | 'compareAndDelete' | 'expire', node: TreeNode, nowMs: number): V2Event {
    const prev = viewOf(node, undefined, nowMs);
    const index = ++this.#index;
    const isDir = action !== 'compareAndDelete' && node.children !== undefined;
    const gone = new NodeView(node.path, undefined, isDir, undefined, index, node.createdIndex, undefined, 0);
    const event = new V2Event(action, gone, prev, index, false);
    if (isDir) this.#hub.notifyBelow(event, node, (path) => !(this.#find(path) instanceof V2Error));
    this.#childrenOf(node.parent as TreeNode).delete(node.name);
    this.#noteRemoved(node);
    return this.#publish(event);
  }

  /** Adds an event to the history and, unless it is a refresh, notifies the watchers. */
  #publish(event: V2Event): V2Event {
    if (event.refresh) this.#hub.record(event);
    else this.#hub.notify(event);
    return event;
  }

  #counted(
    kind: keyof typeof counterNames,
    result: V2Result,
    countsAsSuccess = !(result instanceof V2Error),
  ): V2Result {
    this.#stats[counterNames[kind][countsAsSuccess ? 0 : 1]]++;
    return result;
  }
}

/** The event of a change to an existing node. */
function writeEvent(
  action: V2Action,
  prev: NodeView,
  value: string | undefined,
  index: number,
  { expiration, refresh }: TtlOptions,
  nowMs: number,
): V2Event {
  const left = expiration === undefined ? 0 : ttlSeconds(expiration, nowMs);
  const view = new NodeView(prev.key, value, prev.dir, undefined, index, prev.createdIndex, expiration, left);
  return new V2Event(action, view, prev, index, refresh);
}

function emptyRoot(): TreeNode {
  return new TreeNode('/', '', undefined, '', new StringMap(), 0, 0, undefined);
}
