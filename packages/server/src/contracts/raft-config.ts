// The argument of the deprecated option `createRaftNode`.
import type { Random } from '@quorate/base';
import type { ConfState, Entry, HardState, RaftSnapshot, SnapshotMetadata } from '@quorate/proto';

export interface RaftConfig {
  readonly id: bigint;
  readonly electionTicks: number;
  readonly heartbeatTicks: number;
  readonly storage: {
    initialState(): { readonly hardState: HardState; readonly confState: ConfState };
    entries(start: number, end: number, maxBytes: number): Entry[];
    term(index: number): number;
    firstIndex(): number;
    lastIndex(): number;
    snapshot(): RaftSnapshot | undefined;
  };
  readonly random: Random;
  readonly applied?: number;
  readonly maxSizePerMessage?: number;
  readonly maxCommittedSizePerReady?: number;
  readonly maxUncommittedSize?: number;
  readonly maxInflightMessages: number;
  readonly maxInflightBytes?: number;
  readonly checkQuorum?: boolean;
  readonly preVote?: boolean;
  readonly deferCommitNews?: boolean;
  readonly requesterConfirmsRead?: boolean;
  readonly appendFilter?: {
    firstWithheld(
      follower: { readonly id: bigint; readonly match: number },
      entries: readonly Entry[],
    ): number;
    appliedState(): SnapshotMetadata;
  };
  readonly logger?: { readonly debugEnabled: boolean } & Record<
    'debug' | 'info' | 'warn' | 'error',
    (message: string) => void
  >;
  /** This and the following fields are never set. */
  readonly asyncStorageWrites?: boolean;
  readonly readOnlyOption?: 0 | 1;
  readonly disableProposalForwarding?: boolean;
  readonly disableConfChangeValidation?: boolean;
  readonly stepDownOnRemoval?: boolean;
}
