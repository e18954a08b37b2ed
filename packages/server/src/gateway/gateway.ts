// The JSON gateway of the v3 API: POST /v3/… with JSON, served by the very handlers of the gRPC API.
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
import { ResponseMemory } from '../api/v3/response-memory/response-memory.ts';
import { Slices } from '../api/v3/sliced-work.ts';
import { MAX_ANSWERS_BYTES } from '../apply/limits.ts';
import type { Dispatcher } from '../dispatch/dispatcher.ts';
import { HttpServerStream, HttpUnaryCall } from './http-call.ts';
import { errorBody, httpStatus } from './http-status.ts';
import { JSON_BYTES_PER_MESSAGE_BYTE, MAX_JSON_VALUES, MAX_TXN_JSON_VALUES } from './limits.ts';
import { isGatewayPath, methodAt } from './methods.ts';
import { RequestFeed } from './request-feed.ts';
import { Slots } from './slots.ts';
import { timeoutOf } from './timeout.ts';

/** Settings of the gateway. */
export interface GatewayOptions {
  /** `--max-request-bytes`. */
  readonly maxRequestBytes: number;
  /** `--max-concurrent-streams`: calls of the gateway at a time, as if it were one client; more wait. */
  readonly maxConcurrentStreams: number;
  /** Decides whether a unary request may be parsed. Without it, all may. */
  readonly screen?: Dispatcher['screen'];
}

/** The bytes of a request given as JSON. @throws Error saying what is wrong with it */
function encodeRequest(method: AnyMethodInfo, text: string): Uint8Array {
  const type = method.request as unknown as MessageType<unknown>;
  const maxValues = method.path === services.KV.Txn.path ? MAX_TXN_JSON_VALUES : MAX_JSON_VALUES;
  return type.encode(fromJson(type, text, maxValues));
}

function refuse(response: HttpResponse, code: number, message: string, status = httpStatus(code)): void {
  const body = errorBody(code, message);
  response.statusCode = status;
  response.setHeader('Content-Type', 'application/json');
  response.setHeader('Content-Length', Buffer.byteLength(body));
  response.end(body);
}

/** Makes the gateway; its handler is false when the path is none of its own. `answers`: what the handlers' large answers hold. */
export function createGateway(
  router: GrpcRouter,
  clock: Clock,
  answers: ResponseMemory,
  options: GatewayOptions,
): (request: HttpRequest, response: HttpResponse) => boolean {
  const maxBytes = options.maxRequestBytes * JSON_BYTES_PER_MESSAGE_BYTE;

  const { screen = (_call, _bytes, decide) => decide(undefined) } = options;
  const slots = new Slots(options.maxConcurrentStreams);
  const slices = new Slices(clock);
  const unaryWork = { slices, answers };
  // Streams end when there is no memory for a message: large ranges, which use up what there is, must not end them.
  const streamWork = { slices, answers: new ResponseMemory(MAX_ANSWERS_BYTES) };

  const serveUnary = (
    method: AnyMethodInfo,
    route: Route,
    request: HttpRequest,
    response: HttpResponse,
    timeoutMs: number,
  ): void => {
    const call = new HttpUnaryCall(method, route.counters, request, response, unaryWork);
    if (timeoutMs > 0) call.expireAfter(clock, timeoutMs);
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
    timeoutMs: number,
  ): void => {
    const stream = new HttpServerStream(method, route.counters, request, response, streamWork);
    if (timeoutMs > 0) stream.expireAfter(clock, timeoutMs);
    stream.begin();
    route.stream?.(stream);
    new RequestFeed(request, stream, {
      clock,
      slices,
      maxBytes,
      encode: (text) => encodeRequest(method, text),
    });
  };

  return (request, response) => {
    const path = (request.url ?? '').split('?', 1)[0] as string;
    if (!isGatewayPath(path)) return false;
    const method = methodAt(path);
    const route = method === undefined ? undefined : router.find(method.path);
    const timeoutMs = timeoutOf(request);
    if (method === undefined || route === undefined) {
      refuse(response, GrpcCode.NotFound, 'Not Found');
    } else if (request.method !== 'POST') {
      refuse(response, GrpcCode.Unimplemented, 'Method Not Allowed', 405);
    } else if (Number.isNaN(timeoutMs)) {
      refuse(response, GrpcCode.InvalidArgument, `invalid grpc-timeout: ${request.headers['grpc-timeout']}`);
    } else {
      slots.take(response, () =>
        route.unary !== undefined
          ? serveUnary(method, route, request, response, timeoutMs)
          : serveStream(method, route, request, response, timeoutMs),
      );
    }
    return true;
  };
}
