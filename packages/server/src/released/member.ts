// The exports that hand a member to a program. It gets the server's own object, under the released type.
import type { FatalError } from '@quorate/base';
import type { ServerConfig } from '../config/index.ts';
import { startServer as startStrictServer } from '../embed/server.ts';
import { createMember as createStrictMember } from '../lifecycle/bootstrap/create-member.ts';
import type { Logger } from '../logging/logger.ts';
import { Member as StrictMember } from '../member/member.ts';
import type { MemberParts as StrictParts } from '../member/member-parts.ts';
import type { MemberOptions as StrictOptions } from '../member/options.ts';
import type { AccessControl as StrictAccessControl } from '../state/auth/access-control.ts';
import type {
  AwaitLeader,
  Authenticator as StrictAuthenticator,
  LoginRequest as StrictLoginRequest,
} from '../state/auth/authenticator.ts';
import type { CheckpointRule, LeaseCheckpointRecord } from '../state/lease/lessor-options.ts';
import { adaptBackend, adaptTransport, ownBackend } from './parts.ts';
import type {
  Agreement,
  EmbeddedServer,
  Fitness,
  GoComparisons,
  MemberApi,
  MemberOptions,
  PeerReceiver,
  PeerTransport,
  Writes,
} from './shapes.ts';
import type { Backend, MvccStore } from './store-shapes.ts';
import { withOverrides } from './with-overrides.ts';

export interface LoginRequest extends StrictLoginRequest {
  /** Takes the released `ResultSink`, because a program's declarations cannot name the server's own. */
  readonly log?: Pick<MemberApi, 'propose'>;
}

/** It is declared as a class, because a spread copies the methods of an interface, but not those of a class. */
export declare class Authenticator extends StrictAuthenticator {
  inherit(previous: Authenticator): void;
  login(
    username: string,
    password: string,
    request?: LoginRequest,
    awaitLeader?: AwaitLeader,
  ): Promise<string>;
}

export interface AccessControl extends StrictAccessControl {
  readonly authenticator: Authenticator;
}

export interface Member
  extends MemberApi,
    Pick<
      StrictMember,
      | 'features'
      | 'goDifferences'
      | 'waits'
      | 'writeProgress'
      | 'defragmentations'
      | 'failure'
      | 'isReplaced'
      | 'mayMergePages'
    > {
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

/** These need no adapter: the WAL and the lessor are not exported, so only `createMember` can call the constructor. */
export interface MemberParts extends Omit<StrictParts, 'kv' | 'backend' | 'auth' | 'createTransport'> {
  readonly kv: MvccStore;
  readonly backend: Backend;
  readonly auth: AccessControl;
  readonly createTransport: ((receiver: PeerReceiver) => PeerTransport) | undefined;
}

/** `typeof Member`. The declarations that a program emits refer to it by this name. */
export interface MemberConstructor {
  new (parts: MemberParts): Member;
  readonly prototype: Member;
}

export const Member = StrictMember as MemberConstructor;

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
 * @param onFatal told when it cannot go on; nothing is acknowledged afterwards
 * @param signal gives up a start that waits for a quorum: rejects with its reason when everything is closed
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
