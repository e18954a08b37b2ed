// The multi-version store: key index, records, transactions, compaction, hash and watch.

export { eventFieldSize, keepEvents, writeEventField } from './events.ts';
export { IndexBuilder } from './index-builder.ts';
export {
  type DecodedKeyValue,
  decodeKeyValue,
  encodeKeyValue,
  KeyValueReader,
  keyOf,
} from './key-value.ts';
export { countEvents, repeatedField } from './large-revision.ts';
export { readMeta, writeConsistentIndex } from './meta.ts';
export { type MvccMemory, openMvccStore } from './store.ts';
export * from './types.ts';
