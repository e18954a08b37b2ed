// The Lease service. Grants and revocations go through the log. Only the leader can serve keep-alives and TTL requests,
// so the member forwards them.

import { countRefusal, coverageMark, type EtcdError, errors, type Timer } from '@quorate/base';
import { LeaseGrantResponse, LeaseKeepAliveRequest, LeaseKeepAliveResponse } from '@quorate/proto';
import type { ServerStream, UnaryCall } from '@quorate/wire';
import type { KeepAliveSink, LeaseGrantResult, LeaseRevokeResult } from '../../../contracts/member-api.ts';
import { heapRoom, MemoryFullError } from '../../../contracts/memory.ts';
import { clientKindOf } from '../../../member/admission/shed-policy.ts';
import type { LeaderBound } from '../../dispatch/admission.ts';
import type { Caller } from '../../dispatch/caller.ts';
import type { Dispatcher } from '../../dispatch/dispatcher.ts';
import { methods } from '../../dispatch/methods.ts';
import { undecodable } from '../../dispatch/status.ts';
import type { StreamAccess } from '../../dispatch/stream-access.ts';
import { leaseOwnerOf } from '../activity/leases.ts';
import { replyWith, type V3Context } from '../context.ts';
import {
  assuredKeepAliveStreams,
  firstRenewalMs,
  maxConcurrentKeepAlives,
  maxDistantKeepAlives,
  maxPendingKeepAlives,
} from '../limits.ts';
import type { CarryStream } from '../long-running-calls.ts';
import { CallSink } from '../result-sinks.ts';
import { LeaseList } from './lease-list.ts';
import { prefetchTimeToLive, TimeToLiveResponder } from './time-to-live.ts';

type LeaseContext = V3Context<'lease' | 'propose' | 'revision' | 'isStopping'>;

const noRoomForStream = new MemoryFullError('another keep-alive stream');

interface SharedState {
  /** When this member last received or completed a grant. */
  lastGrantMs: number;
  /** Open keep-alive streams. */
  streams: number;
}

/** Registers the Lease service. */
export function registerLease(dispatcher: Dispatcher, context: LeaseContext): void {
  const { member } = context;
  const { clock } = context.options;
  const shared: SharedState = { lastGrantMs: Number.NEGATIVE_INFINITY, streams: 0 };

  const respondToGrant = (call: UnaryCall, result: LeaseGrantResult, owner: string): void => {
    shared.lastGrantMs = clock.nowMs();
    member.lease.setOwner(result.id, owner);
    const body = LeaseGrantResponse.create({ ID: result.id, TTL: result.ttl });
    replyWith(context, call, result.revision, LeaseGrantResponse.encode(body));
  };
  dispatcher.unary(methods.Lease.LeaseGrant, (call, request, caller, bytes) => {
    shared.lastGrantMs = clock.nowMs();
    context.queues.writes.propose(
      caller,
      { kind: 'leaseGrant', request, raw: bytes, requester: caller.identity },
      new CallSink<LeaseGrantResult>(context, call, (_, result) =>
        respondToGrant(call, result, leaseOwnerOf(caller)),
      ),
    );
  });

  const respondToRevoke = (call: UnaryCall, result: LeaseRevokeResult): void => {
    call.reply(context.headers.field(result.revision));
  };
  dispatcher.unary(methods.Lease.LeaseRevoke, (call, request, caller, bytes) => {
    context.queues.writes.propose(
      caller,
      { kind: 'leaseRevoke', request, raw: bytes, requester: caller.identity },
      new CallSink(context, call, respondToRevoke),
    );
  });

  dispatcher.unary(
    methods.Lease.LeaseTimeToLive,
    (call, request, caller) => {
      member.lease.timeToLive(
        request.ID,
        request.keys,
        new TimeToLiveResponder(context, call, caller, request.ID),
      );
    },
    // Prefetch only if no keys are requested, because a list of keys can be too large to hold while the call waits for its read
    // index.
    (call, { ID, keys }) => (keys ? undefined : prefetchTimeToLive(context, call, ID)),
  );

  const list = new LeaseList(context);
  dispatcher.unary(methods.Lease.LeaseLeases, (call) => list.respond(call));

  dispatcher.duplex(methods.Lease.LeaseKeepAlive, (stream, access) => {
    if (stream.state === undefined && shared.streams >= assuredKeepAliveStreams && !heapRoom.fits(0)) {
      countRefusal('keep-alive-streams');
      stream.end(noRoomForStream.code, noRoomForStream.message);
    } else new KeepAliveStream(context, stream, access, shared);
  });
}

