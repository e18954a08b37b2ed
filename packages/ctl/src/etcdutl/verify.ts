/** verify: checks the store, the WAL and the snapshots of a stopped member, and changes none of them. */

import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { nodeDisk } from '@quorate/host';
import {
  decodeSnapFile,
  readMemberLog,
  StoreDamageError,
  StoreRecords,
  scanStoreFile,
  storeFilePath,
} from '@quorate/storage';
import { V2Store } from '@quorate/v2store';
import type { Invocation } from '../cli/command.ts';
import { ExitCode, ExitError } from '../cli/exit.ts';
import { stdout } from '../cli/output.ts';
import { logWarning } from './log.ts';
import { checkFormat, printRecord } from './print.ts';
import { holdMember, type StoppedMember } from './stopped-member.ts';

/** Damaged revisions that are listed one by one. */
const MAX_LISTED = 20;

interface StoreSummary {
  readonly format: number;
  readonly revisions: number;
  readonly appliedIndex: number;
}

export async function verify(invocation: Invocation): Promise<void> {
  const { flags } = invocation;
  checkFormat(flags);
  const member = holdMember(invocation);
  const problems: string[] = [];
  let store: StoreSummary | undefined;
  try {
    store = await verifyStore(storeFilePath(member.storeDirectory), problems);
    verifySnapFiles(dirname(member.storeDirectory), problems);
    verifyLog(member, store, problems);
  } finally {
    member.release();
  }
  if (store === undefined || problems.length > 0) throw new ExitError(ExitCode.Error, problems.join('\n'));
  const { format, revisions, appliedIndex } = store;
  if (format === 1) logWarning('store format 1 has no checksums: only its structure was verified');
  if (flags.string('write-out') === 'simple') {
    stdout.write(`OK: store format ${format}, revisions: ${revisions}\n`);
    return;
  }
  printRecord(flags, [
    { title: 'store format', field: 'Store format', jsonName: 'storeFormat', value: format },
    { title: 'revisions', field: 'Revisions', jsonName: 'revisions', value: revisions },
    { title: 'applied index', field: 'Applied index', jsonName: 'appliedIndex', value: appliedIndex },
  ]);
}

async function verifyStore(file: string, problems: string[]): Promise<StoreSummary | undefined> {
  const records: StoreRecords = new StoreRecords((portion) => records.reuse(portion));
  let mismatches = 0;
  const onMismatch = (text: string): void => {
    if (++mismatches <= MAX_LISTED) problems.push(text);
  };
  try {
    const { format, bytesInUse, freeListDamage } = await scanStoreFile(file, records.visit, { onMismatch });
    if (bytesInUse === 0) problems.push(`${file} is missing or empty`);
    if (freeListDamage !== undefined) problems.push(`${file}: ${freeListDamage}`);
    if (mismatches > 0)
      throw new StoreDamageError(file, `verification fails for ${mismatches} of its revisions or pages`);
    return { format, revisions: records.revisions, appliedIndex: records.finish().index };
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
    const { snapshot, contents } = readMemberLog(nodeDisk, walDirectory, dirname(storeDirectory));
    const first = snapshot?.metadata.index ?? 0;
    const last = contents.entries.at(-1)?.index ?? first;
    if (store === undefined || (store.appliedIndex >= first && store.appliedIndex <= last)) return;
    problems.push(
      `${storeDirectory} has applied index ${store.appliedIndex}, but the WAL in ${walDirectory} covers ${first} to ${last}`,
    );
  } catch (error) {
    problems.push((error as Error).message);
  }
}
