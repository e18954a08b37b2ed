// The state that all connections of a server share: handlers, limits, memory budgets, the deadline wheel and counters.

import { type Clock, systemClock } from '@quorate/base';
import { DeadlineWheel } from '../grpc/deadline-wheel.ts';
import { GrpcRouter } from '../grpc/router.ts';
import { SharedBudget } from '../h2/shared-budget.ts';
import { DEFAULT_LIMITS, resolveLimits, type WireLimits } from '../limits.ts';
import type { HttpHandler, RequestMemory } from '../types.ts';
import { type ProbeOptions, ProbeReserve } from './probe-reserve.ts';
import { HttpRequestMemory } from './request-memory.ts';

export interface Counters {
  connectionsAccepted: number;
  connectionsRefused: number;
  callsStarted: number;
  grpcBytesReceived: number;
  grpcBytesSent: number;
  /** The totals of closed connections. */
  bytesReceived: number;
  bytesSent: number;
}

/** The server options that apply to all connections. */
export interface ContextOptions {
  readonly grpc?: GrpcRouter;
  /** Everything that is not gRPC, over HTTP/1.1 and HTTP/2; default: 404. */
  readonly http?: HttpHandler;
  readonly limits?: Partial<WireLimits>;
  readonly clock?: Clock;
  /** Extra connections for health probes, beyond the connection limit. Default: none. */
  readonly probes?: ProbeOptions;
  /** Called for each connection that is refused because of the limit. */
  readonly onConnectionRefused?: () => void;
}

export interface ServerContext {
  readonly router: GrpcRouter;
  readonly http: HttpHandler;
  readonly limits: WireLimits;
  readonly budget: SharedBudget;
  readonly requestMemory: RequestMemory;
  readonly answerBudget: SharedBudget;
  readonly clock: Clock;
  readonly wheel: DeadlineWheel;
  readonly counters: Counters;
  readonly probeReserve: ProbeReserve;
}

/** Which protocols a listener serves. */
export type Served = 'all' | 'grpc' | 'http';

/** Called when a connection closes because of a peer error. */
export type ReportError = (error: Error, remoteAddress: string) => void;

const notFound: HttpHandler = (_request, response) => {
  response.writeHead(404, { 'content-type': 'text/plain; charset=utf-8' });
  response.end('404 page not found\n');
};

const tooManyConnections: HttpHandler = (request, response) => {
  const closing = request.httpVersion.startsWith('1') ? { connection: 'close' } : {};
  response.writeHead(503, { 'content-type': 'text/plain; charset=utf-8', ...closing });
  response.end('too many client connections\n');
};

export function createContext(options: ContextOptions): ServerContext {
  const limits = resolveLimits(DEFAULT_LIMITS, options.limits);
  const clock = options.clock ?? systemClock;
  const budget = new SharedBudget(limits.maxBufferedBytes);
  const requestMemory = new HttpRequestMemory(budget);
  const http = options.http ?? notFound;
  const counters: Counters = {
    connectionsAccepted: 0,
    connectionsRefused: 0,
    callsStarted: 0,
    grpcBytesReceived: 0,
    grpcBytesSent: 0,
    bytesReceived: 0,
    bytesSent: 0,
  };
  const probeReserve = new ProbeReserve(options.probes, clock, () => {
    counters.connectionsRefused++;
    options.onConnectionRefused?.();
  });
  return {
    router: options.grpc ?? new GrpcRouter(),
    http: (request, response) => {
      request.memory = requestMemory;
      if (probeReserve.refuses(request.socket, request.url ?? '')) tooManyConnections(request, response);
      else http(request, response);
    },
    limits,
    budget,
    requestMemory,
    answerBudget: new SharedBudget(limits.maxAllUntakenAnswerBytes),
    clock,
    wheel: new DeadlineWheel(clock),
    counters,
    probeReserve,
  };
}
