// Flags for a single member: storage, timing, listeners and request limits.
import { noop, section } from '../flag-spec.ts';

const flag = section('Member');

export const memberFlags = [
  flag.text('name', 'default', 'Name of this member in the initial cluster and the member list.'),
  flag.text('data-dir', '', 'Directory in which this member stores its data.'),
  flag.text('wal-dir', '', 'Path to a dedicated directory for the write-ahead log.', { field: 'walDir' }),
  flag.int('snapshot-count', 100000, 'Number of applied entries that triggers a snapshot; 0 means 100000.', {
    min: 0,
    field: 'snapshotCount',
    zeroIsDefault: true,
  }),
  flag.int('heartbeat-interval', 100, 'Heartbeat interval, in milliseconds.', {
    min: 1,
    field: 'heartbeatIntervalMs',
  }),
  flag.int('election-timeout', 1000, 'Election timeout, in milliseconds.', {
    min: 1,
    field: 'electionTimeoutMs',
  }),
  flag.bool('initial-election-tick-advance', true, 'Shorten the first election timeout after startup.', {
    field: 'initialElectionTickAdvance',
  }),
  flag.urls('listen-peer-urls', 'http://localhost:2380', 'URLs to listen on for peer traffic.'),
  flag.urls('listen-client-urls', 'http://localhost:2379', 'URLs to listen on for gRPC and HTTP clients.'),
  flag.urls(
    'listen-client-http-urls',
    '',
    'URLs to listen on for HTTP clients; --listen-client-urls then serves only gRPC.',
  ),
  flag.int('max-snapshots', 5, 'Number of snapshot files to keep; 0 keeps all.', {
    min: 0,
    field: 'maxSnapshots',
  }),
  flag.int('max-wals', 5, 'Number of WAL files to keep; 0 keeps all.', { min: 0, field: 'maxWals' }),
  flag.int(
    'quota-backend-bytes',
    0,
    'Database size that raises the NOSPACE alarm; 0 means 2 GiB, and a negative value disables the quota.',
    { field: 'quotaBackendBytes' },
  ),
  flag.int(
    'quota-v2-bytes',
    0,
    'Size of the v2 tree above which writes are refused; 0 means an eighth of the memory budget up to 1.5 GiB, and a negative value disables the quota.',
    { field: 'quotaV2Bytes' },
  ),
  flag.list(
    'prefix-quota',
    '',
    "Limits on the live v3 keys under prefixes, such as '/registry/events/=512MiB,/jobs/=100000keys'. The flag may be repeated.",
    { field: 'prefixQuota' },
  ),
  flag.choice(
    'prefix-quota-mode',
    ['enforce', 'warn'],
    'enforce',
    "What happens to a write that exceeds a prefix quota: 'enforce' refuses it, and 'warn' only logs and counts it.",
    { field: 'prefixQuotaMode' },
  ),
  flag.duration(
    'backend-batch-interval',
    '100ms',
    'Time between database commits; 0 means 100ms. While a snapshot is being read, a shorter one may stretch to 5s.',
    {
      field: 'backendBatchIntervalMs',
      zeroIsDefault: true,
    },
  ),
  flag.int('backend-batch-limit', 10000, 'Maximum records per database commit; 0 or less means 10000.', {
    field: 'backendBatchLimit',
    zeroIsDefault: true,
  }),
  flag.choice('backend-bbolt-freelist-type', ['array', 'map'], 'map', 'Quorate does not use bbolt.', {
    ...noop,
    aliases: ['experimental-backend-bbolt-freelist-type'],
  }),
  flag.int('max-txn-ops', 128, 'Maximum number of operations in a transaction.', {
    min: 0,
    field: 'maxTxnOps',
  }),
  flag.int('max-request-bytes', 1572864, 'Maximum size of a client request, in bytes.', {
    min: 1,
    field: 'maxRequestBytes',
  }),
  flag.int('max-concurrent-streams', 4294967295, 'Maximum concurrent streams per client connection.', {
    min: 0,
    max: 4294967295,
    field: 'maxConcurrentStreams',
    zeroIsDefault: true,
  }),
  flag.duration('grpc-keepalive-min-time', '5s', 'Minimum interval between keepalive pings from a client.', {
    field: 'grpcKeepaliveMinTimeMs',
  }),
  flag.duration('grpc-keepalive-interval', '2h', 'Interval between pings to idle clients; 0 disables them.', {
    field: 'grpcKeepaliveIntervalMs',
  }),
  flag.duration(
    'grpc-keepalive-timeout',
    '20s',
    'Close a connection that does not acknowledge a ping within this time; 0 disables the timeout.',
    { field: 'grpcKeepaliveTimeoutMs' },
  ),
  flag.bool('socket-reuse-port', false, 'Set SO_REUSEPORT on listeners. Needs Linux.'),
  flag.bool('socket-reuse-address', false, 'Node.js always sets SO_REUSEADDR.', noop),
  flag.duration('raft-read-timeout', '5s', 'Read timeout for peer connections; at least 5s.', {
    field: 'raftReadTimeoutMs',
  }),
  flag.duration('raft-write-timeout', '5s', 'Write timeout for peer connections; at least 5s.', {
    field: 'raftWriteTimeoutMs',
  }),
  flag.bool('enable-grpc-gateway', true, 'Serve the JSON gateway of the v3 API.', {
    field: 'enableGrpcGateway',
  }),
  flag.bool('enable-ui', true, 'Serve the web console at /ui/. It needs the JSON gateway.', {
    field: 'enableUi',
  }),
  flag.bool('memory-mlock', false, 'Node.js cannot lock memory; disable swap instead.', {
    ...noop,
    aliases: ['experimental-memory-mlock'],
  }),
];
