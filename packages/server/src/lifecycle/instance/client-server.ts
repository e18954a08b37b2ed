// The server that clients talk to, with the limits that the settings ask for.

import { systemClock } from '@quorate/base';
import {
  createServer,
  DEFAULT_LIMITS,
  type GrpcRouter,
  type HttpHandler,
  type UpgradeHandler,
  type WireServer,
} from '@quorate/wire';
import { createWebSockets } from '../../api/gateway/websocket.ts';
import { createUpgradeGuard, type MemberUrls } from '../../api/ops/http-guard.ts';
import type { ServerConfig } from '../../config/index.ts';
import type { Logger } from '../../logging/logger.ts';
import { MAX_ANSWERS_BYTES } from '../../state/apply/limits.ts';
import {
  connectionWindowBytes,
  outputHighWaterBytes,
  streamHighWaterBytes,
  streamWindowBytes,
} from '../limits.ts';
import { CLIENT_CONNECTIONS, PEER_CONNECTIONS, PROBE_ROOM, refusalLog } from './connection-limits.ts';
import { connectionErrorLog } from './listeners.ts';

/** Extra room over --max-request-bytes that a gRPC message may take, as in etcd. */
const GRPC_OVERHEAD_BYTES = 512 * 1024;

/** The receive budget holds this many requests of the maximum size, unless its default is larger. One client gets half. */
const LARGEST_REQUESTS_AT_ONCE = 16;

export function createClientServer(
  config: ServerConfig,
  http: HttpHandler,
  grpc: GrpcRouter | undefined,
  logger: Logger,
  memberUrls?: MemberUrls,
): WireServer {
  const maxReceiveMessageBytes = config.maxRequestBytes + GRPC_OVERHEAD_BYTES;
  const mayUpgrade = createUpgradeGuard(config, memberUrls);
  const webSockets = createWebSockets(http, config.maxRequestBytes);
  const upgrade: UpgradeHandler = (request, socket, head) =>
    mayUpgrade(request) && webSockets(request, socket, head);
  return createServer({
    ...(grpc === undefined ? {} : { grpc }),
    http,
    ...(grpc !== undefined && config.enableGrpcGateway ? { upgrade } : {}),
    clock: systemClock,
    limits: {
      // A server without gRPC serves metrics and health, which must stay reachable when there are too many clients.
      ...(grpc === undefined ? PEER_CONNECTIONS : CLIENT_CONNECTIONS),
      maxReceiveMessageBytes,
      maxBufferedBytes: Math.max(
        DEFAULT_LIMITS.maxBufferedBytes,
        LARGEST_REQUESTS_AT_ONCE * maxReceiveMessageBytes,
      ),
      // Disconnect a client that does not read, before its responses on any number of connections leave no room for others.
      maxAllUntakenAnswerBytes: MAX_ANSWERS_BYTES / 2,
      streamWindowBytes,
      connectionWindowBytes,
      outputHighWaterBytes,
      streamHighWaterBytes,
      maxConcurrentStreams: config.maxConcurrentStreams,
      keepaliveMinTimeMs: config.grpcKeepaliveMinTimeMs,
      keepaliveIntervalMs: config.grpcKeepaliveIntervalMs || Number.POSITIVE_INFINITY,
      keepaliveTimeoutMs: config.grpcKeepaliveTimeoutMs || Number.POSITIVE_INFINITY,
    },
    ...(grpc === undefined ? {} : { probes: PROBE_ROOM }),
    onConnectionRefused: refusalLog(logger.named('embed/listener'), systemClock),
    onConnectionError: connectionErrorLog(logger, 'client'),
  });
}
