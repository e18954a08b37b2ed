// Argument checks of the methods that cannot be part of a txn.
import { EtcdError, errors, GrpcCode } from '@quorate/base';
import {
  AlarmAction,
  type AlarmRequest,
  AlarmType,
  DowngradeAction,
  type DowngradeRequest,
  type LeaseGrantRequest,
  type RangeRequest,
  SortOrder,
  SortTarget,
} from '@quorate/proto';
import { hasFilter } from '../../../state/apply/ranges/range-order.ts';
import { maxSpaceNameBytes } from '../activity/limits.ts';
import { maxLeaseTtlSeconds } from '../limits.ts';
import { parsePeerUrls } from './peer-urls.ts';
import { checkRange } from './request-shape.ts';

export const unsortableStream = new EtcdError(
  GrpcCode.Unimplemented,
  'RangeStream does not support custom sort orders',
);

export function checkRangeStream(request: RangeRequest): EtcdError | undefined {
  const failure = checkRange(request);
  if (failure !== undefined) return failure;
  const ascendsByKey = request.sortTarget === SortTarget.KEY && request.sortOrder === SortOrder.ASCEND;
  if (request.sortOrder !== SortOrder.NONE && !ascendsByKey) return unsortableStream;
  if (hasFilter(request)) {
    return new EtcdError(GrpcCode.Unimplemented, 'RangeStream does not support revision filters');
  }
  return undefined;
}

export function checkGrant(request: LeaseGrantRequest): EtcdError | undefined {
  return request.TTL > maxLeaseTtlSeconds ? errors.leaseTtlTooLarge : undefined;
}

export function checkUrls(request: { readonly peerURLs: readonly string[] }): EtcdError | undefined {
  return parsePeerUrls(request.peerURLs) === undefined ? errors.memberBadUrls : undefined;
}

/** Go members crash on an action outside the enum, and on an alarm whose record would be empty. */
export function checkAlarm({ action, memberID, alarm }: AlarmRequest): EtcdError | undefined {
  if (action < AlarmAction.GET || action > AlarmAction.DEACTIVATE) {
    return new EtcdError(GrpcCode.InvalidArgument, `etcdserver: unknown alarm action ${action}`);
  }
  if (action === AlarmAction.ACTIVATE && memberID === 0n && alarm === AlarmType.NONE) {
    return new EtcdError(GrpcCode.InvalidArgument, 'etcdserver: an alarm needs a type or a member');
  }
  return undefined;
}

export function checkDowngrade(request: DowngradeRequest): EtcdError | undefined {
  if (request.action >= DowngradeAction.VALIDATE && request.action <= DowngradeAction.CANCEL)
    return undefined;
  return new EtcdError(GrpcCode.InvalidArgument, `etcdserver: unknown downgrade action ${request.action}`);
}

export function checkSpace({ prefix }: { readonly prefix: Uint8Array }): EtcdError | undefined {
  if (prefix.length <= maxSpaceNameBytes) return undefined;
  return new EtcdError(GrpcCode.InvalidArgument, `etcdserver: the prefix exceeds ${maxSpaceNameBytes} bytes`);
}
