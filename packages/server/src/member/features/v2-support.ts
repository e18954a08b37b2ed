// The v2 API in clusters with Go etcd 3.6 or later, which removed it. Such a member crashes on an entry for a v2 key, at every
// restart, and its snapshots omit v2 keys. So a cluster can have v2 keys or such members, but not both.
import { majorityOf } from '@quorate/admin/voters';
import { EtcdError, GrpcCode, hex64 } from '@quorate/base';
import type { V2Request } from '@quorate/proto';
import { type Entry, EntryType, type Options } from '@quorate/raft';
import type { V2Store } from '@quorate/v2store';
import type { PeerSoftware, PeerTransport } from '../../contracts/transport.ts';
import { concernsBackendOnly, decodeEntry } from '../../state/apply/entry-decode.ts';
import { ROLES_PATH, USERS_PATH } from '../../state/auth/v2/records.ts';
import { type Cluster, KEYS_PATH } from '../../state/membership/cluster.ts';
import { compareVersions, parseVersion, V2_IS_OURS_VERSION } from '../../state/membership/version.ts';
import type { Feature, FeatureGate } from './feature-gate.ts';

const V2_ENTRIES: Feature = { isSupportedBy: (software) => !hasNoV2(software) };

/** Whether a member runs a Go etcd without the v2 API. */
export function hasNoV2({ version, isOurs }: PeerSoftware): boolean {
  if (isOurs) return false;
  const known = parseVersion(version);
  return known !== undefined && compareVersions(known, V2_IS_OURS_VERSION) >= 0;
}

/** Whether there are v2 keys, users or roles, which such a member would lose. */
export function hasV2Data(v2: V2Store): boolean {
  return [KEYS_PATH, USERS_PATH, ROLES_PATH].some((path) => !v2.isEmpty(path));
}

/**
 * Why a request for v2 keys must not be proposed, or undefined. It is allowed if v2 data already exists: a member without the v2
 * API then gets neither the entries nor a snapshot, and the data can still be deleted to let that member catch up.
 */
export function v2Rejection({
  features,
  v2,
}: {
  readonly features: FeatureGate;
  readonly v2: V2Store;
}): EtcdError | undefined {
  const support = features.check(V2_ENTRIES);
  if (support.state !== 'unsupported' || support.member === undefined || hasV2Data(v2)) return undefined;
  const { id, software } = support.member;
  return new EtcdError(
    GrpcCode.FailedPrecondition,
    `etcdserver: the v2 API is not available while member ${hex64(id)} runs Go etcd ${software.version}, which does not support it`,
  );
}

/**
 * Whether a leader must delay requests for v2 keys, because its quorum needs a member that has never started. If that member
 * turns out to lack the v2 API, the entry could not be committed, nor could any later one.
 */
export function v2MustWait({
  features,
  cluster,
  transport,
  v2,
}: {
  readonly features: FeatureGate;
  readonly cluster: Cluster;
  readonly transport: PeerTransport;
  readonly v2: V2Store;
}): boolean {
  if (features.check(V2_ENTRIES).state !== 'unknown' || hasV2Data(v2)) return false;
  return !majorityOf(cluster.members()).canServeWithout(
    ({ id, name }) => name === '' && id !== cluster.localId && transport.softwareOf(id) === undefined,
  );
}

/** Withholds entries for v2 keys from members without the v2 API, and from those that have yet to say what they run. */
export function withholdV2Entries(
  softwareOf: (id: bigint) => PeerSoftware | undefined,
): NonNullable<Options['firstWithheld']> {
  return (id, acknowledged, entries) => {
    const software = softwareOf(id);
    const mayCrash = software === undefined ? acknowledged === 0 : hasNoV2(software);
    return mayCrash ? entries.find(holdsKeyRequest)?.index : undefined;
  };
}

/** Whether a member without the v2 API would crash on a request. Only member attributes and the cluster version are safe. */
export function isAboutKeys(request: V2Request): boolean {
  return !request.path.startsWith('/0/');
}

/** `isAboutKeys` for a log entry, which must be decodable. */
export function holdsKeyRequest({ type, data, index }: Entry): boolean {
  if (type !== EntryType.EntryNormal || concernsBackendOnly(data)) return false;
  const { v2 } = decodeEntry(data, index);
  return v2 !== undefined && isAboutKeys(v2);
}
