/** Inspects the stopped members that are passed to `recover`, damaged or not, and chooses the one to recover. */
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { nodeDisk } from '@quorate/host';
import {
  chooseSurvivor,
  type DataPaths,
  dataPaths,
  readRecord,
  type Survivor,
  surveyMember,
} from '@quorate/server/internal';
import { RecoveryError } from '../recovery-error.ts';
import { checkFiles, type FileCheck, readRemains } from './member-remains.ts';

export interface Inspection extends FileCheck {
  readonly paths: DataPaths;
  /** The files to read: the member's, or those that an interrupted run has kept. */
  readonly source: DataPaths;
  readonly isInterrupted: boolean;
}

/** @throws FatalError, DiskError (rejects) */
export async function inspectMember(dataDir: string, walDirectory: string): Promise<Inspection> {
  const paths = dataPaths(dataDir, walDirectory);
  const record = readRecord(nodeDisk, paths).recovering;
  const copy = record && join(dataDir, record.copy);
  const source = copy !== undefined && existsSync(copy) ? dataPaths(copy, undefined) : paths;
  const check = await checkFiles(source);
  if (check.damage !== undefined && copy !== undefined && source === paths)
    throw new RecoveryError(`an interrupted recovery needs ${copy}; put it back`);
  return { paths, source, isInterrupted: record !== undefined, ...check };
}

export type Candidate = Inspection & Survivor;

/** @throws FatalError, DiskError */
export function surveyInspected(inspection: Inspection): Candidate {
  const { paths, source, damage, refused = [], isInterrupted } = inspection;
  if (damage === undefined) {
    const survivor = surveyMember(nodeDisk, paths.dataDir, paths.walDir);
    return { ...inspection, ...survivor, others: survivor.others.filter((id) => !refused.includes(id)) };
  }
  const { memberId, clusterId, history, members, wal, lastIndex, lastTerm, store } = readRemains(source);
  store.close();
  const own = members.find(({ id }) => id === memberId);
  return {
    ...inspection,
    dataDir: paths.dataDir,
    memberId,
    clusterId,
    history,
    lastIndex,
    lastTerm,
    committedIndex: wal.hardState.commit,
    others: members.flatMap(({ id }) => (id === memberId ? [] : [id])),
    standing: own === undefined ? 'joining' : own.isLearner ? 'learner' : 'voter',
    isRecovering: isInterrupted,
  };
}

/** The most up-to-date one and, among equals, the least damaged. @throws FatalError */
export function chooseCandidate(candidates: readonly Candidate[]): Candidate {
  // Prefer a damaged store to a damaged log, because the other members can fill the holes in a store, but not the gaps in a log.
  const rank = ({ damage }: Candidate): number =>
    damage === undefined ? 0 : damage.log === undefined ? 1 : 2;
  return chooseSurvivor(candidates.toSorted((a, b) => rank(a) - rank(b))) as Candidate;
}
