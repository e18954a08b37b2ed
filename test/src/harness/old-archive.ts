// Generates the span that steady writes leave in an archive. Its objects are empty, because members read only their names. It is
// span 0 and an earlier history of the cluster, so retention trims it to its last base. Select another span with --span to restore.
import { linkSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const LOG_INTERVAL_MS = 1250;
export const LOGS_PER_DAY: number = 86_400_000 / LOG_INTERVAL_MS;
const LOGS_PER_BASE = LOGS_PER_DAY / 4;
/** Links are cheaper than files, but a file system limits their number. */
const LINKS_PER_FILE = 1000;

export interface OldSpan {
  readonly folder: string;
  readonly objectCount: number;
  /** The names are in ascending order, as in an S3 listing. */
  nameAt(position: number): string;
}

const padded = (index: number): string => String(index).padStart(16, '0');

/** @param days may be a fraction @param endMs the time of the last entry */
export function oldSpan(clusterId: bigint, days: number, endMs: number = Date.now()): OldSpan {
  const folder = `000000-00000000-${clusterId.toString(16)}-old`;
  const logCount = Math.ceil(days * LOGS_PER_DAY);
  const baseObjectCount = 2 * Math.ceil(logCount / LOGS_PER_BASE);
  // Formatting a date costs more than the rest of a name, so it is done once for each minute.
  let minute = { startMs: -1, text: '' };
  const mark = (index: number): string => {
    const wallMs = endMs - (logCount + 1 - index) * LOG_INTERVAL_MS;
    const startMs = wallMs - (wallMs % 60_000);
    if (startMs !== minute.startMs)
      minute = { startMs, text: new Date(startMs).toISOString().slice(0, 16).replace(':', '') };
    const rest = String(100_000 + wallMs - startMs);
    return `${padded(index)}-r${index}-${minute.text}${rest.slice(1, 3)}.${rest.slice(3)}Z`;
  };
  const nameAt = (position: number): string => {
    const index = position - baseObjectCount + 2;
    if (position >= baseObjectCount) return `${folder}/log-${padded(index)}-${mark(index)}-100`;
    const kind = position % 2 === 0 ? 'manifest' : 'part';
    return `${folder}/base-${mark(1 + (position >> 1) * LOGS_PER_BASE)}-1-00000000.${kind}-000001`;
  };
  return { folder, objectCount: baseObjectCount + logCount, nameAt };
}

/** Adds the span to the archive in `directory`. Found the cluster first: an archive that holds data prevents that. */
export function writeOldSpan(directory: string, { folder, objectCount, nameAt }: OldSpan): void {
  mkdirSync(join(directory, folder), { recursive: true });
  let file = '';
  for (let position = 0; position < objectCount; position++) {
    const path = `${directory}/${nameAt(position)}`;
    if (position % LINKS_PER_FILE === 0) {
      file = path;
      writeFileSync(file, '');
    } else linkSync(file, path);
  }
}
