/** Checks the store, the WAL and the snapshots of a stopped member, and changes none of them. */

import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { nodeDisk } from '@quorate/host';
import { dataPaths, type StoreFacts, scanFacts, takeInventory } from '@quorate/server/internal';
import {
  decodeSnapFile,
  readMemberLog,
  StoreDamageError,
  StoreRecords,
  storeFilePath,
} from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import type { StoppedMember } from '../stopped-member.ts';

/** Damaged revisions that are listed one by one. */
const MAX_LISTED = 20;

interface StoreSummary extends StoreFacts {
  readonly format: number;
  readonly revisions: number;
  readonly appliedIndex: number;
}

export interface Verification {
  /** Undefined if the store cannot be read to its end. */
  readonly store: StoreSummary | undefined;
  readonly problems: readonly string[];
}

export async function verifyMember(member: StoppedMember): Promise<Verification> {
  const problems: string[] = [];
  const store = await verifyStore(storeFilePath(member.storeDirectory), problems);
  verifySnapFiles(dirname(member.storeDirectory), problems);
  verifyLog(member, store, problems);
  return { store, problems };
}

async function verifyStore(file: string, problems: string[]): Promise<StoreSummary | undefined> {
  const records: StoreRecords = new StoreRecords((portion) => records.reuse(portion));
  let mismatches = 0;
  const onMismatch = (text: string): void => {
    if (++mismatches <= MAX_LISTED) problems.push(text);
  };
  try {
    const { bytesInUse, freeListDamage, ...facts } = await scanFacts(file, records, { onMismatch });
    if (bytesInUse === 0) problems.push(`${file} is missing or empty`);
    if (freeListDamage !== undefined) problems.push(`${file}: ${freeListDamage}`);
    if (mismatches > 0)
      throw new StoreDamageError(file, `verification fails for ${mismatches} of its revisions or pages`);
    return { ...facts, revisions: records.revisions, appliedIndex: facts.position.index };
  } catch (error) {
    problems.push((error as Error).message);
    return undefined;
  }
}

function verifySnapFiles(directory: string, problems: string[]): void {
  for (const name of readdirSync(directory).filter((one) => one.endsWith('.snap'))) {
    const path = join(directory, name);
    try {
      const { data } = decodeSnapFile(readFileSync(path));
      // Snapshots from etcd 3.8 have no v2 data.
      if (data.length > 0) new V2Store().recover(data);
    } catch (error) {
      problems.push(`${path} is damaged: ${(error as Error).message}`);
    }
  }
}

function verifyLog(
  { walDirectory, storeDirectory }: StoppedMember,
  store: StoreSummary | undefined,
  problems: string[],
): void {
  try {
    const paths = dataPaths(join(storeDirectory, '../../..'), walDirectory);
    const log = readMemberLog(nodeDisk, paths.walDir, paths.snapDir);
    if (store === undefined) return;
    const { lostStore, lostLog } = takeInventory(nodeDisk, paths, store, () => log);
    if (lostStore !== undefined) problems.push(`${storeDirectory}: ${lostStore.detail}`);
    if (lostLog !== undefined) problems.push(lostLog.detail);
  } catch (error) {
    problems.push((error as Error).message);
  }
}
