// Compares places in a Raft log, and recognizes an entry without its data.
import { crc32c } from '@quorate/host';
import type { LogPosition } from '../../contracts/peer-report.ts';

/**
 * A fingerprint covers this many bytes at each end of an entry, because the request ID is at either end, depending on the
 * encoder.
 */
const FINGERPRINT_BYTES = 64;

/** False if a log that ends at `last` certainly lacks the entry at `position`. */
export function mayHold(last: LogPosition, position: LogPosition): boolean {
  return last.index >= position.index && last.term >= position.term;
}

/** Positive if `a` is more up-to-date (Raft, section 5.4.1). */
export function comparePositions(a: LogPosition, b: LogPosition): number {
  return a.term - b.term || a.index - b.index;
}

export function fingerprintOf(data: Uint8Array): number {
  const [head, tail] = [data.subarray(0, FINGERPRINT_BYTES), data.subarray(-FINGERPRINT_BYTES)];
  return (crc32c(head) + 31 * crc32c(tail) + data.length) >>> 0;
}
