// The v2 proxy, the TCP gateway, the gRPC proxy and the discovery service. See DESIGN.md.
export type { PoolEndpoint } from './endpoint-pool.ts';
export { type Gateway, type GatewayOptions, startGateway } from './gateway.ts';
export { GrpcProxy, type GrpcProxyOptions } from './grpc/grpc-proxy.ts';
export { readClusterFile } from './http/cluster-file.ts';
export { DiscoveryService, type DiscoveryServiceOptions } from './http/discovery-service.ts';
export { V2Proxy, type V2ProxyOptions } from './http/v2-proxy.ts';
export { DIAL_TIMEOUT_MS, SHUTDOWN_GRACE_MS } from './limits.ts';
export type { ProxyLogger } from './logger.ts';
