// The body of a base snapshot's manifest, as JSON. The base's parts hold the v2 store, as in a .snap file, and then a bbolt file.
import { fieldsOf, isCount, malformed, parseJsonBody } from './envelope.ts';
import type { BaseObject } from './names.ts';
import { isPoint, type Point } from './records.ts';

/** The member's settings that affect what an entry does. */
export interface ApplySettings {
  readonly maxLearners: number;
  /** These two decide the minimum TTL of a lease. */
  readonly heartbeatIntervalMs: number;
  readonly electionTimeoutMs: number;
  readonly bcryptCost?: number | undefined;
}

export interface Manifest {
  readonly point: Point;
  readonly v2Bytes: number;
  readonly storeBytes: number;
  readonly settings: ApplySettings;
}

/** @throws ArchiveError DAMAGED */
export function parseManifest({ name, index }: BaseObject, body: Buffer): Manifest {
  const manifest = parseJsonBody(name, body);
  const { point, v2Bytes, storeBytes, settings } = manifest;
  const { maxLearners, heartbeatIntervalMs, electionTimeoutMs, bcryptCost = 0 } = fieldsOf(settings);
  const hasSettings = [maxLearners, heartbeatIntervalMs, electionTimeoutMs, bcryptCost].every(
    Number.isFinite,
  );
  const hasSizes = isCount(v2Bytes) && isCount(storeBytes);
  if (!isPoint(point) || point.index !== index || !hasSizes || !hasSettings) throw malformed(name);
  return manifest as unknown as Manifest;
}
