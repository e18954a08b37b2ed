// Conversion between stores and etcd's bbolt files. See DESIGN.md in this folder.
export { bumpRevision } from './bump-revision.ts';
export { FileView } from './file-view.ts';
export { checkEtcdDatabase, type LoadedFile, type LoadOptions, loadStoreFile } from './load-file.ts';
export {
  confStateKey,
  consistentIndexKey,
  encodePositionNumber,
  readPosition,
  type StorePosition,
  scheduledCompactKey,
  termKey,
} from './position.ts';
export { foreignBuckets, restoredOrigin, settleRestoredStore } from './restored-store.ts';
export { copyStoreFile, rewriteStore } from './rewrite.ts';
export { checkStorageVersion, storageVersionKey } from './storage-version.ts';
export { StoreBuilder } from './store-builder.ts';
export { type ExtraMeta, planStoreFile, withExtra } from './store-file.ts';
export { StoreView } from './store-view.ts';
export { hashStored } from './stored-hash.ts';
export { StoredKeys } from './stored-keys.ts';
export { isBumpedBackup, readV2Backup, type V2Backup, v2Bucket } from './v2-backup.ts';
