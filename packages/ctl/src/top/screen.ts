/** The full-screen view of `etcdctl top`, and its keys. */
import { type Activity, MEASURES, type Measure } from '@quorate/admin';
import { stdout } from '../cli/output.ts';
import { activityTables, linesOf, rowsThatFit, summaryOf } from './tables.ts';

/** The alternate screen, without a cursor and without line wrapping. */
const ENTER = '\x1b[?1049h\x1b[?25l\x1b[?7l';
const LEAVE = '\x1b[?7h\x1b[?25h\x1b[?1049l';
const CTRL_C = '\x03';

export const SORT_NAMES: Readonly<Record<Measure, string>> = {
  requests: 'requests',
  writes: 'writes',
  errors: 'errors',
  bytesIn: 'in',
  bytesOut: 'out',
  keysScanned: 'scanned',
};

export class Screen {
  #sortBy: Measure;
  /** 0 shows all tables. */
  #tableNumber = 0;
  #shown: { readonly activity: Activity; readonly notes: readonly string[] } | undefined;
  readonly #onQuit: () => void;
  readonly #draw = (): void => this.#drawNow();
  readonly #onKeys = (keys: Buffer): void => {
    // Ignore escape sequences, because those of function keys contain digits, which would select a table.
    if (keys[0] !== 0x1b) for (const key of keys.toString()) this.#onKey(key);
  };

  constructor(sortBy: Measure, onQuit: () => void) {
    this.#sortBy = sortBy;
    this.#onQuit = onQuit;
    stdout.write(ENTER);
    process.stdout.on('resize', this.#draw);
    if (process.stdin.isTTY) process.stdin.setRawMode(true).on('data', this.#onKeys).resume();
  }

  show(activity: Activity, notes: readonly string[]): void {
    this.#shown = { activity, notes };
    this.#draw();
  }

  close(): void {
    if (process.stdin.isTTY) process.stdin.setRawMode(false).off('data', this.#onKeys).pause();
    process.stdout.off('resize', this.#draw);
    stdout.write(LEAVE);
  }

  #onKey(key: string): void {
    if (key === 'q' || key === CTRL_C) this.#onQuit();
    else if (/[0-8]/.test(key)) this.#tableNumber = Number(key);
    else if (key === 's') this.#sortBy = MEASURES[MEASURES.indexOf(this.#sortBy) + 1] ?? MEASURES[0];
    this.#draw();
  }

  #drawNow(): void {
    if (this.#shown === undefined) return;
    const { activity, notes } = this.#shown;
    const height = process.stdout.rows || 24;
    const tables = activityTables(activity, this.#sortBy).filter(({ rows }, at) =>
      this.#tableNumber === 0 ? rows.length > 0 : at + 1 === this.#tableNumber,
    );
    const keys = `s: sort (${SORT_NAMES[this.#sortBy]})   1-8: one table   0: all tables   q: quit`;
    const lines = [summaryOf(activity), ...notes, `\x1b[2m${keys}\x1b[0m`];
    const maxRows = rowsThatFit(tables, height - lines.length);
    for (const table of tables) {
      const [header, ...rows] = linesOf(table, maxRows, process.stdout.columns || 80);
      lines.push(`\x1b[7m${header}\x1b[0m`, ...rows);
    }
    stdout.write(
      `\x1b[H${lines
        .slice(0, height)
        .map((line) => `\x1b[2K${line}`)
        .join('\r\n')}\x1b[J`,
    );
  }
}
