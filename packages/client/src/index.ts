/** @quorate/client: a TypeScript client for etcd's v3 and v2 APIs. */

export { GrpcCode } from '@quorate/base';
export {
  CompareResult,
  CompareTarget,
  EventType,
  type KeyValue,
  type MessageInit,
  PermissionType,
  SortOrder,
  SortTarget,
  type WatchResponse,
} from '@quorate/proto';
export { type ClientTlsOptions, GrpcError } from '@quorate/wire';
export { EtcdClient } from './client.ts';
export type { ClientOptions } from './client-options.ts';
export { type Bytes, fromKeyRange, prefixEnd, prefixRange, toBytes, ZERO_KEY } from './common/range.ts';
export type { Secret, TlsSource } from './common/secrets.ts';
export { Auth } from './connection/auth.ts';
export type { CallSettings } from './connection/caller.ts';
export { Cluster } from './connection/cluster.ts';
export type { Dial } from './connection/connection.ts';
export { type Endpoint, EndpointError, parseEndpoint } from './connection/endpoint.ts';
export { describeError, hasCode, hasMessage, isEtcdError } from './connection/errors.ts';
export type { ConnectionEvent, RequestTrace } from './connection/events.ts';
export { Kv } from './connection/kv.ts';
export { Leases } from './connection/lease.ts';
export { type KeepAliveOptions, LeaseKeeper } from './connection/lease-keeper.ts';
export { Maintenance } from './connection/maintenance.ts';
export {
  type ErrorReason,
  hasReason,
  NotAppliedError,
  OutcomeUnknownError,
  RequestError,
} from './connection/request-error.ts';
export { Watch, type WatchOptions } from './connection/watch.ts';
export { WatchReader, type WatchReaderOptions } from './connection/watch-reader.ts';
export {
  type JsonOptions,
  type SchemaIssue,
  type StandardSchema,
  ValidationError,
} from './keyspace/codec.ts';
export type { ExpiryOptions } from './keyspace/expiry.ts';
export type { LiveMap, LiveMapOptions, PreloadedLiveMapOptions } from './keyspace/live-map.ts';
export type { Entry, ListOptions, ReadOptions, RequestOptions } from './keyspace/scope.ts';
export { ConflictError, type Stm, type StmOptions } from './keyspace/stm.ts';
export type { DelayOption, JobOptions, Transaction, TransactionResult } from './keyspace/transaction.ts';
export type { Change, Watcher, WatcherOptions } from './keyspace/watcher.ts';
export type { Keyspace, PutOptions } from './keyspace.ts';
export type { ClaimOptions } from './recipes/acquire.ts';
export type { BackgroundTask, DrainableTask, StopOptions, TaskOptions } from './recipes/background-task.ts';
export { type Claim, ClaimLostError } from './recipes/claim.ts';
export { Election, NotLeaderError } from './recipes/election.ts';
export { SessionExpiredError } from './recipes/lock-queue.ts';
export { Mutex } from './recipes/mutex.ts';
export type { ConsumeOptions, JobHandler } from './recipes/queue/consumer.ts';
export type { DeadLetter, DeadLetters } from './recipes/queue/dead-letters.ts';
export { type Job, PermanentJobError } from './recipes/queue/job.ts';
export type { JobInfo, JobState, PushOptions, WorkQueue } from './recipes/queue/work-queue.ts';
export type { Registration } from './recipes/registration.ts';
export type { Schedule, ScheduledTask, ScheduleOptions, Tick } from './recipes/schedule.ts';
export type { Semaphore } from './recipes/semaphore.ts';
export { TicksSkippedError } from './recipes/skipped-ticks.ts';
export type { LeaderTask, StandingClaim } from './recipes/standing-claim.ts';
export { Session } from './session.ts';
export { type V2Access, V2Auth, type V2Role, type V2User } from './v2/auth.ts';
export { V2Client, type V2ClientOptions } from './v2/client.ts';
export { NoEndpointsError, V2ClusterError, V2Error, V2ServiceError, V2UncertainError } from './v2/errors.ts';
export { V2DeadlineError } from './v2/http.ts';
export { type V2CallSettings, type V2Event, V2Keys, type V2Node, type V2SetOptions } from './v2/keys.ts';
export { type V2Member, V2Members } from './v2/members.ts';
