// A checksum of a member's whole v2 tree, without the fields that depend on the current time. Every node is visited each time,
// but only changed nodes are hashed again.
import { utf8Bytes } from '@quorate/base';
import { crc32c } from '@quorate/host';
import type { NodeView, V2Store } from '@quorate/v2store';

export class TreeHash {
  readonly #store: V2Store;
  readonly #known = new Map<string, { readonly node: NodeView; readonly hash: number }>();

  constructor(store: V2Store) {
    this.#store = store;
  }

  now(): number {
    const answer = this.#store.get('/', true, false, 0);
    return 'node' in answer ? this.#sum(answer.node) >>> 0 : 0;
  }

  /** Hashes are summed, because the order of children differs between members. */
  #sum(node: NodeView): number {
    let known = this.#known.get(node.key);
    if (known === undefined || !isSame(known.node, node)) {
      known = { node, hash: hashOf(node) };
      this.#known.set(node.key, known);
    }
    let sum = known.hash;
    if (node.nodes !== undefined) for (const child of node.nodes) sum = (sum + this.#sum(child)) | 0;
    return sum;
  }
}

function isSame(one: NodeView, other: NodeView): boolean {
  return (
    one.value === other.value &&
    one.createdIndex === other.createdIndex &&
    one.modifiedIndex === other.modifiedIndex &&
    one.expiration === other.expiration
  );
}

function hashOf({ key, value, createdIndex, modifiedIndex, expiration }: NodeView): number {
  const fields = [key, value, createdIndex, modifiedIndex, expiration?.seconds, expiration?.nanos];
  return crc32c(utf8Bytes(JSON.stringify(fields))) | 0;
}
