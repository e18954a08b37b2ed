/** export: the store of a member that is not running as a snapshot file. */

import { dirname } from 'node:path';
import { nodeDisk, writeFileDurably } from '@quorate/host';
import {
  checkStoreFile,
  confStateKey,
  type EtcdSnapshotPlan,
  type ExtraMeta,
  lineageMeta,
  lineageOf,
  type MemberLog,
  planStoreFile,
  readHistory,
  readMemberLog,
  StoreView,
  storeFilePath,
  WalError,
} from '@quorate/storage';
import type { Invocation } from '../cli/command.ts';
import { badArgs, ExitCode, ExitError } from '../cli/exit.ts';
import { stdout } from '../cli/output.ts';
import { Progress } from '../cli/progress.ts';
import { humanBytes } from '../go/bytes-size.ts';
import { logInfo } from './log.ts';
import { encodeVoters } from './members.ts';
import { holdMember } from './stopped-member.ts';

export async function exportStore(invocation: Invocation): Promise<void> {
  const [path] = invocation.args;
  if (path === undefined || invocation.args.length > 1) throw badArgs('export requires exactly one argument');
  const { storeDirectory, walDirectory, release } = holdMember(invocation);
  try {
    checkStoreFile(storeFilePath(storeDirectory));
    const view = new StoreView(storeDirectory);
    try {
      const { index } = view.pin();
      if (!invocation.flags.bool('skip-log-check')) expectWhole(index, walDirectory, dirname(storeDirectory));
      const lineage = lineageOf(readHistory(nodeDisk, dirname(dirname(storeDirectory)))?.history);
      writeSnapshotFile(path, planStoreFile(view, [...confStateOf(view), ...lineageMeta(lineage)]));
    } finally {
      await view.close();
    }
  } finally {
    release();
  }
  logInfo('an export holds the v3 data only; "etcdctl snapshot save" also saves the v2 keys');
  stdout.write(`Snapshot saved at ${path}\n`);
}

/**
 * A member commits to its store after it has answered for a write: after a crash the log alone holds the latest ones.
 * @throws ExitError
 */
function expectWhole(applied: number, walDirectory: string, snapDirectory: string): void {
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
    logInfo('skipped WAL entries not known to be committed', {
      'applied-index': applied,
      'last-index': last,
    });
  }
}

function refusal(reason: string): ExitError {
  const advice =
    'Start the member once and stop it cleanly, or export the store as it is with --skip-log-check';
  return new ExitError(ExitCode.Error, `${reason}. ${advice}`);
}

/** Go etcd from 3.5 on wants to find the configuration in a database; ours keeps it with the log. */
export function confStateOf(view: StoreView): ExtraMeta {
  return [[confStateKey, Buffer.from(encodeVoters([...view.entries('members')].map(([, value]) => value)))]];
}

export function writeSnapshotFile(path: string, plan: EtcdSnapshotPlan): void {
  const progress = new Progress('Exporting', humanBytes);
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
