// What the verdict on a data directory needs to know of the store, from an open backend or from the file.
import { emptyBytes, utf8Text } from '@quorate/base';
import {
  type Backend,
  readPosition,
  type StorePosition,
  StoreRecords,
  type StoreScan,
  scanStoreFile,
} from '@quorate/storage';

export interface StoreFacts {
  readonly position: StorePosition;
  /** Member IDs, in hexadecimal. */
  readonly members: readonly string[];
  readonly removed: readonly string[];
}

export function factsOf(backend: Backend): StoreFacts {
  const keysOf = (bucket: 'members' | 'members_removed'): string[] =>
    backend.range(bucket, emptyBytes, undefined, 0).map(({ key }) => utf8Text(key));
  const position = readPosition((key) => backend.get('meta', key));
  return { position, members: keysOf('members'), removed: keysOf('members_removed') };
}

/** Verifies every page and record. @throws StoreDamageError, StoreFormatError (rejects) */
export async function scanFacts(
  file: string,
  records: StoreRecords = new StoreRecords((portion) => records.reuse(portion)),
  options?: Parameters<typeof scanStoreFile>[2],
): Promise<StoreFacts & StoreScan> {
  const members: string[] = [];
  const removed: string[] = [];
  const visit: StoreRecords['visit'] = (bucket, page, keyStart, keyEnd, bytes, start, end) => {
    if (bucket === 'members') members.push(page.toString('latin1', keyStart, keyEnd));
    else if (bucket === 'members_removed') removed.push(page.toString('latin1', keyStart, keyEnd));
    else records.visit(bucket, page, keyStart, keyEnd, bytes, start, end);
  };
  const scan = await scanStoreFile(file, visit, options);
  return { ...scan, position: records.finish(), members, removed };
}
