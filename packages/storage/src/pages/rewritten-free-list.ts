// Estimates how many free list entries lmdb read into memory for the last commit. lmdb does not report this number, but it
// rewrites every record that it reads, so this file counts the entries in the rewritten records.
import {
  longValue,
  type Meta,
  metaBytes,
  nodeHeadBytes,
  readChild,
  readCount,
  readFreeTree,
  readUint16,
} from './format.ts';
import { maxDepth } from './limits.ts';
import { nodeOf } from './packer.ts';
import { readAt } from './read-at.ts';

/** The size of an entry, and of a record's key. */
const NUMBER_BYTES = 8;

/**
 * Counts only records on overflow pages. Those stored inline in a leaf are too short to matter.
 * @param meta the newest meta page; no transaction may commit during this call
 * @throws RangeError for an offset outside its page, and what the read throws
 */
export function rewrittenFreeEntries(file: number, { transaction, pageBytes }: Meta): number {
  const read = (number: number, bytes = pageBytes): Buffer => {
    const page = Buffer.alloc(bytes);
    readAt(file, page, 0, bytes, number * pageBytes);
    return page;
  };
  const entriesBelow = (number: number, height: number): number => {
    const page = read(number);
    if (readCount(page, 8) !== transaction) return 0;
    let entries = 0;
    for (let at = 0, count = readUint16(page, 20) >> 1; at < count; at++) {
      const node = nodeOf(page, at);
      const key = node + nodeHeadBytes;
      if (height > 1) entries += entriesBelow(readChild(page, node), height - 1);
      else if (readUint16(page, node + 4) === longValue) {
        const writtenBy = readCount(page, key + 2 * NUMBER_BYTES);
        // The record under the commit's own ID lists what it has freed.
        if (writtenBy === transaction && readCount(page, key) !== transaction)
          entries += page.readUInt32LE(node) / NUMBER_BYTES;
      }
    }
    return entries;
  };
  const { root, depth, longPages } = readFreeTree(read(transaction % 2, metaBytes));
  return longPages > 0 && depth <= maxDepth ? entriesBelow(root, depth) : 0;
}
