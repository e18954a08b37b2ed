/** What a client reports about itself: connection events, and `node:diagnostics_channel` messages for tracing. */
import { channel, tracingChannel } from 'node:diagnostics_channel';

export interface ConnectionEvent {
  /** `unhealthy` and `healthy` report a change in the health checks of the member in use. */
  readonly type: 'connected' | 'disconnected' | 'unhealthy' | 'healthy';
  /** As it was configured. */
  readonly endpoint: string;
  /** The IP address, if the endpoint has a host name. */
  readonly address: string | undefined;
  /** Set for `disconnected` and `unhealthy`. */
  readonly reason: string | undefined;
}

/** The context of the tracing channel `quorate.client.request`. It omits the request, which may hold a password. */
export interface RequestTrace {
  /** The gRPC path, such as `/etcdserverpb.KV/Range`. */
  readonly method: string;
  /** How often the request has been sent so far. */
  attempts: number;
  /** Where it was last sent. */
  endpoint: string | undefined;
}

const connections = channel('quorate.client.connection');
const requests = tracingChannel<RequestTrace>('quorate.client.request');

export function publishConnectionEvent(event: ConnectionEvent): void {
  connections.publish(event);
}

export function traceRequest<T>(method: string, send: (trace: RequestTrace) => Promise<T>): Promise<T> {
  const trace: RequestTrace = { method, attempts: 0, endpoint: undefined };
  return requests.tracePromise(send, trace, undefined, trace) as unknown as Promise<T>;
}
