// /v2/keys: reads from the local store, writes and quorum reads through the log, watches as long polls and streams.

import { type EtcdError, errors, hex64, refusedBy } from '@quorate/base';
import {
  eventJson,
  inlineListingNodes,
  type NodeView,
  V2Error,
  V2ErrorCode,
  type V2Event,
  V2Watcher,
} from '@quorate/v2store';
import { readBody } from '@quorate/wire';
import type { ApplyResult, ResultSink } from '../../contracts/member-api.ts';
import { hasRoomToWait, noRoomForWatch, V2SpaceError } from '../../contracts/memory.ts';
import type { V2Call, V2Response } from '../dispatch/v2-call.ts';
import type { V2Policy } from '../dispatch/v2-policy.ts';
import { parseMediaType } from './go-url.ts';
import { KeyCounters, type MethodCounters } from './key-counters.ts';
import { type KeyRequest, keysNamespace, parseKeyRequest } from './key-request.ts';
import { listingStepBytes, maxFormBytes } from './limits.ts';
import { Listings } from './listing.ts';
import type { V2Needs } from './needs.ts';
import { keyErrorJson, keyErrorOf, sendInternalError, sendTextError } from './respond.ts';
import { Transfers, transfersFull } from './transfers.ts';
import { serveWatch } from './watch.ts';

type Decoded = (call: V2Call, parsed: KeyRequest) => void;

/** `noValueOnSuccess` omits the nodes from the responses to these actions. */
const cutActions: ReadonlySet<string> = new Set(['set', 'compareAndSwap', 'create', 'update']);

export class KeysApi {
  readonly #needs: V2Needs;
  readonly #policy: Pick<V2Policy, 'check'>;
  readonly #counters: KeyCounters;
  readonly #clusterId: string;
  readonly #transfers: Transfers;
  readonly #listings: Listings;
  // Reused for every response, which is safe because `writeHead` reads them synchronously. A new object per response is
  // much slower, both in node:http and in the garbage collector.
  readonly #eventHeaders: Record<string, string | number>;
  readonly #errorHeaders: Record<string, string | number>;
  readonly #now = (): bigint => this.#unixNano();

  constructor(needs: V2Needs, policy: Pick<V2Policy, 'check'>) {
    this.#policy = policy;
    this.#needs = needs;
    this.#transfers = new Transfers(() => needs.clock.nowMs());
    this.#listings = new Listings(needs, this.#transfers);
    this.#counters = needs.counters ?? new KeyCounters();
    this.#clusterId = hex64(needs.clusterId);
    const fixed = {
      'Content-Type': 'application/json',
      'X-Etcd-Cluster-Id': this.#clusterId,
      'X-Etcd-Index': 0,
    };
    this.#eventHeaders = { ...fixed, 'X-Raft-Index': 0, 'X-Raft-Term': 0, 'Content-Length': 0 };
    this.#errorHeaders = { ...fixed, 'Content-Length': 0 };
  }

  /** Reads and validates the parameters. Calls `next` unless it has responded with an error. */
  decode(call: V2Call, query: string, next: Decoded): void {
    const { request } = call;
    if (request.method !== 'PUT' && request.method !== 'POST') {
      this.#parse(call, query, '', undefined, next);
      return;
    }
    const header = request.headers['content-type'];
    let error: string | undefined;
    let isForm = header === 'application/x-www-form-urlencoded';
    if (!isForm && typeof header === 'string' && header !== '') {
      const media = parseMediaType(header);
      isForm = media.type === 'application/x-www-form-urlencoded';
      error = media.error;
    }
    if (!isForm) {
      request.resume();
      this.#parse(call, query, '', error, next);
      return;
    }
    let fits = true;
    const admits = (bytes: number): boolean => {
      fits = this.#transfers.admitBody(call.response, bytes);
      return fits;
    };
    const parse = (body: Buffer | undefined, wasEvicted: boolean): void => {
      this.#transfers.bodyReceived(call.response);
      const problem = error ?? (body === undefined ? 'http: POST too large' : undefined);
      if (fits && !wasEvicted) this.#parse(call, query, body?.toString('latin1') ?? '', problem, next);
      else this.sendFailure(call.response, refusedBy('v2-transfers', transfersFull));
    };
    readBody(request, maxFormBytes, parse, admits);
  }

