// Keep-alive and TTL requests. Only the leader responds, after confirming its leadership: a partitioned leader would renew
// leases that its successor has revoked, and deny those that it has granted. DESIGN.md has the safety argument.
import { coverageMark, EtcdError, errors, keyFromLatin1 } from '@quorate/base';
import type {
  Forwarder,
  KeepAliveSink,
  LeaseApi,
  OwnedLease,
  ReadSink,
  TimeToLiveSink,
} from '../../contracts/member-api.ts';
import type { PeerTransport } from '../../contracts/transport.ts';
import type { RenewSink } from '../../state/lease/lease.ts';
import type { Lessor } from '../../state/lease/lessor.ts';
import { LEADER_RETRY_MS } from '../limits.ts';
import { type KeyListOptions, type KeyListRequest, LeaseKeyLists } from './lease-key-lists.ts';
import type { Arrival, ReadBarriers } from './read-barriers.ts';

export interface LeaseServiceOptions extends KeyListOptions {
  readonly lessor: Lessor;
  readonly transport: PeerTransport;
  /** The request timeout. */
  readonly timeoutMs: number;
  readonly electionTimeoutMs: number;
  readonly isLeader: () => boolean;
  readonly leaderId: () => bigint;
  /** Whether a large delete is being applied: leases have lost some of their keys already. */
  readonly isMidEntry: () => boolean;
  /** `leadershipSettled` must be called after each of its rounds. */
  readonly reads: Pick<ReadBarriers, 'roundsStarted' | 'confirmLeadership' | 'confirmedMs' | 'isAppliedFor'>;
  readonly term: () => number;
  /** The commit index, if this member leads in the forwarder's term and the two are a quorum. */
  readonly readIndexWith: (forwarder: Forwarder) => number | undefined;
  readonly appliedIndex: () => number;
  readonly readBarrier: (sink: ReadSink) => void;
}

const NO_KEYS = new Uint8Array(0);

interface LeaseArrival extends Arrival {
  deadlineMs: number;
  readonly forwarder: Forwarder | undefined;
  /** The commit index when the forwarder first confirmed this leader. */
  readIndex: number | undefined;
}

/** A lease request, retried until a leader responds. */
interface LeaseRequest {
  readonly arrival: LeaseArrival;
  readonly cancelled: boolean;
  readonly withKeys?: boolean;
  /** Whether everything committed when it arrived must be applied before the response. */
  needsReadIndex(lessor: Lessor): boolean;
  /** Responds locally, as the leader. */
  respond(lessor: Lessor): void;
  /** Forwards it to the leader, and resolves with the function that responds. Rejects if the leader is unreachable. */
  forward(transport: PeerTransport, leader: bigint, term: number): Promise<() => void>;
  failed(error: EtcdError): void;
}

class Renewal implements LeaseRequest, RenewSink {
  readonly arrival: LeaseArrival;
  readonly #service: LeaseService;
  readonly #id: bigint;
  readonly #sink: KeepAliveSink;

  constructor(service: LeaseService, id: bigint, sink: KeepAliveSink, arrival: LeaseArrival) {
    this.#service = service;
    this.#id = id;
    this.#sink = sink;
    this.arrival = arrival;
  }

  get cancelled(): boolean {
    return this.#sink.cancelled;
  }

