// The record's `catchUp`. It is set while the WAL may lack entries that this member has acknowledged, and holds the highest
// such index, or 0 if that is unknown because a torn tail was truncated.

import type { Disk } from '@quorate/base';
import { reportingDiskErrors } from './data-dir.ts';
import { type Place, readRecord, updateRecord, updateRecordInBackground } from './record.ts';

export class LogDoubt {
  readonly #disk: Disk;
  readonly #place: Place;
  #index: number | undefined;

  /** @throws FatalError */
  constructor(disk: Disk, memberDir: string) {
    this.#disk = disk;
    this.#place = { memberDir };
    this.#index = reportingDiskErrors(() => readRecord(disk, this.#place).catchUp);
  }

  /** Undefined if there is no doubt. */
  get index(): number | undefined {
    return this.#index;
  }

  /** @throws FatalError */
  raise(index: number): void {
    this.#index = Math.max(index, this.#index ?? 0);
    reportingDiskErrors(() => updateRecord(this.#disk, this.#place, { catchUp: this.#index }));
  }

  /** For a caller that has cleared the field. */
  forget(): void {
    this.#index = undefined;
  }

  /** Clears `index` at once. A crash may leave the field, which only delays a vote. @throws DiskError (rejects) */
  clearInBackground(): Promise<void> {
    this.forget();
    return updateRecordInBackground(this.#disk, this.#place, { catchUp: undefined });
  }
}
