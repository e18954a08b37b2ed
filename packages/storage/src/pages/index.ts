// Transfers stores between members page by page. See DESIGN.md in this folder.
export { PageChecker, type RecordVisitor } from './checker.ts';
export { PageError } from './errors.ts';
export { pieceBytes } from './limits.ts';
export { PagePacker } from './packer.ts';
export { PagedStore, type PagedStoreResult } from './paged-store.ts';
export { type StoreCommit, StoreRemains } from './remains.ts';
export { type RevisionRange, type Salvage, type SalvageOptions, salvageStore } from './salvage.ts';
export { checkStoreFile, isStoreFile, type ScanOptions, type StoreScan, scanStoreFile } from './scan.ts';
export { StoreRecords } from './store-records.ts';
