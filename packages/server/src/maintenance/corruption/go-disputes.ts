// The file `member/go-disputes` lists the members whose keys differed from this one's while they ran Go
// etcd. In a corruption verdict, all Go members share one vote. A listed member keeps sharing it after
// a switch to Quorate, which does not make its data more credible.
import { hex64 } from '@quorate/base';
import type { Logger } from '../../contracts/logger.ts';
import type { SideFile } from '../../datadir/side-files.ts';

export class GoDisputes {
  readonly #file: SideFile;
  readonly #logger: Pick<Logger, 'warn'>;
  /** Undefined until the file has been read. */
  #ids: Set<string> | undefined;
  #isSaved = true;

  constructor(file: SideFile, logger: Pick<Logger, 'warn'>) {
    this.#file = file;
    this.#logger = logger;
    try {
      this.#load();
    } catch (error) {
      logger.warn('cannot read which Go etcd members have differed', { error: String(error) });
    }
  }

  /** @throws DiskError while the file is unreadable */
  has(id: bigint): boolean {
    return this.#load().has(hex64(id));
  }

  /** Calls must not overlap. After a failed write the change holds in memory, and the next call writes it again. */
  async record(id: bigint, differs: boolean): Promise<void> {
    try {
      if (this.has(id) === differs && this.#isSaved) return;
      const ids = this.#load();
      if (differs) ids.add(hex64(id));
      else ids.delete(hex64(id));
      this.#isSaved = false;
      await this.#file.writeInBackground([...ids, ''].join('\n'));
      this.#isSaved = true;
    } catch (error) {
      this.#logger.warn('cannot record which Go etcd members have differed', { error: String(error) });
    }
  }

  #load(): Set<string> {
    this.#ids ??= new Set(this.#file.lines());
    return this.#ids;
  }
}
