// grpc_server_*: the metrics of grpc-prometheus, built from the route counters. All series of every method exist from the start,
// as in a Go server that calls InitializeMetrics.
import { GRPC_CODE_NAMES } from '@quorate/base';
import { services } from '@quorate/proto';
import type { GrpcRouter, Route } from '@quorate/wire';
import { DEFAULT_BOUNDS, Histogram } from '../../../logging/histogram.ts';
import type { Exposition, Labels, Sample } from './exposition.ts';

interface Method {
  readonly route: Route;
  readonly labels: Labels;
  /** Undefined unless durations are asked for. */
  readonly durations: Histogram | undefined;
}

function kindOf(path: string): string {
  for (const service of Object.values(services)) {
    for (const method of Object.values(service)) {
      if (method.path !== path) continue;
      if (method.clientStreaming) return method.serverStreaming ? 'bidi_stream' : 'client_stream';
      return method.serverStreaming ? 'server_stream' : 'unary';
    }
  }
  return 'unary';
}

/** @param extensive `--metrics=extensive`: also measure call durations, which costs two clock reads per call */
export function addGrpcMetrics(page: Exposition, router: GrpcRouter, extensive: boolean): void {
  const methods: Method[] = [];
  for (const route of router.routes()) {
    const [, service = '', method = ''] = route.path.split('/');
    const labels = { grpc_method: method, grpc_service: service, grpc_type: kindOf(route.path) };
    const durations = extensive ? new Histogram(DEFAULT_BOUNDS) : undefined;
    if (durations !== undefined) {
      route.counters.tellDurations((durationMs) => durations.observeMs(durationMs));
    }
    methods.push({ route, labels, durations });
  }
  const each = (read: (route: Route) => number) => (): Sample[] =>
    methods.map(({ route, labels }) => [labels, read(route)]);

  page.counters(
    'grpc_server_started_total',
    'Total RPCs started.',
    each(({ counters }) => counters.started),
  );
  page.counters('grpc_server_handled_total', 'Total RPCs completed, by status code.', () =>
    methods.flatMap(({ route, labels }) =>
      GRPC_CODE_NAMES.map(
        (name, code): Sample => [{ grpc_code: name, ...labels }, route.counters.handled[code] as number],
      ),
    ),
  );
  page.counters(
    'grpc_server_msg_received_total',
    'Total gRPC messages received.',
    each(({ counters }) => counters.messagesReceived),
  );
  page.counters(
    'grpc_server_msg_sent_total',
    'Total gRPC messages sent.',
    each(({ counters }) => counters.messagesSent),
  );
  if (!extensive) return;
  page.histograms('grpc_server_handling_seconds', 'RPC latency in seconds.', () =>
    methods.map(({ labels, durations }) => [labels, durations as Histogram] as const),
  );
}
