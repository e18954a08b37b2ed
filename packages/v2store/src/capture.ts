// Walks a subtree over many event loop turns, and shows it as it was when the walk began, although the tree keeps changing. Files
// are never modified in place and every change has a new index, so a node's indexes show whether it is newer than the walk. The
// store reports the nodes that it removes before the walk reaches them. Nothing is copied up front.

import { assert, Heap, type HeapItem } from '@quorate/base';
import type { ExpireTime } from './expire-time.ts';
import { sortRunChars, sortRunLength } from './limits.ts';
import { byName, costOf, type TreeNode } from './node.ts';
import { isHiddenName } from './path.ts';

/** Receiver of a walk, in depth-first order with children in byte order of their names. */
export interface CaptureVisitor {
  /** `expiration` is the one at the time of the capture: a directory's may have changed since. */
  enter(node: TreeNode, expiration: ExpireTime | undefined, firstChild: boolean): void;
  leave(node: TreeNode): void;
}

/** The nodes that a walk visits: all descendants, all that are not hidden, or only the direct children that are not hidden. */
export type CaptureScope = 'all' | 'visible' | 'visibleChildren';

/** One directory being walked. */
interface Frame {
  readonly dir: TreeNode;
  readonly order: SortedNodes;
  first: boolean;
}

/** A walk in progress. Must be driven to its end or closed: until then the store reports changes to it. */
export class TreeCapture {
  readonly #index: number;
  readonly #top: TreeNode;
  readonly #scope: CaptureScope;
  readonly #onClose: () => void;
  readonly #removed = new Map<TreeNode, TreeNode[]>();
  readonly #retimed = new Map<TreeNode, ExpireTime | undefined>();
  /** Directories whose children have been collected. Later removals from them do not affect the walk. */
  readonly #collected = new Set<TreeNode>();
  readonly #stack: Frame[] = [];
  #started = false;
  #closed = false;

  constructor(top: TreeNode, scope: CaptureScope, index: number, onClose: () => void) {
    this.#top = top;
    this.#scope = scope;
    this.#index = index;
    this.#onClose = onClose;
  }

  /** Called when the store removes `node` from its directory or replaces it. */
  noteRemoved(node: TreeNode): void {
    const parent = node.parent as TreeNode;
    if (this.#isNewer(node) || this.#collected.has(parent)) return;
    const list = this.#removed.get(parent);
    if (list === undefined) this.#removed.set(parent, [node]);
    else list.push(node);
  }

  /** The store is about to change the expiration of a directory. */
  noteRetimed(dir: TreeNode): void {
    if (!this.#isNewer(dir) && !this.#retimed.has(dir)) this.#retimed.set(dir, dir.expiration);
  }

  /**
   * Visits about `nodes` more nodes, or fewer if they are large. @returns whether the walk is complete, which closes the capture
   */
  step(nodes: number, visitor: CaptureVisitor): boolean {
    assert(!this.#closed, 'a capture is not walked after its end');
    let left = nodes;
    if (!this.#started) {
      this.#started = true;
      this.#enter(this.#top, true, visitor);
    }
    for (let frame = this.#stack.at(-1); frame !== undefined; frame = this.#stack.at(-1)) {
      if (left <= 0) return false;
      if (!frame.order.ready) {
        frame.order.prepare();
        left -= sortRunLength;
        continue;
      }
      const child = frame.order.next();
      if (child === undefined) {
        left--;
        this.#stack.pop();
        visitor.leave(frame.dir);
      } else {
        left -= costOf(child);
        const first = frame.first;
        frame.first = false;
        this.#enter(child, first, visitor);
      }
    }
    this.close();
    return true;
  }

  /** Ends the walk, whether or not it is complete. */
  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#removed.clear();
    this.#retimed.clear();
    this.#collected.clear();
    this.#stack.length = 0;
    this.#onClose();
  }

  #isNewer(node: TreeNode): boolean {
    return node.modifiedIndex > this.#index;
  }

  #enter(node: TreeNode, first: boolean, visitor: CaptureVisitor): void {
    const expiration = this.#retimed.has(node) ? this.#retimed.get(node) : node.expiration;
    visitor.enter(node, expiration, first);
    const opens = this.#scope !== 'visibleChildren' || node === this.#top;
    if (node.children === undefined || !opens) visitor.leave(node);
    else
      this.#stack.push({
        dir: node,
        order: new SortedNodes(this.#collect(node, node.children)),
        first: true,
      });
  }

  #collect(dir: TreeNode, children: Map<string, TreeNode>): TreeNode[] {
    let nodes = this.#removed.get(dir) ?? [];
    this.#removed.delete(dir);
    this.#collected.add(dir);
    const hides = this.#scope !== 'all';
    if (hides) nodes = nodes.filter((node) => !isHiddenName(node.name));
    for (const child of children.values()) {
      if (!this.#isNewer(child) && !(hides && isHiddenName(child.name))) nodes.push(child);
    }
    return nodes;
  }
}

interface SortedRun extends HeapItem {
  readonly nodes: TreeNode[];
  at: number;
}

function hasEarlierHead(a: SortedRun, b: SortedRun): boolean {
  return byName(a.nodes[a.at] as TreeNode, b.nodes[b.at] as TreeNode) < 0;
}

/** Nodes in byte order of their names; long lists are sorted in runs, one per prepare(), and merged. */
class SortedNodes {
  readonly #nodes: TreeNode[];
  readonly #runs = new Heap(hasEarlierHead);
  readonly #isOneRun: boolean;
  #sortedUpTo = 0;
  #at = 0;

  constructor(nodes: TreeNode[]) {
    this.#nodes = nodes;
    this.#isOneRun = this.#endOfRun() === nodes.length;
    if (this.#isOneRun) {
      nodes.sort(byName);
      this.#sortedUpTo = nodes.length;
    }
  }

  get ready(): boolean {
    return this.#sortedUpTo >= this.#nodes.length;
  }

  /** Sorts one more run. */
  prepare(): void {
    const end = this.#endOfRun();
    this.#runs.push({ nodes: this.#nodes.slice(this.#sortedUpTo, end).sort(byName), at: 0, heapIndex: -1 });
    this.#sortedUpTo = end;
  }

  next(): TreeNode | undefined {
    if (this.#isOneRun) return this.#nodes[this.#at++];
    const run = this.#runs.peek();
    if (run === undefined) return undefined;
    const node = run.nodes[run.at++];
    if (run.at === run.nodes.length) this.#runs.remove(run);
    else this.#runs.update(run);
    return node;
  }

  #endOfRun(): number {
    const limit = Math.min(this.#sortedUpTo + sortRunLength, this.#nodes.length);
    let end = this.#sortedUpTo;
    for (let chars = 0; end < limit && chars < sortRunChars; end++)
      chars += (this.#nodes[end] as TreeNode).name.length;
    return end;
  }
}
