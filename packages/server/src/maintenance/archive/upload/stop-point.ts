// Reads and writes the file in the data directory that records the log position (`Point`) at which the member last stopped.
// Without it, a restart may begin a new archive span.
import { type Disk, readWholeFile } from '@quorate/base';
import { replaceSmallFile } from '@quorate/host';
import { sidePath } from '../../../datadir/side-files.ts';
import { seal, unseal } from '../format/envelope.ts';
import type { Point } from '../format/records.ts';

const NAME = 'archive-point';

export function readStopPoint(disk: Disk, memberDir: string): Point | undefined {
  try {
    return JSON.parse(unseal(NAME, readWholeFile(disk, sidePath({ memberDir }, NAME))).toString()) as Point;
  } catch {
    return undefined;
  }
}

export function writeStopPoint(disk: Disk, memberDir: string, point: Point): Promise<void> {
  return replaceSmallFile(
    disk,
    sidePath({ memberDir }, NAME),
    seal(NAME, [Buffer.from(JSON.stringify(point))]),
  );
}
