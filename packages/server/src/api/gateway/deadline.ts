// Computes the deadline of a gateway request, and enforces it while the request is queued.
import { type Clock, EtcdError, GrpcCode } from '@quorate/base';
import type { HttpRequest, HttpResponse } from '@quorate/wire';
import type { Waiter, WaitingCall, WaitingRoom } from '../../member/admission/waiting-room.ts';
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

/**
 * The deadline from `Grpc-Timeout`, measured from the first call for this request so that time spent queued counts.
 * Infinity if the header is absent or 0, as in etcd; NaN if it is malformed.
 */
export function deadlineOf(request: HttpRequest, clock: Clock): number {
  const header = request.headers['grpc-timeout'];
  if (header === undefined || header === '') return Number.POSITIVE_INFINITY;
  const [, count, unit] = /^(\d+)([HMSmun])$/.exec(String(header)) ?? [];
  const timeoutMs = Number(count) * (UNIT_MS[unit ?? ''] ?? Number.NaN);
  if (timeoutMs === 0) return Number.POSITIVE_INFINITY;
  if (!deadlines.has(request)) deadlines.set(request, clock.nowMs() + timeoutMs);
  return deadlines.get(request) as number;
}

/** Holds an unread HTTP request until it is released, its client disconnects, or its deadline expires. */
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