  /**
   * Only the renewal of an unknown lease waits, because an unapplied entry may grant it. A known
   * lease could expire during the wait under load. If an unapplied entry revokes it, a follower's
   * client may already know that, but only the next renewal reports it.
   */
  needsReadIndex(lessor: Lessor): boolean {
    return !lessor.has(this.#id);
  }

  respond(lessor: Lessor): void {
    lessor.renew(this.#id, this);
  }

  forward(transport: PeerTransport, leader: bigint, term: number): Promise<() => void> {
    return transport.renewLease(leader, this.#id, term).then((ttl) => () => this.renewed(ttl));
  }

  renewed(ttlSeconds: number): void {
    if (!this.cancelled) this.#sink.renewed(ttlSeconds);
  }

  notFound(): void {
    this.renewed(0);
  }

  notPrimary(): void {
    this.#service.retryLater(this);
  }

  overloaded(): void {
    this.failed(errors.tooManyRequests);
  }

  failed(error: EtcdError): void {
    if (!this.cancelled) this.#sink.failed(error);
  }
}

class TimeToLiveRequest implements LeaseRequest, KeyListRequest {
  readonly arrival: LeaseArrival;
  readonly #service: LeaseService;
  readonly #id: bigint;
  readonly withKeys: boolean;
  readonly #sink: TimeToLiveSink;

  constructor(
    service: LeaseService,
    id: bigint,
    withKeys: boolean,
    sink: TimeToLiveSink,
    arrival: LeaseArrival,
  ) {
    this.#service = service;
    this.#id = id;
    this.withKeys = withKeys;
    this.#sink = sink;
    this.arrival = arrival;
  }

  get cancelled(): boolean {
    return this.#sink.cancelled;
  }

  /** An ordinary linearizable read. Unlike for a renewal, waiting cannot make a lease expire. */
  needsReadIndex(): boolean {
    return true;
  }

  respond(lessor: Lessor): void {
    const lease = lessor.get(this.#id);
    if (lease === undefined) return void this.notFound();
    const [ttl, grantedTtl] = [lessor.remainingSeconds(lease), lease.ttlSeconds];
    if (this.withKeys)
      this.#service.keyLists.list(lease, this, (keyFields) =>
        this.#sink.answered(ttl, grantedTtl, keyFields),
      );
    else this.#sink.answered(ttl, grantedTtl, NO_KEYS);
  }

  notFound(): void {
    this.#sink.answered(-1, 0, NO_KEYS);
  }

  resume(): void {
    this.#service.resume(this);
  }

  forward(transport: PeerTransport, leader: bigint, term: number): Promise<() => void> {
    return transport.leaseTimeToLive(leader, this.#id, this.withKeys, term).then(
      (response) => () => {
        if (this.cancelled) return;
        if (response === undefined) this.notFound();
        else this.#sink.answered(response.ttl, response.grantedTtl, response.keyFields);
      },
      (error: unknown) => {
        if (!(error instanceof EtcdError)) throw error;
        return () => this.failed(error);
      },
    );
  }

  failed(error: EtcdError): void {
    if (!this.cancelled) this.#sink.failed(error);
  }
}

export class LeaseService implements LeaseApi {
  /** @internal */
  readonly keyLists: LeaseKeyLists;
  readonly #options: LeaseServiceOptions;
  /** Requests that wait for a leader, or for this leader to apply the entries of earlier terms. Each has an earliest retry time. */
  #waiting: { readonly request: LeaseRequest; readonly notBeforeMs: number }[] = [];
  /** Requests that wait for a confirmation of leadership. One confirmation serves all that arrived before it was requested. */
  #unconfirmed: LeaseRequest[] = [];
  /**
   * Requests that were forwarded to `leader`. A partitioned leader never
   * responds, so they are sent again when the leader changes.
   */
  #forwarded = { leader: 0n, requests: new Set<LeaseRequest>() };

  constructor(options: LeaseServiceOptions) {
    this.#options = options;
    this.keyLists = new LeaseKeyLists(options);
  }

  keepAlive(id: bigint, sink: KeepAliveSink, cameMs?: number, forwarder?: Forwarder): void {
    this.#handle(new Renewal(this, id, sink, this.#arrive(forwarder, cameMs)));
  }

  batchesOverLongLink(): boolean {
    const { transport, leaderId } = this.#options;
    return transport.batchesOverLongLink(leaderId()) === true;
  }

  timeToLive(id: bigint, withKeys: boolean, sink: TimeToLiveSink, forwarder?: Forwarder): void {
    this.#handle(new TimeToLiveRequest(this, id, withKeys, sink, this.#arrive(forwarder)));
  }

  leases(): readonly bigint[] {
    return [...this.leasesInSteps()].flat();
  }

  leasesInSteps(): Iterable<readonly bigint[]> {
    return this.#options.lessor.idsByExpiry();
  }

  count(): number {
    return this.#options.lessor.size;
  }

  setOwner(id: bigint, owner: string): void {
    const lease = this.#options.lessor.get(id);
    if (lease !== undefined) lease.owner = owner;
  }

  owned(): Iterable<OwnedLease> {
    return this.#options.lessor.values();
  }

  attachedKeys(id: bigint): readonly Uint8Array[] | undefined {
    const lease = this.#options.lessor.get(id);
    return lease?.sortedKeys().map(keyFromLatin1);
  }

  /** @internal */
  retryLater(request: LeaseRequest, pauseMs = 0): void {
    this.#waiting.push({ request, notBeforeMs: this.#options.clock.nowMs() + pauseMs });
  }

  /** @internal The time that a request has waited for others does not count against its timeout. */
  resume(request: LeaseRequest): void {
    request.arrival.deadlineMs = this.#options.clock.nowMs() + this.#options.timeoutMs;
    this.#handle(request);
  }

  /** A confirmation of leadership has succeeded or failed. */
  leadershipSettled(): void {
    if (this.#unconfirmed.length === 0) return;
    const unconfirmed = this.#unconfirmed;
    this.#unconfirmed = [];
    for (const request of unconfirmed) this.#handle(request);
  }

  /** Retries the waiting requests. Called after apply, after a leader change, and periodically. */
  retry(): void {
    if (!this.#options.isLeader()) this.leadershipSettled();
    this.#followLeader();
    if (this.#waiting.length === 0) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    const nowMs = this.#options.clock.nowMs();
    for (const item of waiting) {
      if (nowMs >= item.notBeforeMs) this.#handle(item.request);
      else this.#waiting.push(item);
    }
  }

  stop(): void {
    const requests = [...this.#unconfirmed, ...this.#waiting.map(({ request }) => request)];
    this.#unconfirmed = [];
    this.#waiting = [];
    for (const request of requests) request.failed(errors.stopped);
  }

  #arrive(forwarder: Forwarder | undefined, cameMs?: number): LeaseArrival {
    const { reads, timeoutMs } = this.#options;
    const nowMs = this.#options.clock.nowMs();
    return {
      earlierRounds: reads.roundsStarted,
      cameMs: cameMs ?? nowMs,
      deadlineMs: nowMs + timeoutMs,
      forwarder,
      readIndex: undefined,
    };
  }

  #handle(request: LeaseRequest): void {
    if (request.cancelled) return;
    const { transport, isLeader, leaderId, isStopping } = this.#options;
    const nowMs = this.#options.clock.nowMs();
    const leader = leaderId();
    if (isStopping()) request.failed(errors.stopped);
    else if (nowMs >= request.arrival.deadlineMs) request.failed(errors.timeout);
    else if (isLeader()) this.#serve(request, nowMs);
    else if (leader === 0n) this.retryLater(request);
    else this.#forward(request, transport, leader);
  }

  #serve(request: LeaseRequest, nowMs: number): void {
    const { lessor, readIndexWith, isMidEntry } = this.#options;
    const { arrival } = request;
    const readIndex = arrival.forwarder && readIndexWith(arrival.forwarder);
    if (readIndex !== undefined) coverageMark('a forwarded lease request confirms the leader');
    arrival.readIndex ??= readIndex;
    if (readIndex === undefined && !this.#hasLedSince(arrival, nowMs)) this.#confirm(request);
    else if (!lessor.isPrimary) this.retryLater(request);
    else if (this.#lagsBehind(arrival) && request.needsReadIndex(lessor)) {
      coverageMark('a lease request waits for the leader to apply');
      if (arrival.readIndex === undefined) this.#awaitReadIndex(request);
      else this.retryLater(request);
    } else if (request.withKeys === true && isMidEntry()) this.retryLater(request);
    else request.respond(lessor);
  }

  /** Whether an entry that was committed before the request arrived may still be unapplied. */
  #lagsBehind(arrival: LeaseArrival): boolean {
    const { appliedIndex, reads } = this.#options;
    return arrival.readIndex === undefined
      ? !reads.isAppliedFor(arrival)
      : arrival.readIndex > appliedIndex();
  }

  #forward(request: LeaseRequest, transport: PeerTransport, leader: bigint): void {
    this.#followLeader();
    const { requests } = this.#forwarded;
    requests.add(request);
    const term = this.#options.term();
    request.forward(transport, leader, term).then(
      (respond) => {
        if (!requests.delete(request)) return;
        // The leader counted this member's term as confirming its leadership. If the term has changed,
        // the leader may have been deposed long before it responded, so retry.
        if (this.#options.term() === term) respond();
        else this.#handle(request);
      },
      () => requests.delete(request) && this.retryLater(request, LEADER_RETRY_MS),
    );
  }

  #followLeader(): void {
    const leader = this.#options.leaderId();
    if (leader === 0n || leader === this.#forwarded.leader) return;
    const { requests } = this.#forwarded;
    this.#forwarded = { leader, requests: new Set() };
    for (const request of requests) this.retryLater(request);
    requests.clear();
  }

  /**
   * Whether a quorum has confirmed leadership since the request arrived, or there is no other voter. A confirmation is valid
   * for less than an election timeout: the event loop may have stalled before processing it, and another member may lead by
   * now.
   */
  #hasLedSince(arrival: Arrival, nowMs: number): boolean {
    return nowMs - this.#options.reads.confirmedMs(arrival) < this.#options.electionTimeoutMs;
  }

  #confirm(request: LeaseRequest): void {
    this.#unconfirmed.push(request);
    this.#options.reads.confirmLeadership(request.arrival);
  }

  #awaitReadIndex(request: LeaseRequest): void {
    this.#options.readBarrier({
      cancelled: false,
      ready: () => this.#handle(request),
      failed: () => this.retryLater(request),
    });
  }
}
