// The record of an unfinished --join: an empty file, `joining-<cluster ID>-<member ID>`, in the data directory. It is
// created only where there is no member data, so while it exists, all data there belongs to that join.

import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { hex64 } from '@quorate/base';
import { nodeDisk, rmSync } from '@quorate/host';
import type { OpenedIdentity } from '../../contracts/healing.ts';
import type { DataPaths } from '../../datadir/data-dir.ts';
import { JoinFile } from '../../datadir/join-file.ts';
import { discardRecord } from '../../datadir/record.ts';

const RECORD_NAME = /^joining-([0-9a-f]+)-([0-9a-f]+)$/;

const list = (directory: string): string[] => (existsSync(directory) ? readdirSync(directory) : []);
const fileOf = (paths: DataPaths, { clusterId, memberId }: OpenedIdentity): JoinFile =>
  new JoinFile(nodeDisk, paths, `joining-${hex64(clusterId)}-${hex64(memberId)}`);

export function readJoinRecord({ dataDir }: DataPaths): OpenedIdentity | undefined {
  const match = list(dataDir)
    .map((name) => RECORD_NAME.exec(name))
    .find(Boolean);
  return match ? { clusterId: BigInt(`0x${match[1]}`), memberId: BigInt(`0x${match[2]}`) } : undefined;
}

export function writeJoinRecord(paths: DataPaths, record: OpenedIdentity): void {
  fileOf(paths, record).write('');
}

export function deleteJoinRecord(paths: DataPaths): void {
  const record = readJoinRecord(paths);
  if (record !== undefined) fileOf(paths, record).remove();
}

export async function deleteJoinRecordInBackground(paths: DataPaths): Promise<void> {
  const record = readJoinRecord(paths);
  if (record !== undefined) await fileOf(paths, record).removeInBackground();
}

/** Deletes what a removed learner received. The record goes last, so that a crash repeats this. */
export function discardJoin(paths: DataPaths): void {
  const { walDir, snapDir } = paths;
  // --wal-dir may hold files of others.
  for (const name of list(walDir)) if (/^[0-9a-f-]+\.(wal|tmp)$/.test(name)) rmSync(join(walDir, name));
  for (const name of list(snapDir)) if (!/lock/i.test(name)) rmSync(join(snapDir, name), { recursive: true });
  for (const directory of [walDir, snapDir].filter(existsSync)) nodeDisk.syncDirectory(directory);
  discardRecord(nodeDisk, paths);
  deleteJoinRecord(paths);
}
