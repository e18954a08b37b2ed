// Decides whether this member can serve a call now, and enforces the `hasleader` metadata.

import { assert, type Clock, type EtcdError, errors, type Timer } from '@quorate/base';
import type { CallContext } from '@quorate/wire';
import type { Fitness } from '../../contracts/fitness.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import { electionWaitTimeouts } from '../../member/admission/limits.ts';
import { WaitingRoom } from '../../member/admission/waiting-room.ts';
import { leaderlessElectionTimeouts } from './limits.ts';
import type { Column, Method } from './method.ts';
import { methods } from './methods.ts';
import { type CallCounts, RequestCounter } from './request-counter.ts';
import { type Diversion, requiresLeader, Shedding } from './shedding.ts';

/** A stream that requires a leader. It is ended when the member has had no leader for a long time. */
export interface LeaderBound {
  /** Ends the stream with this error. */
  abort(error: EtcdError): void;
}

export type AdmittingMember = Pick<
  MemberApi,
  'isLearner' | 'isQuarantined' | 'leaderId' | 'onLeaderChange' | 'fitness'
>;

export interface AdmissionOptions {
  readonly clock: Clock;
  readonly electionTimeoutMs: number;
  readonly observer: CallCounts | undefined;
}

const versionHeader = 'client-api-version';

/** The linearizable read with which `etcdctl snapshot save` confirms that a member is current. A learner serves no other. */
function isSnapshotCheck(method: object, call: CallContext): boolean {
  return method === methods.KV.Range && call.header('consistency') === 'l';
}

function holds<Request>(column: Column<Request, boolean>, request: Request | undefined): boolean {
  if (typeof column === 'boolean') return column;
  assert(request !== undefined, 'the admission of a stream does not depend on its request');
  return column(request);
}

export class Admission {
  /**
   * Holds calls that require a leader until an election is over. A Quorate follower notices a dead leader at once, whereas a Go
   * follower still reports it as the leader for up to two election timeouts. etcd's clients therefore rarely see `no leader`
   * during a failover.
   */
  readonly election: WaitingRoom = new WaitingRoom();
  readonly shedding: Shedding;
  readonly fitness: Fitness;
  readonly #member: AdmittingMember;
  readonly #counter: RequestCounter | undefined;
  readonly #options: AdmissionOptions;
  readonly #leaderBound = new Set<LeaderBound>();
  readonly #unsubscribe: () => void;
  /** Runs while the leader was lost so recently that a new one is expected. */
  #electionTimer: Timer | undefined;
  #monitor: Timer | undefined;
  #leaderlessChecks = 0;

  constructor(member: AdmittingMember, options: AdmissionOptions) {
    this.#member = member;
    const { observer, clock } = options;
    if (observer !== undefined) this.#counter = new RequestCounter(observer, clock);
    this.#options = options;
    this.#unsubscribe = member.onLeaderChange((leaderId) => {
      if (leaderId !== 0n) this.#endElection();
      else
        this.#electionTimer ??= clock.setTimer(
          electionWaitTimeouts * options.electionTimeoutMs,
          this.#endElection,
        );
    });
    this.fitness = member.fitness;
    this.shedding = new Shedding(member.fitness, { ...options, lacksLeader: () => this.#lacksLeader() });
  }

  /**
   * Decides whether a sick member (see `Fitness`) refuses a unary call, so that its client tries another member. Calls that local
   * state can serve are not diverted.
   */
  divert<Request>(
    method: Method<Request>,
    call: CallContext,
    request: Request,
    bytes: Uint8Array,
  ): Diversion | undefined {
    if (!this.shedding.isActive) return undefined;
    const barrier = typeof method.barrier === 'string' ? method.barrier : method.barrier(request);
    const isLocal = barrier === 'never' && method.codec.path !== methods.Auth.Authenticate.codec.path;
    return isLocal ? undefined : this.shedding.divertCall(call, bytes);
  }

  /** Whether a unary call should wait for the election under way. Streams open at once; `bindToLeader` guards them. */
  awaitsElection(call: CallContext, bytes: number): boolean {
    return this.#expectsLeader && requiresLeader(call) && this.election.hasRoomFor(bytes);
  }

  /** Waits briefly for an election in progress, then returns whether the member can get an entry committed and applied. */
  async awaitLeader(call: CallContext): Promise<boolean> {
    if (this.#expectsLeader)
      await new Promise<void>((ready, failed) => this.election.hold({ call, ready, failed }));
    return this.#member.leaderId() !== 0n && this.fitness.causes.every((cause) => cause === 'disk-full');
  }

  /** Whether the call requires a leader and must fail with `no leader`. */
  lacksLeaderFor(call: CallContext): boolean {
    return this.#lacksLeader() && requiresLeader(call);
  }

  /** Why the call cannot be served now, if so. A stream is admitted when it opens, before it has a request. */
  refuse<Request>(method: Method<Request>, call: CallContext, request?: Request): EtcdError | undefined {
    const member = this.#member;
    const lacksLeader = this.lacksLeaderFor(call);
    if (method.isProbe) return lacksLeader || this.shedding.failsProbe(call) ? errors.noLeader : undefined;
    if (member.isLearner() && !holds(method.onLearner, request) && !isSnapshotCheck(method, call))
      return errors.notSupportedForLearner;
    const version = call.header(versionHeader) ?? 'unknown';
    if (request === undefined) this.#counter?.stream(version);
    else this.#counter?.unary(version);
    if (lacksLeader) return errors.noLeader;
    return member.isQuarantined() && holds(method.readsData, request) ? errors.corrupt : undefined;
  }

  /** Until `unbindFromLeader`, ends an admitted stream if the member becomes sick or lacks a leader that the stream requires. */
  bindToLeader(call: CallContext, stream: LeaderBound): void {
    this.shedding.add(call, stream);
    if (requiresLeader(call)) {
      this.#leaderBound.add(stream);
      if (this.#monitor === undefined) this.#scheduleMonitor();
    }
  }

  unbindFromLeader(stream: LeaderBound): void {
    this.shedding.delete(stream);
    this.#leaderBound.delete(stream);
  }

  /** Stops the monitor. Called at shutdown and at the end of tests. */
  close(): void {
    this.#counter?.close();
    this.#unsubscribe();
    this.#endElection();
    this.shedding.close();
    this.#monitor?.cancel();
    this.#monitor = undefined;
    this.#leaderBound.clear();
  }

  get #expectsLeader(): boolean {
    return this.#electionTimer !== undefined && this.election.hasRoomFor(0);
  }

  readonly #endElection = (): void => {
    this.#electionTimer?.cancel();
    this.#electionTimer = undefined;
    this.election.releaseSoon(this.#options.clock);
  };

  #lacksLeader(): boolean {
    return this.#member.leaderId() === 0n && !this.#expectsLeader;
  }

  #scheduleMonitor(): void {
    this.#monitor = this.#options.clock.setTimer(this.#options.electionTimeoutMs, () => {
      this.#monitor = undefined;
      this.#leaderlessChecks = this.#member.leaderId() === 0n ? this.#leaderlessChecks + 1 : 0;
      if (this.#leaderlessChecks >= leaderlessElectionTimeouts) {
        const bound = [...this.#leaderBound];
        this.#leaderBound.clear();
        for (const stream of bound) stream.abort(errors.noLeader);
      }
      if (this.#leaderBound.size > 0) this.#scheduleMonitor();
      else this.#leaderlessChecks = 0;
    });
  }
}
