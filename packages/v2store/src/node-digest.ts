// A node's contribution to the store's digest, which is the sum over all nodes. It omits data that may differ between healthy
// members after passing through a Go etcd snapshot: the membership, empty auth directories, indexes, and bytes that are not
// UTF-8.
import type { ExpireTime } from './expire-time.ts';
import type { TreeNode } from './node.ts';

const DATA_DIRECTORIES = ['/1', '/2/users', '/2/roles'];
const FNV_OFFSET = 0x811c9dc5 | 0;
const FNV_PRIME = 0x01000193;

/**
 * The hash of a node's path, continued from its parent's: reading each whole path would make a deep one quadratic.
 * Undefined for a node that the digest leaves out.
 */
export function pathDigest(parent: TreeNode | undefined, name: string): number | undefined {
  if (parent === undefined) return undefined;
  const start =
    parent.pathDigest ??
    (DATA_DIRECTORIES.includes(parent.path) ? withText(FNV_OFFSET, parent.path) : undefined);
  return start === undefined ? undefined : withText(withText(start, '/'), name);
}

export function nodeDigest({ pathDigest: path, value, children, expiration }: TreeNode): number {
  if (path === undefined) return 0;
  const named = Math.imul(path, FNV_PRIME);
  const hash = withTime(children === undefined ? withText(named, value) : ~named, expiration);
  // Mix the high bits into the low ones, because node digests are summed, and addition carries only upwards.
  return Math.imul(hash ^ (hash >>> 15), FNV_PRIME);
}

/** FNV-1a over UTF-16 code units, without U+FFFD. */
function withText(start: number, text: string): number {
  let hash = start;
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at);
    if (code !== 0xfffd) hash = Math.imul(hash ^ code, FNV_PRIME);
  }
  return hash;
}

function withTime(hash: number, time: ExpireTime | undefined): number {
  return time === undefined ? hash : Math.imul(hash ^ time.seconds, FNV_PRIME);
}
