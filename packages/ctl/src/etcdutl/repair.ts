/** `etcdutl recover` on a member with damaged files: shows what the repair would give, and asks. */

import type { Disk } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import {
  type Candidate,
  type Inspection,
  RESYNC_ADVICE,
  type RepairReport,
  repairMember,
  type StoppedMember,
} from '@quorate/recovery';
import { openArchive, reportingErrors } from '../archive/open-archive.ts';
import { confirm } from '../cli/confirm.ts';
import { ExitCode, ExitError } from '../cli/exit.ts';
import type { Flags } from '../cli/flag-set.ts';
import { stdout } from '../cli/output.ts';
import { AFTER_RECOVERY, planOf, recoveryQuestion } from './recovery-plan.ts';
import { terminal } from './terminal.ts';

interface Surroundings {
  /** Every change to the member's files goes through it. */
  readonly disk: Disk;
  print(line: string): void;
}

/** @returns false if the member's files need no repair @throws ExitError, FatalError, DiskError (rejects) */
export async function repairIfDamaged(
  inspection: Inspection,
  member: Pick<StoppedMember, 'releaseWal'>,
  peers: readonly Candidate[],
  flags: Flags,
  { disk, print }: Surroundings = { disk: nodeDisk, print: (line) => stdout.write(`${line}\n`) },
): Promise<boolean> {
  const url = flags.string('archive-url');
  const { dataDir } = inspection.paths;
  const approve = (report: RepairReport): void => {
    const { sentences, recovery } = report;
    for (const line of sentences) print(line);
    if (recovery !== undefined) {
      print('This member is one of several, so its repair is also a recovery from a lost quorum.');
      for (const line of planOf(recovery)) print(line);
    }
    if (!flags.bool('accept-data-loss')) expectNoLoss(report);
    if (flags.bool('yes')) return;
    confirm(
      recovery ? recoveryQuestion(dataDir) : `Repair the damaged files of the single member in ${dataDir}?`,
    );
  };
  const repaired = await reportingErrors(() =>
    repairMember(inspection, member, {
      disk,
      peers,
      observer: { ...terminal, report: print },
      backup: flags.string('backup') || undefined,
      openArchive: url === '' ? undefined : () => openArchive(url, flags),
      bumpRevision: flags.int('bump-revision'),
      approve,
    }),
  );
  if (repaired === undefined) return false;
  print(`Repaired ${dataDir} at revision ${repaired.revision}. The damaged files are in ${repaired.copy}.`);
  print(repaired.hasLeftCluster ? AFTER_RECOVERY : 'Start it with its usual flags.');
  return true;
}

/** @throws ExitError */
function expectNoLoss({ isComplete, recovery }: RepairReport): void {
  const hasUnseen = recovery !== undefined && recovery.unseen.length > 0;
  if (isComplete && !hasUnseen) return;
  const sentences = [
    'nothing was changed',
    recovery && RESYNC_ADVICE,
    hasUnseen &&
      'If all are damaged, only a --data-dir with a whole WAL for each voter shows that none has later writes',
    !isComplete && 'A recent --backup or --archive-url may make the result complete',
    'To take it as it is, pass --accept-data-loss',
  ];
  throw new ExitError(ExitCode.Error, sentences.filter(Boolean).join('. '));
}
