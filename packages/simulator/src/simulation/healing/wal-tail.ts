// Damages the end of a stopped machine's WAL.
import { readWholeFile } from '@quorate/base';
import { writeFileDurably } from '@quorate/host';
import type { Machine } from './machine.ts';

const FRAME_HEADER_BYTES = 8;
const SECTOR_BYTES = 512;

export function lastSegmentOf({ node: { disk }, paths: { walDir } }: Machine): string {
  return `${walDir}/${disk.list(walDir).findLast((name) => name.endsWith('.wal'))}`;
}

/** Adds a record of which only the header has reached the disk. */
export function appendTornRecord(machine: Machine): void {
  const [{ disk }, path] = [machine.node, lastSegmentOf(machine)];
  const segment = Buffer.from(readWholeFile(disk, path));
  let end = 0;
  while (end + FRAME_HEADER_BYTES <= segment.length && segment.readUInt32LE(end) > 0)
    end += FRAME_HEADER_BYTES + Math.ceil(segment.readUInt32LE(end) / 8) * 8;
  const torn = Buffer.alloc(FRAME_HEADER_BYTES + 2 * SECTOR_BYTES);
  torn.writeUInt32LE(2 * SECTOR_BYTES);
  writeFileDurably(disk, path, [segment.subarray(0, end), torn]);
}
