// The one committed log of a run, and the state machine that every member derives from it.
import { assert } from '@quorate/base';
import {
  ConfChange,
  ConfChangeType,
  ConfState,
  type Entry,
  EntryType,
  SnapshotMetadata,
} from '@quorate/proto';

export interface Members {
  readonly voters: bigint[];
  readonly learners: bigint[];
  readonly removed: bigint[];
  /** The index of the last change, even if it was refused. */
  readonly changedAt: number;
}

interface Step {
  readonly entry: Entry;
  readonly members: Members;
  /** The entry's membership change, with node ID 0 if it was refused. */
  readonly change: ConfChange | undefined;
}

export class History {
  readonly #steps: Step[] = [];

  get lastIndex(): number {
    return this.#steps.length;
  }

  at(index: number): Step {
    const step = this.#steps[index - 1];
    assert(step !== undefined, `entry ${index} is not committed`);
    return step;
  }

  members(index = this.lastIndex): Members {
    return index > 0 ? this.at(index).members : { voters: [], learners: [], removed: [], changedAt: 0 };
  }

  snapshot(index: number): SnapshotMetadata {
    const { entry, members } = this.at(index);
    const confState = ConfState.create({ voters: [...members.voters], learners: [...members.learners] });
    return SnapshotMetadata.create({ index, term: entry.term, confState });
  }

  append(entry: Entry): void {
    let members = this.members();
    let change: ConfChange | undefined;
    if (entry.type === EntryType.EntryConfChange) {
      change = ConfChange.decode(entry.data);
      const difference = effectOf(change, members);
      if (difference === undefined) change.nodeID = 0n;
      members = { ...members, ...difference, changedAt: entry.index };
    }
    this.#steps.push({ entry: { ...entry }, members, change });
  }
}

/** Undefined if the change is refused, as a duplicated or outdated proposal is. */
function effectOf(
  { type, nodeID: id }: ConfChange,
  { voters, learners, removed }: Members,
): Partial<Members> | undefined {
  if (removed.includes(id)) return undefined;
  const isMember = voters.includes(id) || learners.includes(id);
  const others = (ids: bigint[]): bigint[] => ids.filter((other) => other !== id);
  switch (type) {
    case ConfChangeType.ConfChangeAddNode:
      return voters.includes(id) ? undefined : { voters: [...voters, id], learners: others(learners) };
    case ConfChangeType.ConfChangeAddLearnerNode:
      return isMember ? undefined : { learners: [...learners, id] };
    case ConfChangeType.ConfChangeRemoveNode:
      // If one of two voters exits before the other learns that the removal is committed, no implementation recovers.
      if (!isMember || others(voters).length < 2) return undefined;
      return { voters: others(voters), learners: others(learners), removed: [...removed, id] };
    default:
      return isMember ? {} : undefined;
  }
}
