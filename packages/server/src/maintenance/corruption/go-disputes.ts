// The record's `goDisputes` lists the members whose keys differed from this one's while they ran Go
// etcd. In a corruption verdict, all Go members share one vote. A listed member keeps sharing it after
// a switch to Quorate, which does not make its data more credible.
import type { Disk } from '@quorate/base';
import type { Logger } from '../../contracts/logger.ts';
import type { Place } from '../../datadir/record.ts';
import { readRecord, updateRecordInBackground } from '../../datadir/record.ts';

export class GoDisputes {
  readonly #disk: Disk;
  readonly #place: Place;
  readonly #logger: Pick<Logger, 'warn'>;
  readonly #ids: Set<bigint>;
  #isSaved = true;

  /** @throws FatalError, DiskError */
  constructor(disk: Disk, place: Place, logger: Pick<Logger, 'warn'>) {
    this.#disk = disk;
    this.#place = place;
    this.#logger = logger;
    this.#ids = new Set(readRecord(disk, place).goDisputes);
  }

  has(id: bigint): boolean {
    return this.#ids.has(id);
  }

  /** After a failed write the change holds in memory, and the next call writes it again. */
  async record(id: bigint, differs: boolean): Promise<void> {
    if (this.has(id) === differs && this.#isSaved) return;
    if (differs) this.#ids.add(id);
    else this.#ids.delete(id);
    this.#isSaved = true;
    try {
      await updateRecordInBackground(this.#disk, this.#place, { goDisputes: [...this.#ids] });
    } catch (error) {
      this.#isSaved = false;
      this.#logger.warn('cannot record which Go etcd members have differed', { error: String(error) });
    }
  }
}
