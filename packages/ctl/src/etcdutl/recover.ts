/** recover: repairs a damaged member and, after a lost quorum, makes the most up-to-date survivor a cluster of one. */
import { resolve } from 'node:path';
import { hex64 } from '@quorate/base';
import {
  aloneWritesOf,
  checkSurvivor,
  chooseCandidate,
  holdDirectory,
  type Inspection,
  inspectMember,
  recoverSurvivor,
  type StoppedMember,
  surveyInspected,
} from '@quorate/recovery';
import { needsRecovery, type Survivor } from '@quorate/server/internal';
import type { Invocation } from '../cli/command.ts';
import { confirm } from '../cli/confirm.ts';
import { badArgs } from '../cli/exit.ts';
import type { Flags } from '../cli/flag-set.ts';
import { stdout } from '../cli/output.ts';
import { formatTable } from '../go/table.ts';
import { holdOptionsOf } from './hold.ts';
import { AFTER_RECOVERY, planOf, recoveryQuestion } from './recovery-plan.ts';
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
      held.push(holdDirectory(dataDir, walDirs[at] ?? '', { ...holdOptionsOf(flags), acceptsNoStore: true }));
    await recoverHeld(dataDirs, held, flags);
  } finally {
    clearInterval(keepAlive);
    for (const { release } of held) release();
  }
}

async function recoverHeld(
  dataDirs: readonly string[],
  held: readonly StoppedMember[],
  flags: Flags,
): Promise<void> {
  const inspections: Inspection[] = [];
  for (const [at, { walDirectory }] of held.entries())
    inspections.push(await inspectMember(dataDirs[at] as string, walDirectory));
  if (
    held.length === 1 &&
    (await repairIfDamaged(inspections[0] as Inspection, held[0] as StoppedMember, [], flags))
  )
    return;
  const survivors = inspections.map(surveyInspected);
  stdout.write(formatTable(TITLES, survivors.map(rowOf)));
  const chosen = chooseCandidate(survivors);
  const { dataDir, isRecovering } = chosen;
  const member = held[survivors.indexOf(chosen)] as StoppedMember;
  const peers = survivors.filter((one) => one !== chosen);
  const choice = peers.length > 0 && !isRecovering ? `${dataDir} has the most up-to-date log.\n` : '';
  if (chosen.damage !== undefined) stdout.write(choice);
  if (await repairIfDamaged(chosen, member, peers, flags)) return;
  if (!needsRecovery(chosen)) {
    stdout.write(`${dataDir} is already a cluster of one; nothing was changed\n`);
    return;
  }
  if (flags.changed('backup') || flags.changed('archive-url'))
    throw badArgs(
      `--backup and --archive-url repair a damaged member, but ${dataDir} is undamaged and one of several`,
    );
  const running = await checkSurvivor(chosen, member);
  const unseen = chosen.others.filter(
    (id) => !peers.some(({ memberId, damage }) => memberId === id && damage?.log === undefined),
  );
  const aloneWrites = isRecovering ? undefined : aloneWritesOf(chosen.paths, chosen, unseen);
  const plan = isRecovering
    ? [`The recovery of ${dataDir} was interrupted, and continues.`]
    : planOf({ ...chosen, ...running, unseen, aloneWrites });
  stdout.write(`${choice}${plan.join('\n')}\n`);
  if (!flags.bool('yes')) {
    if (!isRecovering)
      stdout.write(
        'This is not a repair: the files are undamaged. If the other members still have their data, start them instead.\n',
      );
    confirm(recoveryQuestion(dataDir));
  }
  const recovery = await recoverSurvivor(chosen, member, flags.int('bump-revision'));
  const loss =
    recovery && aloneWrites
      ? `It has the writes up to its revision ${recovery.revision - flags.int('bump-revision')}, and any later ones are given up. ${aloneWrites}.\n`
      : '';
  stdout.write(
    `Recovered ${dataDir} at revision ${recovery?.revision}. Its earlier files are in ${recovery?.copy}.\n${loss}${AFTER_RECOVERY}\n`,
  );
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
