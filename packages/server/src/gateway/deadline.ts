// The deadline of a gateway request, and its waits before it becomes a call.
import { type Clock, EtcdError, GrpcCode } from '@quorate/base';
import type { HttpRequest, HttpResponse } from '@quorate/wire';
import type { Waiter, WaitingCall, WaitingRoom } from '../admission/waiting-room.ts';
import { sendError } from './http-status.ts';
import { isGatewayPath } from './methods.ts';

export const deadlineExceeded = new EtcdError(GrpcCode.DeadlineExceeded, 'context deadline exceeded');

const UNIT_MS: Readonly<Record<string, number>> = {
  H: 3_600_000,
  M: 60_000,
  S: 1000,
  m: 1,
  u: 1e-3,
  n: 1e-6,
};

const deadlines = new WeakMap<HttpRequest, number>();

/** `Grpc-Timeout` from the first time that it is asked for. Infinity if it is absent or 0, as in etcd; NaN if it is malformed. */
export function deadlineOf(request: HttpRequest, clock: Clock): number {
  const header = request.headers['grpc-timeout'];
  if (header === undefined || header === '') return Number.POSITIVE_INFINITY;
  const [, count, unit] = /^(\d+)([HMSmun])$/.exec(String(header)) ?? [];
  const timeoutMs = Number(count) * (UNIT_MS[unit ?? ''] ?? Number.NaN);
  if (timeoutMs === 0) return Number.POSITIVE_INFINITY;
  if (!deadlines.has(request)) deadlines.set(request, clock.nowMs() + timeoutMs);
  return deadlines.get(request) as number;
}

/** Holds an unread HTTP request until it is released, its client disconnects, or its time is up. */
export function holdRequest(
  room: WaitingRoom,
  clock: Clock,
  request: HttpRequest,
  response: HttpResponse,
  { ready, failed }: Omit<Waiter, 'call'>,
): void {
  const call: WaitingCall = {
    get cancelled() {
      return response.destroyed;
    },
    onCancel: undefined,
  };
  response.on('close', () => call.onCancel?.());
  const place = room.hold({ call, ready, failed: (error) => call.cancelled || failed(error) });
  const leftMs = isGatewayPath(request.url ?? '') ? deadlineOf(request, clock) - clock.nowMs() : Infinity;
  if (Number.isFinite(leftMs))
    place?.after(clock, leftMs, () => place.leave() && sendError(response, deadlineExceeded));
}
