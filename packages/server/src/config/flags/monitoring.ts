// Flags for metrics and tracing.
import { type FlagSpec, noop, planned, section } from '../flag-spec.ts';

const flag = section('Profiling and Monitoring');

export const monitoringFlags: readonly FlagSpec[] = [
  flag.bool('enable-pprof', false, 'Go profiles are not available; use node --cpu-prof.', noop),
  flag.choice(
    'metrics',
    ['basic', 'extensive'],
    'basic',
    "Level of detail of the metrics: 'basic' or 'extensive'.",
  ),
  flag.urls('listen-metrics-urls', '', 'Additional URLs that serve /metrics and the health endpoints.'),
  flag.bool('enable-distributed-tracing', false, 'Export OpenTelemetry traces.', {
    ...planned,
    aliases: ['experimental-enable-distributed-tracing'],
  }),
  flag.text('distributed-tracing-address', 'localhost:4317', 'Address of the trace collector.', {
    ...noop,
    aliases: ['experimental-distributed-tracing-address'],
  }),
  flag.text('distributed-tracing-service-name', 'etcd', 'Service name in traces.', {
    ...noop,
    aliases: ['experimental-distributed-tracing-service-name'],
  }),
  flag.text('distributed-tracing-instance-id', '', 'Service instance ID in traces.', {
    ...noop,
    aliases: ['experimental-distributed-tracing-instance-id'],
  }),
  flag.int('distributed-tracing-sampling-rate', 0, 'Number of requests traced per million.', {
    ...noop,
    aliases: ['experimental-distributed-tracing-sampling-rate'],
  }),
];
