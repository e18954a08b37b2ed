// `quorate/server`: the public API for embedders. Exports for other workspaces belong in internal.ts.

export { type Command, loadCommand, type ServerConfig, SettingsError } from './config/index.ts';
export type { ProxySettings } from './config/proxy-settings.ts';
export type { ClusterMember } from './contracts/cluster-member.ts';
export type { LogFields, Logger as MemberLogger } from './contracts/logger.ts';
export type {
  AlarmResult,
  ApplyResult,
  AuthResult,
  CompactionResult,
  DeleteRangeResult,
  DowngradeInfo,
  FollowerStats,
  Forwarder,
  KeepAliveSink,
  LeaseGrantResult,
  LeaseRevokeResult,
  MemberAddChange,
  MemberCounters,
  MemberObserver,
  MemberPromoteChange,
  MemberRemoveChange,
  MemberStatus,
  MembershipApi,
  MembershipResult,
  MemberUpdateChange,
  Op,
  OwnedLease,
  PlainResult,
  PutResult,
  RaftOp,
  RaftOpKind,
  RangeOutcome,
  Requester,
  SelfStats,
  TimeToLiveSink,
  TxnResult,
  V2Result,
} from './contracts/member-api.ts';
export type { PeerReport, Rejection } from './contracts/peer-report.ts';
export type { ClusterInquirer, RemoteCluster, RemoteVersions } from './contracts/remote-cluster.ts';
export type { PeerSoftware, TransportCluster } from './contracts/transport.ts';
export * from './deprecated.ts';
export type { Compaction, MemberFlags, MemberTlsOptions, StartOptions } from './embed/member-settings.ts';
export { type RunningMember, startMember } from './embed/start-member.ts';
export { createLogger, type Logger, type LogLevel, type LogOptions, silentLogger } from './logging/logger.ts';
export { createMember, Member, type MemberConstructor, startServer } from './released/member.ts';
export type {
  EmbeddedServer,
  LeaseApi,
  MemberApi,
  MemberOptions,
  PeerReceiver,
  PeerTransport,
  ReadSink,
  ResultSink,
} from './released/shapes.ts';
export { WrongHistoryError } from './state/membership/wrong-history.ts';
