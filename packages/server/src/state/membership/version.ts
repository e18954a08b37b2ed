// Cluster versions: `major.minor.patch`, of which only major and minor count.
import { API_LEVEL } from '@quorate/base';

export interface Version {
  readonly major: number;
  readonly minor: number;
}

/** Parses `3.4`, `3.4.0`, `v3.4.23`; undefined when it is none of these. */
export function parseVersion(text: string): Version | undefined {
  const match = /^v?(\d+)\.(\d+)(?:\.\d+(?:[-+][0-9A-Za-z.+-]+)?)?$/.exec(text);
  if (match === null) return undefined;
  return { major: Number(match[1]), minor: Number(match[2]) };
}

export function compareVersions(a: Version, b: Version): number {
  return a.major - b.major || a.minor - b.minor;
}

/** `major.minor.0`, the form in entries and stores. */
export function clusterVersionText(version: Version): string {
  return `${version.major}.${version.minor}.0`;
}

/** The version of this software as a cluster version. */
export const SERVER_VERSION: Version = parseVersion(API_LEVEL) as Version;

/** From this cluster version on, member attributes and the cluster version are published as v3 entries. */
export const V3_MEMBERSHIP_VERSION: Version = { major: 3, minor: 5 };
/**
 * From this cluster version on, Go members have no v2 API. The v2 store in their snapshots is built from the membership alone.
 */
export const V2_IS_OURS_VERSION: Version = { major: 3, minor: 6 };
/**
 * Whether a version is a valid downgrade target. Versions before 3.5 support neither downgrade entries nor the other entries that
 * a log contains once the cluster has been at 3.5.
 */
export function isDowngradeTarget(text: string): boolean {
  const version = parseVersion(text);
  return version !== undefined && compareVersions(version, V3_MEMBERSHIP_VERSION) >= 0;
}

/** From this cluster version on, leaders checkpoint the remaining TTL of leases if all members run Quorate. */
export const CHECKPOINT_VERSION: Version = { major: 3, minor: 7 };
/** From this cluster version on, lease checkpoints are kept on disk. */
export const CHECKPOINT_PERSIST_VERSION: Version = { major: 3, minor: 6 };

/** A new cluster reports 3.0 until its leader has heard from every member. */
export function isDecided(version: Version | undefined): version is Version {
  return version !== undefined && !(version.major === 3 && version.minor === 0);
}

export function isBefore35(version: Version | undefined): boolean {
  return isDecided(version) && version.major === 3 && version.minor < 5;
}
