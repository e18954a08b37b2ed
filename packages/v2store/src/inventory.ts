// Tracks the total size and digest of the tree's nodes and which of them expire. A deleted directory leaves the tree at once; the
// nodes below it are released from here in bounded steps.

import { Heap } from '@quorate/base';
import { compareExpireTimes, type ExpireTime } from './expire-time.ts';
import { expiryBatchNodes, sweepStepNodes } from './limits.ts';
import type { TreeNode } from './node.ts';
import { nodeDigest } from './node-digest.ts';
import { compareUtf8 } from './path.ts';

/**
 * Ties are broken by creation and path, so that every member, also one that recovered from a snapshot, expires nodes in the same
 * order and gives the expirations the same indexes.
 */
function expiresBefore(a: TreeNode, b: TreeNode): boolean {
  const order = compareExpireTimes(a.expiration as ExpireTime, b.expiration as ExpireTime);
  return (order || a.createdIndex - b.createdIndex || compareUtf8(a.path, b.path)) < 0;
}

export class Inventory {
  /** Includes deleted nodes that are not released yet. */
  sizeBytes = 0;
  releasedBytes = 0;
  #digest = 0;
  readonly #expiry = new Heap(expiresBefore);
  readonly #unreleased: Iterator<TreeNode>[] = [];

  /** Adds all nodes of a tree. */
  constructor(root: TreeNode) {
    const pending = [root];
    for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
      this.add(node);
      for (const child of node.children?.values() ?? []) pending.push(child);
    }
  }

  /** See V2Store.digest. */
  get digest(): number | undefined {
    return this.#unreleased.length === 0 ? this.#digest : undefined;
  }

  add(node: TreeNode): void {
    node.digest = nodeDigest(node);
    this.#digest = (this.#digest + node.digest) | 0;
    this.sizeBytes += node.sizeBytes;
    if (node.expiration !== undefined) this.#expiry.push(node);
  }

  /** Releases a node. Its descendants are left to `sweep`. */
  remove(node: TreeNode): void {
    this.#digest = (this.#digest - node.digest) | 0;
    this.sizeBytes -= node.sizeBytes;
    this.releasedBytes += node.sizeBytes;
    this.#expiry.remove(node);
    if (node.children !== undefined) this.#unreleased.push(node.children.values());
  }

  retime(dir: TreeNode, expiration: ExpireTime | undefined): void {
    this.#expiry.remove(dir);
    const before = dir.digest;
    dir.expiration = expiration;
    dir.digest = nodeDigest(dir);
    this.#digest = (this.#digest + dir.digest - before) | 0;
    if (expiration !== undefined) this.#expiry.push(dir);
  }

  /** Releases some nodes of deleted directories. @returns whether more may be left */
  sweep(): boolean {
    for (let left = sweepStepNodes; left > 0; left--) {
      const next = this.#unreleased.at(-1)?.next();
      if (next === undefined) return false;
      if (next.done === true) this.#unreleased.pop();
      else this.remove(next.value);
    }
    return true;
  }

  /** The node in the tree that expires first, unless that is after `cutoff`. The sweep's progress does not affect it. */
  nextToExpire(cutoff?: ExpireTime): TreeNode | undefined {
    for (let node = this.#expiry.peek(); node !== undefined; node = this.#expiry.peek()) {
      if (cutoff !== undefined && compareExpireTimes(node.expiration as ExpireTime, cutoff) > 0) break;
      if (this.#unreleased.length === 0 || isInTree(node)) return node;
      this.#expiry.remove(node);
    }
    return undefined;
  }

  /** See V2Store.expiryCutoff. */
  expiryCutoff(now: ExpireTime): ExpireTime | undefined {
    let due = 0;
    for (const { expiration } of this.#expiry.ascending()) {
      if (compareExpireTimes(expiration as ExpireTime, now) > 0) break;
      if (++due === expiryBatchNodes) return expiration;
    }
    return due > 0 ? now : undefined;
  }
}

function isInTree(start: TreeNode): boolean {
  for (let node = start; node.parent !== undefined; node = node.parent) {
    if (node.parent.children?.get(node.name) !== node) return false;
  }
  return true;
}
