// grpc.health.v1.Health, for the server as a whole (service name empty), as etcd registers it.
import { GrpcCode } from '@quorate/base';
import { HealthCheckResponse, ServingStatus } from '@quorate/proto';
import type { ServerStream } from '@quorate/wire';
import { unreadiness } from '../../contracts/fitness.ts';
import type { Dispatcher } from '../dispatch/dispatcher.ts';
import { methods } from '../dispatch/methods.ts';
import type { V3Context } from './context.ts';
import type { CarryStream } from './long-running-calls.ts';

/** Registers the health service. Returns the function that reports NOT_SERVING to all watchers and ends them. */
export function registerHealth(
  dispatcher: Dispatcher,
  context: V3Context<'isStopping'>,
): (carry?: CarryStream) => void {
  const watching = new Map<ServerStream, boolean>();
  const statusNow = (): ServingStatus =>
    context.member.isStopping() || unreadiness(context.admission.fitness) !== undefined
      ? ServingStatus.NOT_SERVING
      : ServingStatus.SERVING;
  let reported = statusNow();
  const unsubscribe = context.admission.fitness.onChange(() => {
    if (statusNow() === reported) return;
    reported = statusNow();
    for (const [stream, known] of watching) if (known) stream.send(encodeStatus(reported));
  });

  dispatcher.unary(methods.Health.Check, (call, request) => {
    // As etcd: only the server as a whole has a status.
    if (request.service !== '') return call.fail(GrpcCode.NotFound, 'unknown service');
    call.reply(encodeStatus(statusNow()));
  });

  dispatcher.serverStream(methods.Health.Watch, (stream, request) => {
    stream.onCancel = () => watching.delete(stream);
    const known = request.service === '';
    watching.set(stream, known);
    stream.send(encodeStatus(known ? statusNow() : ServingStatus.SERVICE_UNKNOWN));
  });

  return (carry) => {
    unsubscribe();
    for (const [stream, known] of watching) {
      if (known) stream.send(encodeStatus(ServingStatus.NOT_SERVING));
      if (known && carry !== undefined) carry(stream, new Uint8Array());
      else stream.end(GrpcCode.Unavailable, 'etcdserver: server stopped');
    }
    watching.clear();
  };
}

function encodeStatus(status: ServingStatus): Uint8Array {
  return HealthCheckResponse.encode(HealthCheckResponse.create({ status }));
}
