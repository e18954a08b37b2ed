// Flags for metrics, tracing and the audit log.
import { section } from '../flag-spec.ts';

const flag = section('Profiling and Monitoring');

export const monitoringFlags = [
  flag.bool('enable-pprof', false, 'Serve /debug/pprof/profile and /debug/pprof/heap on the client port.', {
    field: 'enablePprof',
  }),
  flag.choice(
    'metrics',
    ['basic', 'extensive'],
    'basic',
    "Level of detail of the metrics: 'basic' or 'extensive'.",
  ),
  flag.urls('listen-metrics-urls', '', 'Additional URLs that serve /metrics and the health endpoints.'),
  flag.bool('enable-distributed-tracing', false, 'Export OpenTelemetry traces.', {
    aliases: ['experimental-enable-distributed-tracing'],
  }),
  flag.text('distributed-tracing-address', 'localhost:4317', 'host:port of the OTLP/gRPC collector.', {
    aliases: ['experimental-distributed-tracing-address'],
  }),
  flag.text('distributed-tracing-service-name', 'etcd', 'Service name in traces.', {
    aliases: ['experimental-distributed-tracing-service-name'],
  }),
  flag.text('distributed-tracing-instance-id', '', 'Service instance ID in traces.', {
    aliases: ['experimental-distributed-tracing-instance-id'],
  }),
  flag.int('distributed-tracing-sampling-rate', 0, 'Number of requests traced per million.', {
    min: 0,
    max: 1_000_000,
    aliases: ['experimental-distributed-tracing-sampling-rate'],
  }),
  flag.text('audit-log', '', 'File that records client requests as JSON lines.'),
  flag.choice(
    'audit-log-level',
    ['admin', 'writes', 'all'],
    'writes',
    "Requests to record: 'admin', 'writes' (includes admin) or 'all'.",
  ),
  flag.text(
    'audit-log-rotation-config-json',
    '{"maxsize": 100, "maxbackups": 10}',
    'Audit log rotation, in the format of --log-rotation-config-json.',
  ),
];
