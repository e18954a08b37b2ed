// Compares the responses of two members to the same requests, and collects the differences.
import type { CheckResult } from '../report.ts';

/** How long either member may take to respond. */
export const TIMEOUT_MS = 10_000;
/** A short wait, because neither member's messages about the latest change may have arrived yet. */
export const ON_THEIR_WAY_MS = 10;
/** Longer responses are shown only around their first difference. */
const LONGEST_SHOWN = 1500;
const SHOWN_BEFORE = 300;
/** Once the states differ, so does nearly everything after. */
const MOST_DIFFERENCES = 5;

function shown([ours = '', theirs = '']: readonly string[]): string {
  let at = 0;
  while (ours[at] === theirs[at]) at++;
  const from = Math.max(ours.length, theirs.length) > LONGEST_SHOWN ? Math.max(0, at - SHOWN_BEFORE) : 0;
  const cut = (text: string): string =>
    `${from > 0 ? '…' : ''}${text.slice(from, from + LONGEST_SHOWN)}${from + LONGEST_SHOWN < text.length ? '…' : ''}`;
  return `ours:   ${cut(ours)}\ntheirs: ${cut(theirs)}`;
}

export class Differences {
  readonly seed: number;
  readonly #found: string[] = [];
  #compared = 0;

  constructor(seed: number) {
    this.seed = seed;
  }

  get tooMany(): boolean {
    return this.#found.length >= MOST_DIFFERENCES;
  }

  /** Compares both members' responses to the request with this number. */
  add(number: number, method: string, request: unknown, ours: unknown, theirs: unknown): void {
    this.#compared++;
    const answers = [JSON.stringify(ours), JSON.stringify(theirs)];
    if (answers[0] === answers[1]) return;
    const what = `seed ${this.seed}, request ${number}: ${method} ${JSON.stringify(request)}`;
    this.#found.push(`${what}\n${shown(answers)}`);
  }

  /** All differences, as one check. */
  result(api: string): CheckResult {
    const name = `${api}: ${this.#found.length} of ${this.#compared} answers differ`;
    return { name, ok: this.#found.length === 0, detail: this.#found.join('\n') };
  }
}
