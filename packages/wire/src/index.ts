// HTTP/2, HPACK and gRPC on plain and TLS sockets, server and client role. See DESIGN.md.

export { systemRoots } from '@quorate/tls';
export { callBack } from './client/callbacks.ts';
export { isUnprocessed } from './client/unprocessed.ts';
export { connectGrpc, type Target } from './client.ts';
export { DIAL_OPTIONS } from './dns/dial-options.ts';
export { addressesOf, resolveHost } from './dns/host-lookup.ts';
export { namesInHostsFile } from './dns/hosts-file.ts';
export { rememberingLookup } from './dns/remembering-lookup.ts';
export { resolveSrv } from './dns/resolve-srv.ts';
export { PREFIX_BYTES, packedMessages, writeMessagePrefix } from './grpc/packed-messages.ts';
export { GrpcRouter, type Route, RouteCounters } from './grpc/router.ts';
export { messageLength } from './h2/message-queue.ts';
export { setStallTimeout } from './h2/stall-timer.ts';
export {
  type BufferedResponse,
  callHttp1,
  dialHttp1,
  fetchHttp1,
  type Http1Callback,
} from './http1/client-fetch.ts';
export {
  type Http1Call,
  type Http1CallEvents,
  type Http1ClientRequest,
  Http1Pool,
} from './http1/client-pool.ts';
export { exchange, openRequest } from './http1/node-client.ts';
export { packetPadding } from './http1/packet-padding.ts';
export { ResponseError, type ResponseEvents, ResponseReader } from './http1/response-reader.ts';
export {
  ADDRESS_ATTEMPT_MS,
  DEFAULT_CLIENT_LIMITS,
  DEFAULT_LIMITS,
  isFragmented,
  type WireLimits,
} from './limits.ts';
export { setPausableTimeout } from './pausable-timeout.ts';
export { isFromClientOnlyCertificate, peerCommonName } from './peer-common-name.ts';
export { dropRequest, REQUEST_BUFFER_FULL, readBody } from './read-body.ts';
export { createServer, type ServerOptions, type WireServer } from './server.ts';
export * from './types.ts';
