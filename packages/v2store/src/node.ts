// Nodes of the tree. A file never changes once it is in the tree: an update puts a new object in its place, so that an
// incremental walk (capture.ts) can tell from the indexes which nodes are newer than the walk.

import { NodeView } from './event.ts';
import { type ExpireTime, ttlSeconds } from './expire-time.ts';
import { charsPerNode } from './limits.ts';
import { pathDigest } from './node-digest.ts';
import { compareUtf8, isHiddenName } from './path.ts';
import { nodeBytes } from './size.ts';

/** A file (`children` undefined) or a directory. */
export class TreeNode {
  /** Full clean path; `/` for the root. */
  readonly path: string;
  /** Last segment of the path; '' for the root. */
  readonly name: string;
  /** `undefined` for the root only. */
  readonly parent: TreeNode | undefined;
  /** '' for directories. */
  readonly value: string;
  readonly children: Map<string, TreeNode> | undefined;
  readonly createdIndex: number;
  /** For a directory, this always equals `createdIndex`, as in etcd. */
  readonly modifiedIndex: number;
  /** `undefined`: permanent. Changes on directories only (a TTL update). */
  expiration: ExpireTime | undefined;
  /** Place in the expiry heap, -1 when it is not in it. */
  heapIndex = -1;
  /** Its share of the store's digest, kept so that removing it need not read its value. Owned by inventory.ts. */
  digest = 0;
  /** The bytes charged for this node, without its children. */
  readonly sizeBytes: number;
  readonly pathDigest: number | undefined;

  constructor(
    path: string,
    name: string,
    parent: TreeNode | undefined,
    value: string,
    children: Map<string, TreeNode> | undefined,
    createdIndex: number,
    modifiedIndex: number,
    expiration: ExpireTime | undefined,
  ) {
    this.path = path;
    this.name = name;
    this.parent = parent;
    this.value = value;
    this.children = children;
    this.createdIndex = createdIndex;
    this.modifiedIndex = modifiedIndex;
    this.expiration = expiration;
    this.sizeBytes = nodeBytes(parent?.sizeBytes, name, value);
    this.pathDigest = pathDigest(parent, name);
  }
}

/** Path of a child. */
export function childPath(parent: TreeNode, name: string): string {
  return parent.parent === undefined ? `/${name}` : `${parent.path}/${name}`;
}

/** The cost of serializing a node, in units of one small node. */
export function costOf(node: TreeNode): number {
  return 1 + Math.floor((node.path.length + node.value.length) / charsPerNode);
}

/** A node on its own, without children: what `prevNode` and deep entries of a listing show. */
export function viewOf(node: TreeNode, nodes: readonly NodeView[] | undefined, nowMs: number): NodeView {
  const dir = node.children !== undefined;
  const expiration = node.expiration;
  return new NodeView(
    node.path,
    dir ? undefined : node.value,
    dir,
    nodes,
    node.modifiedIndex,
    node.createdIndex,
    expiration,
    expiration === undefined ? 0 : ttlSeconds(expiration, nowMs),
  );
}

export const byName = (a: TreeNode, b: TreeNode): number => compareUtf8(a.name, b.name);

/** Children that a listing shows. */
function visibleChildren(children: Map<string, TreeNode>): TreeNode[] {
  const visible: TreeNode[] = [];
  for (const child of children.values()) if (!isHiddenName(child.name)) visible.push(child);
  return visible;
}

/**
 * The view that a get returns: a directory with its children or, if `recursive`, all its descendants. Returns `undefined` if
 * their cost, including hidden nodes, exceeds `maxNodes`. The walk uses an explicit stack, because only the length of a URL
 * limits the depth of a path.
 */
export function listingOf(
  node: TreeNode,
  recursive: boolean,
  sorted: boolean,
  nowMs: number,
  maxNodes: number,
): NodeView | undefined {
  if (node.children === undefined) return viewOf(node, undefined, nowMs);
  const top: NodeView[] = [];
  const pending: { children: Map<string, TreeNode>; into: NodeView[] }[] = [
    { children: node.children, into: top },
  ];
  let count = 0;
  for (let next = pending.pop(); next !== undefined; next = pending.pop()) {
    count += next.children.size;
    if (count > maxNodes) return undefined;
    const children = visibleChildren(next.children);
    for (const child of children) count += costOf(child) - 1;
    if (count > maxNodes) return undefined;
    for (const child of sorted ? children.sort(byName) : children) {
      let nodes: NodeView[] | undefined;
      if (recursive && child.children !== undefined) {
        nodes = [];
        pending.push({ children: child.children, into: nodes });
      }
      next.into.push(viewOf(child, nodes, nowMs));
    }
  }
  return viewOf(node, top, nowMs);
}
