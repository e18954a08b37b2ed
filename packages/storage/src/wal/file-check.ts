// Checks that the files under an open WAL's path are still the ones that it writes. No call blocks this thread.
import { probeBytes, probeNames } from '@quorate/host';
import { isGone } from '../backend/written-file.ts';
import { FRAME_HEADER_BYTES, paddingAfter } from './limits.ts';
import { parseSegmentName } from './names.ts';
import type { Wal } from './wal.ts';

/** A sample covers a record's length field and running checksum. No record is shorter than this. */
const SAMPLE_BYTES = 16;
/** How many of the bytes written since the previous check are searched for a gap between records. */
const SEARCH_BYTES = 64 * 1024;

/** The first bytes of a record, as a check read them from the file. */
interface Sample {
  readonly path: string;
  readonly offset: number;
  readonly inode: bigint;
  readonly bytes: Buffer;
}

export class WalFileCheck {
  readonly #wal: Pick<Wal, 'directory' | 'end'>;
  #last: Sample | undefined;

  constructor(wal: Pick<Wal, 'directory' | 'end'>) {
    this.#wal = wal;
  }

  /**
   * A segment that is overwritten in place keeps its inode and takes later writes, so the previous sample is read
   * again too. If the segment was overwritten with a copy that contains that sample, the records after the sample have a gap
   * instead.
   * @returns the path of a segment that was deleted, replaced or overwritten while it was the last one
   * @throws (rejects) if a call fails in a way that proves nothing
   */
  async findLost(): Promise<string | undefined> {
    const [last, end] = [this.#last, this.#wal.end];
    // An earlier segment may have been purged, and need not keep its inode number once it is closed.
    const isOpen = (path: string): boolean => this.#wal.end?.path === path;
    if (last !== undefined) {
      const again = await sample(last);
      if (again?.bytes.equals(last.bytes) === false || (again?.inode !== last.inode && isOpen(last.path)))
        return last.path;
    }
    if (end === undefined || (end.path === last?.path && end.offset === last.offset)) return undefined;
    const next = await sample(end);
    const isBroken = await hasGap(end.path, end.path === last?.path ? last.offset : 0, end.offset);
    if (!isOpen(end.path)) return undefined;
    if (isBroken) return end.path;
    if (next?.bytes.some(Boolean) !== true || (end.path === last?.path && next.inode !== last.inode))
      return end.path;
    this.#last = next;
    return undefined;
  }

  /**
   * Whether the last segment's path leads to everything that was written, perhaps in a copy. The previous sample shows that it is
   * this WAL, and an older copy has zeros where the last write began.
   */
  async isWhole(): Promise<boolean> {
    const [last, end] = [this.#last, this.#wal.end];
    if (end === undefined) return false;
    if (last !== undefined && (await sample(last))?.bytes.equals(last.bytes) !== true) return false;
    return (await sample(end))?.bytes.some(Boolean) === true && this.#wal.end?.offset === end.offset;
  }

  /** Whether all segments exist that a start from the snapshot at `index` reads. */
  async reachesBackTo(index: number): Promise<boolean> {
    const segments = (await probeNames(this.#wal.directory))
      .sort()
      .flatMap((name) => parseSegmentName(name) ?? []);
    const from = segments.findLastIndex(({ firstIndex }) => firstIndex <= index);
    return from >= 0 && segments.at(-1)!.sequence - segments[from]!.sequence === segments.length - 1 - from;
  }
}

/** Whether the records that begin at `from` end before `to`, where a later one was written. */
async function hasGap(path: string, from: number, to: number): Promise<boolean> {
  if (to <= from) return false;
  const bytes = (await sample({ path, offset: from }, Math.min(to - from, SEARCH_BYTES)))?.bytes;
  for (let at = 0; bytes !== undefined && at + FRAME_HEADER_BYTES <= bytes.length;) {
    const length = bytes.readUInt32LE(at);
    if (length === 0) return true;
    at += FRAME_HEADER_BYTES + length + paddingAfter(length);
  }
  return false;
}

/** Undefined if the file is gone. */
async function sample(
  { path, offset }: Pick<Sample, 'path' | 'offset'>,
  length = SAMPLE_BYTES,
): Promise<Sample | undefined> {
  try {
    const { inode, bytes } = await probeBytes(path, offset, length);
    return { path, offset, inode, bytes: Buffer.from(bytes) };
  } catch (error) {
    if (isGone(error)) return undefined;
    throw error;
  }
}
