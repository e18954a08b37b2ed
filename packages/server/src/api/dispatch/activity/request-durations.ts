// The histograms of etcd_server_request_duration_seconds, with the label values of etcd 3.7.
import { GrpcCode } from '@quorate/base';
import { services } from '@quorate/proto';
import { exponentialBounds, Histogram } from '../../../logging/histogram.ts';

const { KV, Lease, Maintenance, Auth } = services;
const BOUNDS = exponentialBounds(0.001, 2, 14);

/** The label `type` by method. etcd times ranges and whatever it sends through Raft, except membership changes. */
export const requestTypes: ReadonlyMap<string, string> = new Map([
  [KV.Range.path, 'Range'],
  [KV.Put.path, 'Put'],
  [KV.DeleteRange.path, 'DeleteRange'],
  [KV.Txn.path, 'Txn'],
  [KV.Compact.path, 'Compaction'],
  [Lease.LeaseGrant.path, 'LeaseGrant'],
  [Lease.LeaseRevoke.path, 'LeaseRevoke'],
  [Maintenance.Alarm.path, 'Alarm'],
  ...Object.entries(Auth).map(([name, { path }]): [string, string] => [
    path,
    name.startsWith('Auth') ? name : `Auth${name}`,
  ]),
]);

/** For etcd, a proposal has succeeded once it is applied, even if the result is an error such as an unknown lease. */
const RESULTS_OF_APPLY: ReadonlySet<number> = new Set([
  GrpcCode.InvalidArgument,
  GrpcCode.NotFound,
  GrpcCode.PermissionDenied,
  GrpcCode.FailedPrecondition,
  GrpcCode.OutOfRange,
]);

export class RequestDurations {
  readonly #succeeded = new Map<string, Histogram>();
  readonly #failed = new Map<string, Histogram>();

  observe(type: string, code: number, durationMs: number): void {
    const isSuccess =
      code === GrpcCode.OK || (type !== 'Range' && type !== 'ReadonlyTxn' && RESULTS_OF_APPLY.has(code));
    const byType = isSuccess ? this.#succeeded : this.#failed;
    let histogram = byType.get(type);
    if (histogram === undefined) {
      histogram = new Histogram(BOUNDS);
      byType.set(type, histogram);
    }
    histogram.observeMs(durationMs);
  }

  *samples(): Generator<readonly [labels: Record<string, string>, Histogram]> {
    for (const [type, histogram] of this.#failed) yield [{ type, success: 'false' }, histogram];
    for (const [type, histogram] of this.#succeeded) yield [{ type, success: 'true' }, histogram];
  }
}
