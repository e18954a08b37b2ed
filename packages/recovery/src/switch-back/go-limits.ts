// The conditions under which a release of Go etcd cannot start on a member's data.
import { hex64 } from '@quorate/base';
import { type Entry, EntryType } from '@quorate/raft';
import {
  CLUSTER_VERSION_PATH,
  compareVersions,
  decodeEntry,
  holdsKeyRequest,
  isOneBelow,
  parseVersion,
  V2_IS_OURS_VERSION,
  V3_MEMBERSHIP_VERSION,
  type Version,
} from '@quorate/server/internal';
import type { Plan } from './plan.ts';

export const versionText = ({ major, minor }: Version): string => `${major}.${minor}`;

export const lacksV2 = (target: Version): boolean => compareVersions(target, V2_IS_OURS_VERSION) >= 0;

/** Whether the member has no peers and no log tail. Such a member may change its cluster version outside the log. */
export const isAlone = ({ members, tail }: Plan): boolean => members.length === 1 && tail.length === 0;

/** Go etcd runs at its own cluster version or, during an upgrade, at the one before. */
export function runsAt(target: Version, clusterVersion: Version): boolean {
  return compareVersions(clusterVersion, target) === 0 || isOneBelow(clusterVersion, target);
}

/** Why Go etcd `target` cannot take this member's place, and what to do. Undefined if it can. */
export function obstacle(plan: Plan, target: Version): string | undefined {
  const go = `Go etcd ${versionText(target)}`;
  if (!plan.members.some(({ id }) => id === plan.memberId)) {
    return `member ${hex64(plan.memberId)} was removed or has not finished joining. Add ${go} as a new member`;
  }
  if (plan.hasV2Data && lacksV2(target)) {
    return `${go} cannot hold this member's v2 keys, users or roles. Start the member and delete them ("etcdctl migrate v2-to-v3" copies the keys), or switch to 3.5 or 3.4`;
  }
  if (isAlone(plan)) return undefined;
  if (plan.version === undefined) return 'the cluster has no version yet. Start all of its members once';
  if (!runsAt(target, plan.version)) {
    return `${go} cannot run in a cluster at version ${versionText(plan.version)}. ${versionAdvice(plan.version, target)}`;
  }
  const entry = plan.tail.find((one) => !canApply(target, one));
  return (
    entry &&
    `${go} cannot apply log entry ${entry.index}, which may yet be committed. Start the member, let it catch up, and stop it again`
  );
}

function versionAdvice(current: Version, target: Version): string {
  const choose = `Switch to ${versionText(current)}`;
  if (compareVersions(current, target) < 0) return `${choose}, and upgrade from there`;
  if (compareVersions(target, V3_MEMBERSHIP_VERSION) < 0) {
    return `${choose}, restore a snapshot, or remove the other members first: only a single member can go below 3.5`;
  }
  const next = versionText({ ...current, minor: current.minor - 1 });
  return `${choose}, or start the member and lower the version one step at a time, beginning with "etcdctl downgrade enable ${next}"`;
}

function canApply(target: Version, entry: Entry): boolean {
  if (entry.type !== EntryType.EntryNormal || entry.data.length === 0) return true;
  if (holdsKeyRequest(entry)) return !lacksV2(target);
  const { v2, v3 } = decodeEntry(entry.data, entry.index);
  const version = parseVersion(
    v2?.path === CLUSTER_VERSION_PATH ? v2.val : (v3?.clusterVersionSet?.ver ?? ''),
  );
  if (version !== undefined && compareVersions(version, target) > 0) return false;
  const newRequest =
    v3?.clusterVersionSet ?? v3?.clusterMemberAttrSet ?? v3?.downgradeInfoSet ?? v3?.authStatus;
  return newRequest === undefined || compareVersions(target, V3_MEMBERSHIP_VERSION) >= 0;
}
