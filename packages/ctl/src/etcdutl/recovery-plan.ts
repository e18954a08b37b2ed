/** Tells the operator what a recovery from a lost quorum does, whether or not the survivor needs a repair first. */
import { hex64 } from '@quorate/base';
import type { QuorumRecovery } from '@quorate/recovery';

export const AFTER_RECOVERY =
  'Start it with its usual flags. The other members rejoin with --self-heal, or empty with --join.';

const SAVE_FIRST =
  'Before you stop them, run "etcdctl snapshot save --consistency s" on each, with a file name of its own.';

export function planOf(recovery: QuorumRecovery): string[] {
  const { others, unseen, unchecked, withoutFiles, lastIndex, committedIndex, aloneWrites } = recovery;
  return [
    `It becomes the only member, and these are removed: ${others.map(hex64).join(', ')}.`,
    lastIndex > committedIndex
      ? `It keeps ${lastIndex - committedIndex} entries that are not known to be committed; their clients may have seen an error.`
      : '',
    unseen.length > 0
      ? `Writes after index ${lastIndex} that only ${unseen.map(hex64).join(', ')} had are lost.`
      : '',
    aloneWrites === undefined ? '' : `${aloneWrites}.`,
    unseen.length > 0
      ? 'If one of them still has its data, copy it here and pass --data-dir for each, to find the most up-to-date one.'
      : '',
    withoutFiles.length > 0
      ? `Warning: these members run without their files, and may hold the only copy of newer writes: ${withoutFiles.join(', ')}. ${SAVE_FIRST} If a snapshot has newer writes, restore it instead of recovering this member.`
      : '',
    'First stop the other members that still have their data. If it finds a majority of the members running with theirs, or one that has applied more, it refuses to start.',
    unchecked.length > 0
      ? `Warning: could not check whether these members are running: ${unchecked.join(', ')}. Make sure that the quorum is lost. The first start asks them again, with the member's certificates. If one runs without its files, save a snapshot of it before you stop it.`
      : '',
  ].filter(Boolean);
}

export const recoveryQuestion = (dataDir: string): string =>
  `Recover from a LOST QUORUM: make ${dataDir} the only member, and give up any newer writes on the others?`;
