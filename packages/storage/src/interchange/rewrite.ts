// Copies a store file record by record: to upgrade its format, to repair its free list, or to restore from it.
// The source is only read, and never mapped.
import { join } from 'node:path';
import { nodeDisk, renameDurably, rmSync } from '@quorate/host';
import { readUint64 } from '../backend/revision-key.ts';
import { checkRoomForCopy, copyDirectory, storeFilePath } from '../backend/store-directory.ts';
import type { BucketName } from '../backend/types.ts';
import { type ScanOptions, type StoreScan, scanStoreFile } from '../pages/scan.ts';
import { StoreBuilder } from './store-builder.ts';

export interface CopyOptions extends ScanOptions {
  readonly without?: readonly BucketName[];
}

/** @returns how many records were copied, and the newest revision @throws StoreDamageError, StoreFormatError (rejects) */
export async function copyStoreFile(
  path: string,
  builder: StoreBuilder,
  options: CopyOptions = {},
): Promise<{ records: number; revision: number }> {
  const copied = { records: 0, revision: 0 };
  await scanStoreFile(
    path,
    (bucket, page, keyStart, keyEnd, bytes, start, end) => {
      if (options.without?.includes(bucket) === true) return;
      builder.append(
        bucket,
        Buffer.from(page.subarray(keyStart, keyEnd)),
        Buffer.from(bytes.subarray(start, end)),
      );
      copied.records++;
      if (bucket === 'key') copied.revision = readUint64(page, keyStart);
    },
    options,
  );
  return copied;
}

/**
 * Rewrites a closed store in the current format, without its free pages. One rename replaces the file, so a crash or a failure leaves either
 * the old store or the new one.
 * @throws Error (rejects): no room on the disk, damage
 */
export async function rewriteStore(directory: string, scan: StoreScan): Promise<void> {
  const building = copyDirectory(directory, '.building');
  rmSync(building, { recursive: true, force: true });
  checkRoomForCopy('rewrite the store', directory, scan.bytesInUse);
  try {
    const builder = new StoreBuilder(building);
    try {
      await copyStoreFile(storeFilePath(directory), builder);
      await builder.finish();
    } catch (error) {
      await builder.abandon();
      throw error;
    }
    // LMDB's reader table belongs to the old file, and is recreated.
    rmSync(join(directory, 'lock.mdb'), { force: true });
    renameDurably(nodeDisk, storeFilePath(building), storeFilePath(directory));
  } finally {
    rmSync(building, { recursive: true, force: true });
  }
}