interface WaitingRenewal {
  readonly id: bigint;
  readonly arrivedMs: number;
}

/** What a stream needs to continue after a snapshot. */
interface CarriedRenewals {
  readonly caller: Caller;
  readonly ids: readonly bigint[];
  readonly isHalfClosed: boolean;
}

/** A renewal in flight. */
class StartedRenewal implements KeepAliveSink {
  /** Set when the renewal completes. */
  response: Uint8Array[] | undefined;
  readonly #stream: KeepAliveStream;
  readonly id: bigint;
  /** Captured before the renewal, so that the response never carries a revision later than a revocation that followed the renewal. */
  readonly #header: Uint8Array;

  constructor(stream: KeepAliveStream, id: bigint, header: Uint8Array) {
    this.#stream = stream;
    this.id = id;
    this.#header = header;
  }

  get cancelled(): boolean {
    return this.#stream.cancelled;
  }

  renewed(ttl: number): void {
    this.response = [
      this.#header,
      LeaseKeepAliveResponse.encode(LeaseKeepAliveResponse.create({ ID: this.id, TTL: ttl })),
    ];
    this.#stream.sendResponses();
  }

  failed(error: EtcdError): void {
    this.#stream.abort(error);
  }
}

/**
 * One keep-alive stream. Responses are in request order, which clients may rely on. Reading pauses while many are
 * pending. A member may hold very many, so its callbacks are bound methods, which are smaller than closures.
 */
class KeepAliveStream implements LeaderBound {
  readonly #context: LeaseContext;
  readonly #stream: ServerStream;
  readonly #access: StreamAccess<LeaseKeepAliveRequest>;
  readonly #shared: SharedState;
  readonly #stop = this.#stopped.bind(this);
  /** Undefined while there are none. */
  #renewals: { readonly waiting: WaitingRenewal[]; readonly started: StartedRenewal[] } | undefined;
  /** 'resuming' means that reading restarts in a later turn. */
  #reading: 'on' | 'paused' | 'resuming' = 'on';
  /** Requests since the last pause. A single voter renews synchronously, so only this count makes the stream yield. */
  #unpausedRequests = 0;
  /** While set, requests are only queued. The code that set it starts their renewals. */
  #deferRenewals = false;
  /** When the stream was opened, until its first request arrives. */
  #unreadSinceMs: number | undefined;
  #stopTimer: Timer | undefined;
  #halfClosed = false;
  #ended = false;

  constructor(
    context: LeaseContext,
    stream: ServerStream,
    access: StreamAccess<LeaseKeepAliveRequest>,
    shared: SharedState,
  ) {
    this.#shared = shared;
    shared.streams++;
    this.#access = access;
    this.#context = context;
    this.#stream = stream;
    this.#unreadSinceMs = context.options.clock.nowMs();
    stream.onMessage = stream.onHalfClose = this.#read.bind(this);
    stream.onCancel = this.#close.bind(this);
    context.admission.bindToLeader(stream, this);
    context.waits.add(this.#stop);
    if (stream.state !== undefined) this.#takeOver(stream.state as CarriedRenewals);
  }

  get cancelled(): boolean {
    return this.#ended;
  }

  get #waiting(): WaitingRenewal[] {
    return this.#renewals?.waiting ?? [];
  }

