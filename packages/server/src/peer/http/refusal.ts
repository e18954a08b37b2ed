// Checks a peer's version, cluster and history.
import { hex64, MIN_CLUSTER_VERSION } from '@quorate/base';
import type { Rejection } from '../../contracts/peer-report.ts';
import { compareVersions, parseVersion, type Version } from '../../state/membership/version.ts';
import {
  DEFAULT_VERSION,
  type Headers,
  headerText,
  type Identity,
  senderReport,
  serverVersionOf,
} from './headers.ts';

export const INCOMPATIBLE_VERSION = 'incompatible version';
export const CLUSTER_ID_MISMATCH = 'cluster ID mismatch';
export const HISTORY_MISMATCH = 'cluster history mismatch';

const MIN_VERSION = parseVersion(MIN_CLUSTER_VERSION) as Version;

/** The reason to reject the sender, if any. A sender without a report is admitted. */
export function rejectionIn(headers: Headers, { admit }: Identity): Rejection | undefined {
  const sender = senderReport(headers);
  return sender && admit?.(sender);
}

/** The reason to reject a request, which is the body of the 412, or undefined if it is acceptable. */
export function refusalOf(headers: Headers, identity: Identity): string | undefined {
  const server = parseVersion(serverVersionOf(headers) ?? '');
  const minCluster = parseVersion(headerText(headers, 'x-min-cluster-version') || DEFAULT_VERSION);
  const own = parseVersion(identity.serverVersion) as Version;
  if (server === undefined || minCluster === undefined) return INCOMPATIBLE_VERSION;
  if (compareVersions(server, MIN_VERSION) < 0 || compareVersions(minCluster, own) > 0) {
    return INCOMPATIBLE_VERSION;
  }
  if (headerText(headers, 'x-etcd-cluster-id') !== hex64(identity.clusterId)) return CLUSTER_ID_MISMATCH;
  return rejectionIn(headers, identity) === undefined ? undefined : HISTORY_MISMATCH;
}
