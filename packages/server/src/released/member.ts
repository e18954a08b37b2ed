// The exports that hand a member to a program. It gets the server's own object, under the released type.
import type { FatalError } from '@quorate/base';
import type { ServerConfig } from '../config/index.ts';
import type { Waits } from '../contracts/upkeep.ts';
import type { WriteProgress } from '../contracts/write-progress.ts';
import { startServer as startStrictServer } from '../embed/server.ts';
import { createMember as createStrictMember } from '../lifecycle/bootstrap/create-member.ts';
import type { Logger } from '../logging/logger.ts';
import type { FeatureGate } from '../member/features/feature-gate.ts';
import { Member as StrictMember } from '../member/member.ts';
import type { MemberOptions as StrictOptions } from '../member/options.ts';
import type { CheckpointRule, LeaseCheckpointRecord } from '../state/lease/lessor-options.ts';
import type { AccessControl } from './auth-shapes.ts';
import type { MemberParts } from './constructor-shapes.ts';
import { adaptBackend, adaptTransport, ownBackend } from './parts.ts';
import type {
  Agreement,
  EmbeddedServer,
  Fitness,
  GoComparisons,
  MemberApi,
  MemberOptions,
  PeerReceiver,
  Writes,
} from './shapes.ts';
import { withOverrides } from './with-overrides.ts';

/** @public The declarations that a program emits may refer to these types by this path. */
export type { AccessControl, Authenticator, LoginRequest } from './auth-shapes.ts';
export type { MemberParts } from './constructor-shapes.ts';

export interface Member extends MemberApi {
  readonly features: FeatureGate;
  readonly goDifferences: Map<bigint, boolean>;
  readonly waits: Waits;
  readonly writeProgress: WriteProgress;
  defragmentations: number;
  /** Why the member has halted, if it has failed. */
  readonly failure: FatalError | undefined;
  /** Whether it has halted to install a snapshot from the leader. */
  readonly isReplaced: boolean;
  readonly mayMergePages: boolean;
  readonly auth: AccessControl;
  /** Receives messages and reports from the peer transport. */
  readonly receiver: PeerReceiver;
  readonly agreement: Agreement;
  readonly goComparisons: GoComparisons;
  readonly fitness: Fitness;
  readonly writes: Writes;
  /** Starts the loop. Called once, by createMember. */
  start(): void;
  /** Stops gracefully: finishes what is in flight, commits the backend, closes the log. */
  stop(): Promise<void>;
  /** Reports a failure found outside the member, in the backend or the store. */
  reportFailure(cause: unknown): void;
  isPassive(): boolean;
  /** Whether it holds only the founding entries, and has not seen an election. A restored member starts from a snapshot. */
  isPristine(): boolean;
  /** An alarm was raised or disarmed. */
  alarmsChanged(): void;
  /** Revokes expired leases through the log. */
  revokeExpired(ids: readonly bigint[]): void;
  /** Whether leases may be checkpointed now. */
  checkpointRule(): CheckpointRule;
  runsGo(id: bigint): boolean;
  /** Proposes a checkpoint of the leases' remaining TTLs. */
  checkpointLeases(records: readonly LeaseCheckpointRecord[]): void;
}

/** `typeof Member`. The declarations that a program emits refer to it by this name. */
export interface MemberConstructor {
  new (parts: MemberParts): Member;
  readonly prototype: Member;
}

// `createMember` checks that an instance has the released type.
export const Member = StrictMember as unknown as MemberConstructor;

/**
 * Creates and starts a member. It serves requests once `onReady` fires.
 * @throws FatalError (rejects): nothing was started, and everything opened has been closed
 */
export async function createMember(options: MemberOptions): Promise<Member> {
  const { openBackend, createTransport } = options;
  const member = await createStrictMember(
    withOverrides(options, {
      ...(openBackend && { openBackend: async (...args) => adaptBackend(await openBackend(...args)) }),
      ...(createTransport && {
        createTransport: (receiver, cluster) => adaptTransport(createTransport(receiver, cluster)),
      }),
    } satisfies Partial<StrictOptions>),
  );
  return openBackend ? showOwnBackend(member) : member;
}

/** A program finds the backend that it passed, with the methods that it added, while the replica keeps the adapter. */
function showOwnBackend(member: Member): Member {
  const { receiver } = member;
  const backend = ownBackend(member.backend);
  const appliedState = receiver.appliedState.bind(receiver);
  receiver.appliedState = () => ({ ...appliedState(), backend });
  return Object.assign(member, { backend });
}

/**
 * Starts a server and resolves once it serves clients.
 * @param onFatal called when the server cannot continue; nothing is acknowledged afterwards
 * @param signal aborts a start that waits for a quorum: rejects with its reason when everything is closed
 * @throws FatalError when it cannot start (data of another cluster, corrupt log, port taken, bad certificate)
 */
export function startServer(
  config: ServerConfig,
  logger: Logger,
  onFatal: (error: FatalError) => void,
  signal?: AbortSignal,
): Promise<EmbeddedServer> {
  return startStrictServer(config, logger, onFatal, signal);
}