  get #started(): StartedRenewal[] {
    return this.#renewals?.started ?? [];
  }

  get #mayStartAnother(): boolean {
    const { length } = this.#started;
    if (length < maxConcurrentKeepAlives) return true;
    return length < maxDistantKeepAlives && this.#context.member.lease.batchesOverLongLink();
  }

  get #blocked(): boolean {
    return this.#stream.onDrain !== undefined;
  }

  /** Sends the responses that are next in order. */
  sendResponses(): void {
    while (!this.#ended) {
      const response = this.#started[0]?.response;
      if (response === undefined) break;
      this.#started.shift();
      if (!this.#stream.send(response)) this.#stream.onDrain ??= this.#drained.bind(this);
    }
    this.#next();
  }

  abort(error: EtcdError): void {
    if (this.#ended) return;
    this.#close();
    if (this.#unreadSinceMs === undefined) this.#stream.end(error.code, error.message);
    else this.#context.admission.shedding.endUnread(this.#stream, error, this.#unreadSinceMs);
  }

  #drained(): void {
    this.#stream.onDrain = undefined;
    this.#next();
  }

  /** Takes a request, or the end of the requests. */
  #read(bytes?: Uint8Array): void {
    if (bytes !== undefined) return void this.#receive(bytes);
    this.#halfClosed = true;
    this.#next();
  }

  #stopped(carry?: CarryStream): void {
    if (carry === undefined) this.#endAfterFirstRenewals();
    else this.#handOver(carry);
  }

  /**
   * Ends the stream at shutdown, but first leaves time for the first renewal of a recent grant. The Go client and jetcd send that
   * renewal up to 500 ms after the grant. Without a response, they abandon the lease after 5 or 10 s, whatever its TTL, so it
   * would not survive the restart of their only endpoint.
   */
  #endAfterFirstRenewals(): void {
    const { member, options } = this.#context;
    const waitMs = this.#shared.lastGrantMs + firstRenewalMs - options.clock.nowMs();
    const client = clientKindOf(this.#stream);
    if (waitMs >= 1 && (client === 'go' || client === 'grpc-java') && !member.isStopping())
      this.#stopTimer = options.clock.setTimer(waitMs, () => this.#endAfterFirstRenewals());
    else this.abort(errors.stopped);
  }

  #handOver(carry: CarryStream): void {
    const ids = [...this.#started, ...this.#waiting].map(({ id }) => id);
    this.#stream.state = {
      caller: this.#access.caller,
      ids,
      isHalfClosed: this.#halfClosed,
    } satisfies CarriedRenewals;
    this.#close();
    carry(this.#stream);
  }

  #takeOver({ caller, ids, isHalfClosed }: CarriedRenewals): void {
    this.#stream.state = undefined;
    coverageMark('a keep-alive stream continues after a snapshot');
    this.#access.continueAs(caller);
    for (const ID of ids) this.#receive(LeaseKeepAliveRequest.encode({ ID }));
    this.#halfClosed = isHalfClosed;
    this.#next();
  }

  #receive(bytes: Uint8Array): void {
    if (this.#ended) return;
    this.#unreadSinceMs = undefined;
    let request: LeaseKeepAliveRequest;
    try {
      request = LeaseKeepAliveRequest.decode(bytes);
    } catch (thrown) {
      this.#context.options.observer?.streamFailure('receive', 'lease-keepalive');
      this.abort(undecodable(thrown, 'stream'));
      return;
    }
    const denial = this.#access.check(request);
    this.#access.record(request, bytes.length, denial);
    if (denial !== undefined) {
      this.abort(denial);
      return;
    }
    this.#renewals ??= { waiting: [], started: [] };
    this.#waiting.push({ id: request.ID, arrivedMs: this.#context.options.clock.nowMs() });
    const load = Math.max(this.#waiting.length + this.#started.length, ++this.#unpausedRequests);
    if (load >= maxPendingKeepAlives) {
      this.#unpausedRequests = 0;
      if (this.#reading === 'on') this.#reading = 'paused';
      // Pause even if the stream was paused before: `#takeOver` may pause it, and the client gate resumes it afterwards.
      this.#stream.pause();
    }
    this.#next();
  }

  /** Iterates instead of recursing, because on the leader most renewals complete before `keepAlive` returns. */
  #next(): void {
    if (this.#deferRenewals) return;
    this.#deferRenewals = true;
    while (!this.#ended && !this.#blocked && this.#mayStartAnother) {
      const next = this.#waiting.shift();
      if (next === undefined) break;
      const renewal = new StartedRenewal(this, next.id, this.#context.headers.now());
      this.#started.push(renewal);
      this.#context.member.lease.keepAlive(next.id, renewal, next.arrivedMs);
    }
    this.#deferRenewals = false;
    if (this.#reading === 'paused' && this.#waiting.length <= maxPendingKeepAlives >> 1) {
      coverageMark('a keep-alive stream resumes reading in a later turn');
      this.#reading = 'resuming';
      // Deferred: the client's backlog may be many times this queue, and would block the event loop if read at once.
      this.#context.options.clock.defer(() => this.#resume());
    }
    const isIdle = this.#waiting.length === 0 && this.#started.length === 0 && !this.#blocked;
    if (isIdle) this.#renewals = undefined;
    if (this.#halfClosed && isIdle && !this.#ended) {
      this.#close();
      this.#stream.end();
    }
  }

  #resume(): void {
    if (this.#ended) return;
    this.#reading = 'on';
    // The stream delivers its buffered messages synchronously, until it is paused again.
    this.#deferRenewals = true;
    this.#stream.resume();
    this.#deferRenewals = false;
    this.#next();
  }

  #close(): void {
    if (!this.#ended) this.#shared.streams--;
    this.#ended = true;
    this.#renewals = undefined;
    this.#stream.onDrain = undefined;
    this.#stopTimer?.cancel();
    this.#context.admission.unbindFromLeader(this);
    this.#context.waits.delete(this.#stop);
  }
}