  #parse(call: V2Call, query: string, body: string, bodyError: string | undefined, next: Decoded): void {
    call.bodyBytes = body.length;
    let parsed: KeyRequest | V2Error;
    try {
      parsed = parseKeyRequest(call.request.method as string, call.rest, query, body, bodyError, this.#now);
    } catch (thrown) {
      this.threw(call.response, thrown);
      return;
    }
    if (parsed instanceof V2Error) this.#sendError(call.response, parsed);
    else next(call, parsed);
  }

  /** Performs an authorized request. */
  serve(call: V2Call, parsed: KeyRequest): void {
    const { response } = call;
    const { request } = parsed;
    const counters = this.#counters.method(request.method);
    if (!request.wait) counters.received++;
    const startedMs = this.#needs.clock.nowMs();
    if (request.method === 'HEAD' || (request.method === 'GET' && !request.wait)) {
      const { path, recursive, sorted } = request;
      const result = this.#needs.store.get(
        path,
        recursive,
        sorted,
        this.#needs.clock.wallMs(),
        inlineListingNodes,
      );
      if (result instanceof V2Error) {
        counters.fail(result.status);
        this.#sendError(response, result);
      } else {
        this.sendEvent(response, result, parsed);
        counters.durations.observeMs(this.#needs.clock.nowMs() - startedMs);
      }
    } else if (
      request.method === 'GET' &&
      !hasRoomToWait(this.#needs.store.watcherCount, request.path.length)
    ) {
      this.sendFailure(response, refusedBy('watches', noRoomForWatch));
    } else if (request.method === 'GET') {
      const watcher = this.#needs.store.watch(request.path, request.recursive, request.stream, request.since);
      if (watcher instanceof V2Watcher) {
        serveWatch(this.#needs, this.#transfers, this.#clusterId, call, watcher, () =>
          this.#policy.check(call),
        );
      } else this.#sendError(response, watcher);
    } else {
      this.#needs.propose(request, new KeySink(this, response, parsed, counters, startedMs), call);
    }
  }

  threw(response: V2Response, thrown: unknown): void {
    sendInternalError(this.#needs.internalErrors, response, thrown);
  }

  nowMs(): number {
    return this.#needs.clock.nowMs();
  }

  /** Sends the response to any request except a watch. */
  sendEvent(response: V2Response, event: V2Event, parsed: KeyRequest): void {
    if (event.partial) {
      this.#sendListing(response, parsed);
      return;
    }
    const body =
      parsed.noValueOnSuccess && cutActions.has(event.action)
        ? `{"action":"${event.action}"}\n`
        : `${eventJson(event, keysNamespace.length)}\n`;
    if (event.action === 'get' && !this.#hasRoom(response, body.length)) return;
    if (event.node.nodes !== undefined) response.countKeys?.(countBelow(event.node));
    const headers = this.#eventHeaders;
    headers['X-Etcd-Index'] = event.etcdIndex;
    headers['X-Raft-Index'] = this.#needs.committedIndex();
    headers['X-Raft-Term'] = this.#needs.term();
    headers['Content-Length'] = Buffer.byteLength(body);
    response.writeHead(event.isCreated ? 201 : 200, headers);
    this.#transfers.end(response, body);
  }

  /** Streams a listing that is too large for one event loop turn, from a snapshot of the current tree. */
  #sendListing(response: V2Response, { request }: KeyRequest): void {
    // The client may have disconnected during a quorum read. No `close` event would then cancel the listing.
    if (response.destroyed || !this.#hasRoom(response, listingStepBytes)) return;
    const { path, recursive } = request;
    const job = this.#needs.store.beginListing(
      path,
      recursive,
      keysNamespace.length,
      this.#needs.clock.wallMs(),
    );
    if (job instanceof V2Error) {
      this.#sendError(response, job);
      return;
    }
    response.writeHead(200, {
      'Content-Type': 'application/json',
      'X-Etcd-Cluster-Id': this.#clusterId,
      'X-Etcd-Index': job.index,
      'X-Raft-Index': this.#needs.committedIndex(),
      'X-Raft-Term': this.#needs.term(),
    });
    if (request.method === 'HEAD') {
      job.cancel();
      response.end();
    } else {
      this.#listings.serve(response, job);
    }
  }

  /** Sends the error that the store returned when the entry was applied. */
  sendStoreError(response: V2Response, error: V2Error, parsed: KeyRequest): void {
    if (parsed.hugePrevIndex !== undefined && error.errorCode === V2ErrorCode.testFailed) {
      const cause = error.cause.replace(`[${Number.MAX_SAFE_INTEGER} != `, `[${parsed.hugePrevIndex} != `);
      this.#sendError(response, new V2Error(error.errorCode, cause, error.index));
    } else {
      this.#sendError(response, error);
    }
  }

  /** Sends an auth error, an overload error or the error of a failed proposal. */
  sendFailure(response: V2Response, error: EtcdError): void {
    this.#sendError(response, keyErrorOf(error), statusOf(error));
  }

  /** Refuses a read whose response does not fit. */
  #hasRoom(response: V2Response, bytes: number): boolean {
    const fits = this.#transfers.makeRoom(bytes);
    if (!fits) this.sendFailure(response, refusedBy('v2-transfers', transfersFull));
    return fits;
  }

  #sendError(response: V2Response, error: V2Error, status = error.status): void {
    const body = `${keyErrorJson(error, keysNamespace)}\n`;
    const headers = this.#errorHeaders;
    headers['X-Etcd-Index'] = error.index;
    headers['Content-Length'] = Buffer.byteLength(body);
    response.writeHead(status, headers);
    this.#transfers.end(response, body);
  }

