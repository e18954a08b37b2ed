// Looks up paths in the tree. The `index` parameters are the store's current index, which errors include.
import { V2Error, V2ErrorCode } from './errors.ts';
import { childPath, type TreeNode } from './node.ts';
import { cleanPath } from './path.ts';
import { nodeBytes } from './size.ts';

/** Expected state of a compareAndSwap or compareAndDelete; `''` and 0 match anything. */
export interface Expected {
  readonly prevValue: string;
  readonly prevIndex: number;
}

/** Where a walk down the tree ended: a node, or an error. */
export type Found = TreeNode | V2Error;

/** Walks down a clean path. */
export function find(root: TreeNode, index: number, path: string): Found {
  let node = root;
  let start = 1;
  while (start < path.length) {
    if (node.children === undefined) return new V2Error(V2ErrorCode.notDir, node.path, index);
    const slash = path.indexOf('/', start);
    const name = slash === -1 ? path.slice(start) : path.slice(start, slash);
    const child = node.children.get(name);
    if (child === undefined) return new V2Error(V2ErrorCode.keyNotFound, childPath(node, name), index);
    node = child;
    start = slash === -1 ? path.length : slash + 1;
  }
  return node;
}

/** Finds a file and checks that it has the expected value and index. */
export function findExpected(root: TreeNode, index: number, path: string, expected: Expected): Found {
  const node = find(root, index, path);
  if (node instanceof V2Error) return node;
  if (node.children !== undefined) return new V2Error(V2ErrorCode.notFile, path, index);
  const { prevValue, prevIndex } = expected;
  const causes: string[] = [];
  if (prevValue !== '' && prevValue !== node.value) causes.push(`[${prevValue} != ${node.value}]`);
  if (prevIndex !== 0 && prevIndex !== node.modifiedIndex)
    causes.push(`[${prevIndex} != ${node.modifiedIndex}]`);
  return causes.length === 0 ? node : new V2Error(V2ErrorCode.testFailed, causes.join(' '), index);
}

/** See V2Store.growthOf. */
export function growthOf(root: TreeNode, path: string, value: string): number {
  const clean = cleanPath(path);
  let node: TreeNode | undefined = root;
  let bytes = node.sizeBytes;
  let growth = 0;
  // `split` would take longer than the rest of the walk.
  for (let slash = 0; slash !== -1;) {
    const start = slash + 1;
    slash = clean.indexOf('/', start);
    const name = slash === -1 ? clean.slice(start) : clean.slice(start, slash);
    node = node?.children?.get(name);
    bytes = nodeBytes(bytes, name, slash === -1 ? value : '');
    growth += bytes - (node?.sizeBytes ?? 0);
  }
  return growth;
}
