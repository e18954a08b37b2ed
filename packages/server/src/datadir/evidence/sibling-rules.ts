// Decides which of two members continues if each was recovered separately after a loss of quorum, and both serve. No I/O and no
// state.
import type { Backend } from '@quorate/storage';
import type { V2Store } from '@quorate/v2store';
import type { SurvivorPosition } from '../../contracts/healing.ts';
import { comparePositions } from './log-position.ts';

/** A value that changes with every write to a key, a user or a role. */
export function contentsOf(revision: number, v2: V2Store, backend: Backend): string {
  const authRevision = Buffer.from(backend.get('auth', Buffer.from('authRevision')) ?? []).toString('hex');
  return `${revision} ${v2.digest} ${authRevision}`;
}

/** A total order, so that both sides reach the same result. */
export function outranks(a: SurvivorPosition, b: SurvivorPosition): boolean {
  const order = comparePositions(a.lastWrite, b.lastWrite);
  return order === 0 ? a.historyId > b.historyId : order > 0;
}

/**
 * Whether `a` has every write of `b`. Once that is false it stays false, so a late response cannot make each discard its data for
 * the other.
 */
function covers(a: SurvivorPosition, b: SurvivorPosition): boolean {
  return b.isUnchanged === true && comparePositions(a.last, b.lastWrite) >= 0;
}

/**
 * What the only voter of a recovered cluster does about a sibling cluster with a quorum. `stop` leaves the data to a person.
 * @param other undefined if the member that responded has joined that cluster later
 * @param voters of the sibling cluster. A sibling with more than one voter always continues.
 */
export function siblingVerdict(
  own: SurvivorPosition,
  other: SurvivorPosition | undefined,
  voters: number,
): 'go on' | 'join' | 'stop' {
  if (other === undefined) return voters > 1 ? 'stop' : 'go on';
  const isCovered = covers(other, own);
  const isSecond = voters > 1 || (isCovered === covers(own, other) ? outranks(other, own) : isCovered);
  if (!isSecond) return 'go on';
  return isCovered ? 'join' : 'stop';
}
