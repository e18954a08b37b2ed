// One OpenTelemetry span per sampled request, exported over OTLP/gRPC. Import this module only when tracing is on. It
// registers nothing globally, so a program that embeds a member keeps its own tracing.
import {
  type Attributes,
  ROOT_CONTEXT,
  SpanKind,
  SpanStatusCode,
  type TextMapGetter,
  type Tracer,
} from '@opentelemetry/api';
import { type ExportResult, ExportResultCode, W3CTraceContextPropagator } from '@opentelemetry/core';
import { ProtobufTraceSerializer } from '@opentelemetry/otlp-transformer';
import { resourceFromAttributes } from '@opentelemetry/resources';
import {
  BatchSpanProcessor,
  ParentBasedSampler,
  type ReadableSpan,
  type SpanExporter,
  TraceIdRatioBasedSampler,
  TracerProvider,
} from '@opentelemetry/sdk-trace';
import { GRPC_CODE_NAMES, GrpcCode } from '@quorate/base';
import { connectGrpc } from '@quorate/wire';
import type { TracingSettings } from '../../config/observer-settings.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { Complete, ObservedRequest, RequestObserver } from './completion.ts';

export const EXPORT_PATH = '/opentelemetry.proto.collector.trace.v1.TraceService/Export';

/** Spans that wait for the collector. Further ones are dropped. */
const MAX_QUEUED_SPANS = 2048;
const EXPORT_INTERVAL_MS = 1_000;
/** Also the longest that an unresponsive collector delays shutdown. */
const EXPORT_TIMEOUT_MS = 5_000;

/** The codes that OpenTelemetry's conventions count as the server's fault. */
const serverFaults: ReadonlySet<number> = new Set([
  GrpcCode.Unknown,
  GrpcCode.DeadlineExceeded,
  GrpcCode.Unimplemented,
  GrpcCode.Internal,
  GrpcCode.Unavailable,
  GrpcCode.DataLoss,
]);

/** As the gRPC specification spells them. */
const STATUS_NAMES = GRPC_CODE_NAMES.map((name) =>
  name
    .replace('Canceled', 'Cancelled')
    .replace(/(?<=[a-z])(?=[A-Z])/g, '_')
    .toUpperCase(),
);

const propagator = new W3CTraceContextPropagator();
const headers: TextMapGetter<ObservedRequest> = {
  keys: () => propagator.fields(),
  get: (request, name) => request.header(name),
};

export class Tracing implements RequestObserver {
  readonly #provider: TracerProvider;
  readonly #tracer: Tracer;

  constructor(settings: TracingSettings, logger: Logger) {
    const exporter = new CollectorExporter(settings.collector, logger);
    this.#provider = new TracerProvider({
      resource: resourceFromAttributes({
        'service.name': settings.serviceName,
        'service.instance.id': settings.instanceId,
      }),
      sampler: new ParentBasedSampler({
        root: new TraceIdRatioBasedSampler(settings.samplesPerMillion / 1_000_000),
      }),
      spanProcessors: [
        new BatchSpanProcessor({
          exporter,
          maxQueueSize: MAX_QUEUED_SPANS,
          scheduledDelayMillis: EXPORT_INTERVAL_MS,
        }),
      ],
    });
    this.#tracer = this.#provider.getTracer('quorate');
  }

  begin(request: ObservedRequest): Complete | undefined {
    const parent = propagator.extract(ROOT_CONTEXT, request, headers);
    const span = this.#tracer.startSpan(request.method, { kind: SpanKind.SERVER }, parent);
    if (!span.isRecording()) return undefined;
    return ({ code, error = '', revision }) => {
      span.setAttributes({
        ...protocolAttributes(request, code),
        'client.address': request.caller.peer.remoteAddress,
        'server.address': request.caller.peer.localAddress,
        'server.port': request.caller.peer.localPort,
        'etcd.revision': revision,
      });
      const isFault = request.api === 'v3' ? serverFaults.has(code) : code >= 500;
      if (isFault) span.setStatus({ code: SpanStatusCode.ERROR, message: error });
      span.end();
    };
  }

  /** Exports the remaining spans. The exporter has already logged a failure. */
  close(): Promise<void> {
    return this.#provider.shutdown().catch(() => {});
  }
}

function protocolAttributes({ api, method }: ObservedRequest, code: number): Attributes {
  if (api === 'v2') {
    const [verb, route] = method.split(' ');
    return { 'http.request.method': verb, 'http.route': route, 'http.response.status_code': code };
  }
  const [service, name] = method.split('/');
  return {
    'rpc.system': 'grpc',
    'rpc.service': service,
    'rpc.method': name,
    'rpc.grpc.status_code': code,
    // The newer conventions, which etcd 3.7 follows. Their `rpc.method` includes the service, which would break existing queries.
    'rpc.system.name': 'grpc',
    'rpc.response.status_code': STATUS_NAMES[code],
  };
}

/** Connects once per batch, so there is no connection to restore or to close. */
class CollectorExporter implements SpanExporter {
  readonly #collector: TracingSettings['collector'];
  readonly #logger: Logger;
  #isFailing = false;

  constructor(collector: TracingSettings['collector'], logger: Logger) {
    this.#collector = collector;
    this.#logger = logger;
  }

  export(spans: ReadableSpan[], done: (result: ExportResult) => void): void {
    void this.#send(spans).then((code) => done({ code }));
  }

  async shutdown(): Promise<void> {}

  async #send(spans: ReadableSpan[]): Promise<ExportResultCode> {
    const channel = connectGrpc(this.#collector);
    try {
      await channel.unary(EXPORT_PATH, ProtobufTraceSerializer.serializeRequest(spans) ?? [], {
        timeoutMs: EXPORT_TIMEOUT_MS,
      });
      this.#isFailing = false;
      return ExportResultCode.SUCCESS;
    } catch (error) {
      if (!this.#isFailing) {
        this.#logger.warn('cannot export spans; check --distributed-tracing-address', {
          ...this.#collector,
          error,
        });
      }
      this.#isFailing = true;
      return ExportResultCode.FAILED;
    } finally {
      channel.close({ force: true });
    }
  }
}
