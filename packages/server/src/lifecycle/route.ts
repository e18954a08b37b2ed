// What the supervisor needs from the outside: a host that runs members, and a route by which a member gets its identity in a
// cluster.
import type { FatalError } from '@quorate/base';
import type { ServerConfig } from '../config/index.ts';
import type { MemberApi } from '../contracts/member-api.ts';

/** Overrides the configuration for one attempt. */
export type StartSettings = Pick<ServerConfig, 'origin'>;

export interface Learner {
  /** Read it again after each wait, because installing a snapshot replaces the member. */
  readonly member: Pick<MemberApi, 'memberId' | 'clusterId' | 'membership' | 'isLearner' | 'witnessStatus'>;
  /** Whether that member has connected to this one's peer URL. */
  wasDialledBy(id: bigint): boolean;
}

/** One run of a member, with everything that it has opened. */
export interface Instance extends Learner {
  /** Waits until the member is ready, and opens the client ports. @returns false if the signal or a replacement came first */
  serve(signal: AbortSignal): Promise<boolean>;
  hasLeader?(): boolean;
  /** Proposes new peer URLs for this member. @throws EtcdError (rejects) */
  changePeerUrls?(peerURLs: readonly string[]): Promise<void>;
  /** Like `stop`, but it may leave its clients connected for the next instance. If none follows, `stop` disconnects them. */
  retire?(): Promise<void>;
  /** May be called more than once. */
  stop(): Promise<void>;
}

export interface InstanceEvents {
  /** Aborted when the member is no longer wanted. */
  readonly signal: AbortSignal;
  /** The member has received a snapshot or has ordered a resync, and must restart. */
  onReplaced(): void;
  onFatal(error: FatalError): void;
}

/** The real ports and store, or the simulator's. */
export interface Host<I extends Instance> {
  /**
   * Verifies the data and starts Raft.
   * @param replaced the stopped instance whose member this one continues
   * @throws FatalError (rejects), with everything closed
   */
  open(settings: StartSettings, events: InstanceEvents, replaced: I | undefined): Promise<I>;
}

export interface AttemptContext<I extends Instance> {
  /** What ended the previous attempt or member. Undefined at first. */
  readonly failure: unknown;
  /** Whether a member of this process has served clients. */
  readonly hasServed: boolean;
  /** Aborted when the attempt has failed, or the server is stopping. */
  readonly signal: AbortSignal;
  fail(error: unknown): void;
  /** The instance of this attempt, once it is open. */
  instance(): I | undefined;
}

/** One attempt to get a serving member. The route has entered `checking`, `founding` or `joining` for it. */
export interface Attempt {
  readonly settings: StartSettings;
  /** Whether a member that fails before it is ready is also reported to `onFatal`. */
  readonly reportsEarlyFailure?: boolean;
  /** Called when the member serves clients. Resolves when it has its final role. */
  complete(learner: Learner): Promise<void>;
  /**
   * Undoes what the attempt has changed in the cluster. Resolves only if a serving member must keep running all the same.
   * @throws the error to report (rejects)
   */
  rollBack?(error: unknown, member: { readonly isServing: boolean; stop(): Promise<void> }): Promise<void>;
  /** Called when the attempt is over, whatever its result. */
  end?(): void;
}

/** An unfinished --join has a route that can roll back. Every other start takes the `SurveyRoute`. Both follow `decide`. */
export interface Route<I extends Instance = Instance> {
  /** @throws the context's failure (rejects), unless another attempt may succeed; FatalError if a person must decide */
  next(context: AttemptContext<I>): Promise<Attempt>;
  /** Whether `next` is to be asked about this failure of a serving member. */
  heals(error: FatalError): boolean;
}
