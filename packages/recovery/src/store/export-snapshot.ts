/** Writes a stopped member's store as a snapshot file. */

import { dirname } from 'node:path';
import { nodeDisk, writeFileDurably } from '@quorate/host';
import { readRecordIfIntact } from '@quorate/server/internal';
import {
  checkStoreFile,
  confStateKey,
  type EtcdSnapshotPlan,
  type ExtraMeta,
  lineageMeta,
  lineageOf,
  type MemberLog,
  planStoreFile,
  readMemberLog,
  StoreView,
  storeFilePath,
  WalError,
} from '@quorate/storage';
import type { Observer } from '../observer.ts';
import { RecoveryError } from '../recovery-error.ts';
import type { StoppedMember } from '../stopped-member.ts';

/** @throws RecoveryError (rejects) if the store lacks committed entries */
export async function exportSnapshot(
  { storeDirectory, walDirectory }: StoppedMember,
  { path, skipLogCheck }: { readonly path: string; readonly skipLogCheck: boolean },
  observer: Observer,
): Promise<void> {
  checkStoreFile(storeFilePath(storeDirectory));
  const view = new StoreView(storeDirectory);
  try {
    const { index } = view.pin();
    if (!skipLogCheck) expectWhole(index, walDirectory, dirname(storeDirectory), observer);
    const record = readRecordIfIntact(nodeDisk, { memberDir: dirname(dirname(storeDirectory)) });
    const lineage = lineageOf(record?.history?.history);
    writeSnapshotFile(path, planStoreFile(view, [...confStateOf(view), ...lineageMeta(lineage)]), observer);
  } finally {
    await view.close();
  }
}

/**
 * Checks that the store is not behind the log. A member acknowledges a write before it commits its store, so after a crash only
 * the log holds the latest writes.
 * @throws RecoveryError
 */
function expectWhole(applied: number, walDirectory: string, snapDirectory: string, observer: Observer): void {
  let log: MemberLog;
  try {
    log = readMemberLog(nodeDisk, walDirectory, snapDirectory);
  } catch (error) {
    if (!(error instanceof WalError)) throw error;
    throw refusal(`cannot check the store against the WAL: ${error.message}`);
  }
  const { contents, committed } = log;
  if (applied < committed) {
    throw refusal(`the store is behind the WAL: it has applied entry ${applied} of ${committed}`);
  }
  const last = contents.entries.at(-1)?.index ?? committed;
  if (last > applied) {
    observer.info('skipped WAL entries not known to be committed', {
      'applied-index': applied,
      'last-index': last,
    });
  }
}

function refusal(reason: string): RecoveryError {
  const advice =
    'Start the member once and stop it cleanly, or export the store as it is with --skip-log-check';
  return new RecoveryError(`${reason}. ${advice}`);
}

/** Go etcd 3.5 and later expect the Raft configuration in the database. Quorate keeps it with the log. */
export function confStateOf(view: StoreView): ExtraMeta {
  return [[confStateKey, Buffer.from(encodeVoters([...view.entries('members')].map(([, value]) => value)))]];
}

export function writeSnapshotFile(path: string, plan: EtcdSnapshotPlan, observer: Observer): void {
  const progress = observer.progress('Exporting', 'bytes');
  function* chunks(): Generator<Uint8Array> {
    let writtenBytes = 0;
    for (const chunk of plan.chunks()) {
      yield chunk;
      writtenBytes += chunk.length;
      progress.update(writtenBytes, plan.totalBytes);
    }
  }
  try {
    writeFileDurably(nodeDisk, path, chunks(), { temporary: `${path}.part` });
  } finally {
    progress.clear();
  }
}

/** The Raft configuration for the stored members, in Go's JSON format. */
export function encodeVoters(stored: readonly Uint8Array[]): string {
  const voters: bigint[] = [];
  const learners: bigint[] = [];
  for (const bytes of stored) {
    const text = Buffer.from(bytes).toString();
    const id = /"id"\s*:\s*(\d+)/.exec(text)?.[1];
    if (id === undefined) throw new RecoveryError(`the store contains a member with no ID: ${text}`);
    const isLearner = (JSON.parse(text) as { isLearner?: unknown }).isLearner === true;
    (isLearner ? learners : voters).push(BigInt(id));
  }
  const fields: string[] = [];
  if (voters.length > 0) fields.push(`"voters":[${voters.join(',')}]`);
  if (learners.length > 0) fields.push(`"learners":[${learners.join(',')}]`);
  return `{${[...fields, '"auto_leave":false'].join(',')}}`;
}
