/** A progress line on standard error. It appears only on a terminal, and only if the work takes a while. */
import { isatty } from 'node:tty';
import { PROGRESS_INTERVAL_MS } from '../limits.ts';
import { type Output, stderr } from './output.ts';

const ERASE_LINE = '\r\u001b[K';

function terminal(): Output | undefined {
  return isatty(2) && process.env['TERM'] !== 'dumb' ? stderr : undefined;
}

export class Progress {
  readonly #label: string;
  readonly #format: (amount: number) => string;
  readonly #output: Output | undefined;
  #drawAtMs = performance.now() + PROGRESS_INTERVAL_MS;
  #visible = false;

  constructor(label: string, format: (amount: number) => string, output: Output | undefined = terminal()) {
    this.#label = label;
    this.#format = format;
    this.#output = output;
  }

  /** @param total 0 if it is unknown */
  update(done: number, total = 0): void {
    if (this.#output === undefined || performance.now() < this.#drawAtMs) return;
    this.#drawAtMs = performance.now() + PROGRESS_INTERVAL_MS;
    this.#visible = true;
    const share = total > 0 ? ` of ${this.#format(total)} (${Math.floor((100 * done) / total)}%)` : '';
    this.#output.write(`${ERASE_LINE}${this.#label}: ${this.#format(done)}${share}`);
  }

  /** Erases the line. Call it before any other output, including errors. */
  clear(): void {
    if (this.#visible) this.#output?.write(ERASE_LINE);
    this.#visible = false;
  }
}