  /** Wall-clock nanoseconds: whole milliseconds of the wall clock, and a fraction to tell requests apart. */
  #unixNano(): bigint {
    const fraction = this.#needs.clock.nowMs() % 1;
    return BigInt(Math.floor(this.#needs.clock.wallMs())) * 1_000_000n + BigInt(Math.floor(fraction * 1e6));
  }
}

function countBelow(directory: NodeView): number {
  const open = [directory];
  for (const { nodes = [] } of open) for (const node of nodes) open.push(node);
  return open.length - 1;
}

/** v2 clients report status 500 as "no leader", which would hide these reasons. */
function statusOf(error: EtcdError): number {
  if (error instanceof V2SpaceError) return 507;
  return [transfersFull, noRoomForWatch, errors.tooManyRequests].includes(error)
    ? 429
    : keyErrorOf(error).status;
}

/** Waits for a write or a quorum read to be applied. */
class KeySink implements ResultSink {
  cancelled = false;
  readonly #api: KeysApi;
  readonly #response: V2Response;
  readonly #parsed: KeyRequest;
  readonly #counters: MethodCounters;
  readonly #startedMs: number;

  constructor(
    api: KeysApi,
    response: V2Response,
    parsed: KeyRequest,
    counters: MethodCounters,
    startedMs: number,
  ) {
    this.#api = api;
    this.#response = response;
    this.#parsed = parsed;
    this.#counters = counters;
    this.#startedMs = startedMs;
  }

  done(result: ApplyResult): void {
    try {
      this.#respond(result);
    } catch (thrown) {
      this.#api.threw(this.#response, thrown);
    }
  }

  #respond(result: ApplyResult): void {
    const applied = result.kind === 'v2' ? result.applied : undefined;
    if (applied?.event !== undefined) {
      this.#api.sendEvent(this.#response, applied.event, this.#parsed);
      this.#counters.durations.observeMs(this.#api.nowMs() - this.#startedMs);
    } else if (applied?.error !== undefined) {
      this.#counters.fail(applied.error.status);
      this.#api.sendStoreError(this.#response, applied.error, this.#parsed);
    } else {
      // Applying a /v2/keys request always yields an event or an error; see v2-apply.ts.
      sendTextError(this.#response, 500, 'Internal Server Error');
    }
  }

  failed(error: EtcdError): void {
    this.#counters.fail(statusOf(error));
    this.#api.sendFailure(this.#response, error);
  }
}
