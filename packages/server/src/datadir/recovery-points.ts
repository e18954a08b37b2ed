// The file `member/recovery-points`: for each recovery, the last log position of the replaced history that it knew of. Every
// member of the new history keeps a copy, because an old member that has applied more may return after the recovered one is gone.

import type { Disk } from '@quorate/base';
import { parseRecoveryPoints, type RecoveryPoint } from '../contracts/peer-report.ts';
import type { DataPaths } from './data-dir.ts';
import { type SideFile, sideFile } from './side-files.ts';

const encode = (points: readonly RecoveryPoint[]): string => `${JSON.stringify(points)}\n`;

export class RecoveryPoints {
  readonly #file: SideFile;
  #all: readonly RecoveryPoint[];
  #saving: Promise<void> = Promise.resolve();

  /** A damaged file counts as empty, and the peers fill it in. @throws DiskError */
  constructor(disk: Disk, paths: Pick<DataPaths, 'memberDir'>) {
    this.#file = sideFile(disk, paths, 'recovery-points');
    const text = this.#file.read() ?? '[]';
    try {
      this.#all = parseRecoveryPoints(JSON.parse(text));
    } catch {
      this.#all = [];
    }
  }

  /** Newest first. They may include one of a recovery that was interrupted. */
  get all(): readonly RecoveryPoint[] {
    return this.#all;
  }

  /** Adds or replaces the point of a recovery. @throws DiskError */
  record(point: RecoveryPoint): void {
    this.#all = this.#with([point]);
    this.#file.write(encode(this.#all));
  }

  /** @throws DiskError */
  forget(historyId: string): void {
    this.#all = this.#all.filter((point) => point.historyId !== historyId);
    this.#file.write(encode(this.#all));
  }

  /** Takes the points of a peer if one of them is new. */
  learn(points: readonly RecoveryPoint[], onError: (error: unknown) => void): void {
    if (points.every(({ historyId }) => this.#all.some((known) => known.historyId === historyId))) return;
    this.#all = this.#with(points);
    this.#saving = this.#saving.then(() => this.#file.writeInBackground(encode(this.#all))).catch(onError);
  }

  settled(): Promise<void> {
    return this.#saving;
  }

  #with(points: readonly RecoveryPoint[]): RecoveryPoint[] {
    const others = this.#all.filter(
      (known) => !points.some(({ historyId }) => historyId === known.historyId),
    );
    return parseRecoveryPoints([...points, ...others]);
  }
}
