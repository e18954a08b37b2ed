/** recover: repairs a damaged single member or, after a lost quorum, makes the most up-to-date survivor a cluster of one. */
import { resolve } from 'node:path';
import { hex64 } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { checkSurvivor, holdDirectory, recoverSurvivor, type StoppedMember } from '@quorate/recovery';
import { chooseSurvivor, needsRecovery, type Survivor, surveyMember } from '@quorate/server/internal';
import type { Invocation } from '../cli/command.ts';
import { confirm } from '../cli/confirm.ts';
import { badArgs } from '../cli/exit.ts';
import { stdout } from '../cli/output.ts';
import { formatTable } from '../go/table.ts';
import { holdOptionsOf } from './hold.ts';
import { repairIfDamaged } from './repair.ts';

const TITLES = ['data dir', 'member', 'role', 'history', 'last term', 'last index', 'committed index'];

export async function recover({ args, flags }: Invocation): Promise<void> {
  const [dataDirs, walDirs] = [flags.list('data-dir'), flags.list('wal-dir')];
  const bumpRevision = flags.int('bump-revision');
  if (args.length > 0 || dataDirs.length === 0) throw badArgs('name each survivor with --data-dir');
  if (new Set(dataDirs.map((one) => resolve(one))).size < dataDirs.length)
    throw badArgs('a --data-dir is given twice');
  if (walDirs.length > 0 && walDirs.length !== dataDirs.length)
    throw badArgs('pass one --wal-dir for each --data-dir');
  if (bumpRevision < 0 || bumpRevision > Number.MAX_SAFE_INTEGER / 2)
    throw badArgs('--bump-revision must not be negative or too large');
  const held: StoppedMember[] = [];
  // The store's timers do not keep the process alive.
  const keepAlive = setInterval(() => {}, 60_000);
  try {
    for (const [at, dataDir] of dataDirs.entries())
      held.push(
        holdDirectory(dataDir, walDirs[at] ?? '', {
          ...holdOptionsOf(flags),
          acceptsNoStore: dataDirs.length === 1,
        }),
      );
    if (held.length === 1 && (await repairIfDamaged(dataDirs[0] as string, held[0] as StoppedMember, flags)))
      return;
    const survivors = dataDirs.map((dataDir, at) => surveyMember(nodeDisk, dataDir, walDirs[at]));
    stdout.write(formatTable(TITLES, survivors.map(rowOf)));
    const chosen = chooseSurvivor(survivors);
    const { dataDir } = chosen;
    if (!needsRecovery(chosen)) {
      stdout.write(`${dataDir} is already a cluster of one; nothing was changed\n`);
      return;
    }
    if (flags.changed('backup') || flags.changed('archive-url'))
      throw badArgs(`--backup and --archive-url repair a single member, but ${dataDir} is one of several`);
    const member = held[survivors.indexOf(chosen)] as StoppedMember;
    const unchecked = await checkSurvivor(chosen, member, { isVerified: held.length === 1 });
    stdout.write(planOf(chosen, survivors));
    if (unchecked.length > 0) {
      stdout.write(
        `Warning: could not check whether these members are running: ${unchecked.join(', ')}. Make sure that the quorum is lost. The first start asks them again, with the member's certificates.\n`,
      );
    }
    if (!flags.bool('yes')) confirm(`Recover ${dataDir}?`);
    const recovery = await recoverSurvivor(chosen, member, bumpRevision);
    stdout.write(
      `Recovered ${dataDir} at revision ${recovery?.revision}. Its earlier files are in ${recovery?.copy}.\n` +
        'Start it with its usual flags. The other members rejoin with --self-heal, or empty with --join.\n',
    );
  } finally {
    clearInterval(keepAlive);
    for (const { release } of held) release();
  }
}

function rowOf({
  dataDir,
  memberId,
  standing,
  history,
  lastTerm,
  lastIndex,
  committedIndex,
}: Survivor): string[] {
  return [
    dataDir,
    hex64(memberId),
    standing,
    history?.id ?? 'none',
    ...[lastTerm, lastIndex, committedIndex].map(String),
  ];
}

function planOf(chosen: Survivor, survivors: readonly Survivor[]): string {
  const { dataDir, others, lastIndex, committedIndex, isRecovering } = chosen;
  if (isRecovering) return `The recovery of ${dataDir} was interrupted, and continues.\n`;
  const unseen = others.filter((id) => !survivors.some(({ memberId }) => memberId === id));
  const lines = [
    survivors.length > 1 ? `${dataDir} has the most up-to-date log.` : '',
    `It becomes the only member, and these are removed: ${others.map(hex64).join(', ')}.`,
    lastIndex > committedIndex
      ? `It keeps ${lastIndex - committedIndex} entries that are not known to be committed; their clients may have seen an error.`
      : '',
    unseen.length > 0
      ? `Writes after index ${lastIndex} that only ${unseen.map(hex64).join(', ')} had are lost.`
      : '',
    'Stop the other members first. If it finds a majority of them running, or one that has applied more, it refuses to start.',
  ];
  return lines.map((line) => line && `${line}\n`).join('');
}
