// Decides the cluster version, by the rules of etcd 3.6.
import { compareVersions, parseVersion, type Version } from './version.ts';

/** The initial cluster version, if the version of some member is unknown. */
const MIN_VERSION: Version = { major: 3, minor: 0 };

export interface VersionFacts {
  /** The cluster's version; undefined until there is one. */
  readonly current: Version | undefined;
  /** The lowest version among the members; undefined while any member's version is unknown. */
  readonly lowest: Version | undefined;
  /** The target of the downgrade in progress, if any. */
  readonly target: Version | undefined;
}

/**
 * The version to change to, or undefined. It rises to the lowest version among the members. A downgrade lowers it by one minor
 * version at once, so that members can be restarted with the older version, and keeps it there.
 */
export function decideVersion({ current, lowest, target }: VersionFacts): Version | undefined {
  if (current === undefined) return lowest ?? MIN_VERSION;
  if (lowest === undefined) return undefined;
  if (target !== undefined) {
    const isNext = isOneBelow(target, current);
    // The lowest member version must be the target itself, or one minor version above it.
    return isNext && (isOneBelow(target, lowest) || compareVersions(target, lowest) === 0)
      ? target
      : undefined;
  }
  return compareVersions(lowest, current) > 0 ? lowest : undefined;
}

/** Whether a downgrade from one version to the other is one minor step. */
export function isOneBelow(lower: Version, upper: Version): boolean {
  return lower.major === upper.major && lower.minor === upper.minor - 1;
}

/** Whether all members run the target version, so that the downgrade is complete. */
export function isDowngraded(target: string, versions: readonly (string | undefined)[]): boolean {
  const aim = parseVersion(target);
  if (aim === undefined) return false;
  return versions.every((text) => {
    const version = text === undefined ? undefined : parseVersion(text);
    return version !== undefined && compareVersions(version, aim) === 0;
  });
}
