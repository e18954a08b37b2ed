// Finds the log objects for a replay in their order, and holds the names of only a limited number of them.
import { byLogOrder } from '../catalog.ts';
import {
  firstIndexOf,
  folderEnd,
  type LogObject,
  lastIndexOf,
  logPrefix,
  parseLogName,
} from '../format/names.ts';
import { LOG_WINDOW_OBJECTS, MAX_OBJECT_ENTRIES } from '../limits.ts';
import type { ObjectStore } from '../stores/object-store.ts';
import { copyOf } from './outline.ts';

/** The objects of a folder that end after the index `after` and begin at or before `through`. */
interface Window {
  readonly folder: string;
  readonly after: number;
  readonly through: number;
  readonly logs: readonly LogObject[];
}

export class LogWindow {
  readonly #store: ObjectStore;
  readonly #maxObjects: number;
  /** Kept for the next replay, since `verify` and `undo` begin many. */
  #window: Window | undefined;

  constructor(store: ObjectStore, maxObjects: number = LOG_WINDOW_OBJECTS) {
    this.#store = store;
    this.#maxObjects = maxObjects;
  }

  /**
   * The objects that continue from `index`.
   * @param endIndex the span's end when the archive was opened; later uploads are ignored
   * @param onHole receives the first index after the hole at which the objects stop
   */
  async *after(
    folder: string,
    index: number,
    endIndex: number,
    onHole: (nextIndex: number) => void,
  ): AsyncGenerator<LogObject> {
    for (let reached = index; reached < endIndex;) {
      const known = this.#window;
      const isKnown = known?.folder === folder && known.after <= reached && reached < known.through;
      const window = isKnown ? known : await this.#list(folder, reached, endIndex);
      this.#window = window;
      for (const log of window.logs) {
        if (log.firstIndex > reached + 1) return onHole(log.firstIndex);
        if (log.index <= reached) continue;
        yield log;
        reached = log.index;
      }
      if (reached < window.through) return;
    }
  }

  async #list(folder: string, after: number, endIndex: number): Promise<Window> {
    let logs: LogObject[] = [];
    let through = endIndex;
    const start = logPrefix(folder, Math.max(0, after - MAX_OBJECT_ENTRIES));
    const skip = (last: string): string => (firstIndexOf(last) > through ? folderEnd(folder) : start);
    for await (const page of this.#store.list(folder, skip)) {
      for (const name of page) {
        const index = lastIndexOf(name);
        const isWithin = index > after && index <= endIndex && firstIndexOf(name) <= through;
        const log = isWithin ? parseLogName(copyOf(name)) : undefined;
        if (log !== undefined) logs.push(log);
      }
      if (logs.length <= 1.25 * this.#maxObjects) continue;
      through = (logs.sort(byLogOrder)[this.#maxObjects] as LogObject).firstIndex;
      logs = logs.filter(({ firstIndex }) => firstIndex <= through);
    }
    return { folder, after, through, logs: logs.sort(byLogOrder) };
  }
}
