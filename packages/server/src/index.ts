// `quorate/server`: the public API for embedders. Exports for other workspaces belong in internal.ts.

export { type Command, loadCommand, type ServerConfig, SettingsError } from './config/index.ts';
export type { ProxySettings } from './config/proxy-settings.ts';
export type { ClusterMember } from './contracts/cluster-member.ts';
export type { LogFields, Logger as MemberLogger } from './contracts/logger.ts';
export type * from './contracts/member-api.ts';
export type { PeerReport, Rejection } from './contracts/peer-report.ts';
export type { ClusterInquirer, RemoteCluster, RemoteVersions } from './contracts/remote-cluster.ts';
export type { PeerReceiver, PeerSoftware, PeerTransport, TransportCluster } from './contracts/transport.ts';
export * from './deprecated.ts';
export type { Compaction, MemberFlags, MemberTlsOptions, StartOptions } from './embed/member-settings.ts';
export { type EmbeddedServer, startServer } from './embed/server.ts';
export { type RunningMember, startMember } from './embed/start-member.ts';
export { createMember } from './lifecycle/bootstrap/create-member.ts';
export { createLogger, type Logger, type LogLevel, type LogOptions, silentLogger } from './logging/logger.ts';
export { Member } from './member/member.ts';
export type { MemberOptions } from './member/options.ts';
export { WrongHistoryError } from './state/membership/wrong-history.ts';
