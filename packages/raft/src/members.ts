// The applied configuration, and its quorums.
import { assert, FatalError } from '@quorate/base';
import { type ConfChange, ConfChangeType, ConfState } from '@quorate/proto';

export function isJoint({ votersOutgoing, learnersNext, autoLeave }: ConfState): boolean {
  return votersOutgoing.length > 0 || learnersNext.length > 0 || autoLeave;
}

export class Members {
  readonly voters: Set<bigint>;
  /** The voters and the learners. */
  readonly all: Set<bigint>;

  /** The voter of a pair that is a quorum by itself, because it holds the witness's record. */
  holder: () => bigint | undefined = () => undefined;

  constructor(stored: ConfState) {
    if (isJoint(stored))
      throw new FatalError('the snapshot has a joint configuration, which is not supported');
    this.voters = new Set(stored.voters);
    this.all = new Set([...stored.voters, ...stored.learners]);
  }

  /** The highest value that a majority of the voters has reached. */
  reachedByQuorum(valueFor: (id: bigint) => number): number {
    const holder = this.holder();
    if (holder !== undefined) return valueFor(holder);
    const descending = Array.from(this.voters, valueFor).sort((a, b) => b - a);
    return descending[descending.length >> 1] ?? 0;
  }

  isQuorum(includes: (id: bigint) => boolean): boolean {
    const holder = this.holder();
    if (holder !== undefined) return includes(holder);
    let count = 0;
    for (const id of this.voters) if (includes(id)) count++;
    return 2 * count > this.voters.size;
  }

  apply({ type, nodeID: id }: ConfChange): void {
    if (id === 0n) return;
    switch (type) {
      case ConfChangeType.ConfChangeAddNode:
        this.voters.add(id);
        this.all.add(id);
        break;
      case ConfChangeType.ConfChangeAddLearnerNode:
        assert(!this.voters.has(id), 'the state machine must refuse the demotion of a voter');
        this.all.add(id);
        break;
      case ConfChangeType.ConfChangeRemoveNode:
        this.voters.delete(id);
        this.all.delete(id);
        break;
      case ConfChangeType.ConfChangeUpdateNode:
        break;
      default:
        throw new FatalError(`a committed membership change has the unsupported type ${type}`);
    }
  }

  toConfState(): ConfState {
    const ids = [...this.all].sort((a, b) => Number(a - b));
    return ConfState.create({
      voters: ids.filter((id) => this.voters.has(id)),
      learners: ids.filter((id) => !this.voters.has(id)),
    });
  }
}
