// The point at which a member last stopped, in its data directory. Without it, a restart may begin a new span.
import { type Disk, joinPath, readWholeFile, replaceSmallFile } from '@quorate/base';
import { seal, unseal } from '../format/envelope.ts';
import type { Point } from '../format/records.ts';

const NAME = 'archive-point';

export function readStopPoint(disk: Disk, memberDir: string): Point | undefined {
  try {
    return JSON.parse(unseal(NAME, readWholeFile(disk, joinPath(memberDir, NAME))).toString()) as Point;
  } catch {
    return undefined;
  }
}

export function writeStopPoint(disk: Disk, memberDir: string, point: Point): Promise<void> {
  return replaceSmallFile(disk, joinPath(memberDir, NAME), seal(NAME, [Buffer.from(JSON.stringify(point))]));
}
