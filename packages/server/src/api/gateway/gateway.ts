// The JSON gateway of the v3 API: POST /v3/… with JSON, served by the handlers of the gRPC API.
import { type Clock, GrpcCode } from '@quorate/base';
import { type AnyMethodInfo, fromJson, type MessageType, services } from '@quorate/proto';
import {
  type GrpcRouter,
  type HttpRequest,
  type HttpResponse,
  REQUEST_BUFFER_FULL,
  type Route,
  readBody,
} from '@quorate/wire';
import { WaitingRoom } from '../../member/admission/waiting-room.ts';
import { MAX_ANSWERS_BYTES } from '../../state/apply/limits.ts';
import type { Dispatcher } from '../dispatch/dispatcher.ts';
import { ResponseMemory } from '../v3/response-memory/response-memory.ts';
import { Slices } from '../v3/sliced-work.ts';
import { deadlineOf, holdRequest } from './deadline.ts';
import { HttpServerStream, HttpUnaryCall } from './http-call.ts';
import { sendError } from './http-status.ts';
import { JSON_BYTES_PER_MESSAGE_BYTE, MAX_JSON_VALUES, MAX_TXN_JSON_VALUES } from './limits.ts';
import { isGatewayPath, methodAt } from './methods.ts';
import { RequestFeed } from './request-feed.ts';
import { WatchJson } from './watch-json.ts';

export interface GatewayOptions {
  /** `--max-request-bytes`. */
  readonly maxRequestBytes: number;
  /** `--max-concurrent-streams`: the whole gateway counts as one client. Further calls wait. */
  readonly maxConcurrentStreams: number;
  /** Decides whether a unary request may be parsed. Without it, all may. */
  readonly screen?: Dispatcher['screen'];
}

/** Converts a JSON request to protobuf. @throws Error if it is invalid */
function encodeRequest(method: AnyMethodInfo, text: string): Uint8Array {
  const type = method.request as unknown as MessageType<unknown>;
  const maxValues = method.path === services.KV.Txn.path ? MAX_TXN_JSON_VALUES : MAX_JSON_VALUES;
  return type.encode(fromJson(type, text, maxValues));
}

/**
 * @param responseMemory the budget for large unary responses, which is shared with gRPC
 * @returns a handler, which returns false for a path outside the gateway
 */
export function createGateway(
  router: GrpcRouter,
  clock: Clock,
  responseMemory: ResponseMemory,
  options: GatewayOptions,
): (request: HttpRequest, response: HttpResponse) => boolean {
  const maxBytes = options.maxRequestBytes * JSON_BYTES_PER_MESSAGE_BYTE;

  const { screen = (_call, _bytes, decide) => decide(undefined) } = options;
  const waiting = new WaitingRoom();
  let openCalls = 0;
  const slices = new Slices(clock);
  const unaryWork = { slices, memory: responseMemory };
  // A stream fails when a message does not fit, so streams have a budget that large ranges cannot exhaust.
  const streamWork = { slices, memory: new ResponseMemory(MAX_ANSWERS_BYTES) };
  const watchWork = { ...streamWork, watches: new WatchJson() };

  const serveUnary = (
    method: AnyMethodInfo,
    route: Route,
    request: HttpRequest,
    response: HttpResponse,
    deadlineMs: number,
  ): void => {
    const call = new HttpUnaryCall(method, route.counters, request, response, unaryWork);
    call.expireAt(clock, deadlineMs);
    const dispatch = (body: Buffer): void => {
      let message: Uint8Array;
      try {
        message = encodeRequest(method, body.toString('utf8'));
      } catch (error) {
        call.fail(GrpcCode.InvalidArgument, (error as Error).message);
        return;
      }
      call.begin();
      route.counters.messagesReceived++;
      route.unary?.(call, message);
    };
    readBody(request, maxBytes, (body, wasEvicted) => {
      if (call.cancelled) return;
      if (body === undefined) {
        call.fail(GrpcCode.ResourceExhausted, wasEvicted ? REQUEST_BUFFER_FULL : 'request body too large');
        return;
      }
      screen(call, body.length, (refusal) => {
        if (refusal === undefined) return dispatch(body);
        call.begin();
        call.fail(refusal.code, refusal.message);
      });
    });
  };

  const serveStream = (
    method: AnyMethodInfo,
    route: Route,
    request: HttpRequest,
    response: HttpResponse,
    deadlineMs: number,
  ): void => {
    const work = method.path === services.Watch.Watch.path ? watchWork : streamWork;
    const stream = new HttpServerStream(method, route.counters, request, response, work);
    stream.expireAt(clock, deadlineMs);
    stream.begin();
    route.stream?.(stream);
    new RequestFeed(request, stream, {
      clock,
      slices,
      maxBytes,
      encode: (text) => encodeRequest(method, text),
    });
  };

  const countUntilEnd = (response: HttpResponse): void => {
    let isOpen = true;
    const end = (): void => {
      if (!isOpen) return;
      isOpen = false;
      openCalls--;
      for (const place of waiting.places) {
        if (openCalls >= options.maxConcurrentStreams) break;
        place.ready();
      }
    };
    openCalls++;
    response.on('finish', end);
    response.on('close', end);
  };

  return function handle(request, response) {
    const path = (request.url ?? '').split('?', 1)[0] as string;
    if (!isGatewayPath(path)) return false;
    const method = methodAt(path);
    const route = method === undefined ? undefined : router.find(method.path);
    const deadlineMs = deadlineOf(request, clock);
    if (method === undefined || route === undefined) {
      sendError(response, { code: GrpcCode.NotFound, message: 'Not Found' });
    } else if (request.method !== 'POST') {
      sendError(response, { code: GrpcCode.Unimplemented, message: 'Method Not Allowed' }, 405);
    } else if (Number.isNaN(deadlineMs)) {
      const message = `invalid grpc-timeout: ${request.headers['grpc-timeout']}`;
      sendError(response, { code: GrpcCode.InvalidArgument, message });
    } else if (openCalls < options.maxConcurrentStreams) {
      countUntilEnd(response);
      (route.unary === undefined ? serveStream : serveUnary)(method, route, request, response, deadlineMs);
    } else {
      holdRequest(waiting, clock, request, response, {
        ready: () => handle(request, response),
        failed: (error) => sendError(response, error),
      });
    }
    return true;
  };
}
