/** `etcdutl recover` on a member with damaged files: shows what the repair would give, and asks. */

import type { Disk } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { type RepairReport, repairMember, type StoppedMember } from '@quorate/recovery';
import { openArchive, reportingErrors } from '../archive/open-archive.ts';
import { confirm } from '../cli/confirm.ts';
import { ExitCode, ExitError } from '../cli/exit.ts';
import type { Flags } from '../cli/flag-set.ts';
import { stdout } from '../cli/output.ts';
import { terminal } from './terminal.ts';

interface Surroundings {
  /** Every change to the member's files goes through it. */
  readonly disk: Disk;
  print(line: string): void;
}

/** @returns false if the member's files need no repair @throws ExitError, FatalError, DiskError (rejects) */
export async function repairIfDamaged(
  dataDir: string,
  member: Pick<StoppedMember, 'walDirectory' | 'releaseWal'>,
  flags: Flags,
  { disk, print }: Surroundings = { disk: nodeDisk, print: (line) => stdout.write(`${line}\n`) },
): Promise<boolean> {
  const url = flags.string('archive-url');
  const approve = ({ sentences, isComplete }: RepairReport): void => {
    for (const line of sentences) print(line);
    if (!isComplete && !flags.bool('accept-data-loss')) {
      throw new ExitError(
        ExitCode.Error,
        'nothing was changed. A recent --backup or --archive-url may make the result complete. To take it as it is, pass --accept-data-loss',
      );
    }
    if (!flags.bool('yes')) confirm(`Repair ${dataDir}?`);
  };
  const repaired = await reportingErrors(() =>
    repairMember(dataDir, member, {
      disk,
      observer: { ...terminal, report: print },
      backup: flags.string('backup') || undefined,
      openArchive: url === '' ? undefined : () => openArchive(url, flags),
      bumpRevision: flags.int('bump-revision'),
      approve,
    }),
  );
  if (repaired === undefined) return false;
  print(`Repaired ${dataDir} at revision ${repaired.revision}. The damaged files are in ${repaired.copy}.`);
  print('Start it with its usual flags.');
  return true;
}
