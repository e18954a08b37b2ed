// Explains why a leader keeps its leadership although another voter reaches more members or has a higher priority.
import { hex64 } from '@quorate/base';
import type { Situation, Voter } from './choose-leader.ts';
import type { Connectivity } from './connectivity.ts';
import type { Priorities } from './priorities.ts';

const PINNED = 'move-leader has recently chosen this leader';
const member = (id: bigint): string => `member ${hex64(id)}`;

function unfitness({ isResponding, connectedSinceMs, isDiskFull }: Voter): string | undefined {
  if (!isResponding || connectedSinceMs === undefined) return 'it does not respond';
  return isDiskFull ? 'its disk is full' : undefined;
}

/** Undefined if no such transfer is due. */
export function explainStay(
  { others, isPinned }: Situation,
  priorities: Priorities,
  connectivity: Connectivity,
): string | undefined {
  for (const voter of others) {
    const { gains } = connectivity.of(voter.id);
    if (gains === undefined) continue;
    const obstacle =
      unfitness(voter) ??
      (isPinned ? PINNED : `it must first stay healthy and connected for ${connectivity.delayMs / 1000} s`);
    return `${member(voter.id)} reaches ${member(gains)}, which the leader has lost, but ${obstacle}`;
  }
  const { preferredId } = priorities;
  const preferred = others.find(({ id }) => id === preferredId);
  if (preferred === undefined) return undefined;
  const { loses } = connectivity.of(preferred.id);
  const obstacle =
    unfitness(preferred) ??
    (loses === undefined ? undefined : `it does not reach ${member(loses)}`) ??
    (isPinned ? PINNED : priorities.obstacleOf(preferred.id));
  return `${member(preferred.id)} has a higher priority, but ${obstacle}`;
}
