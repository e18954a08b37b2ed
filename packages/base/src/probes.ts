// Two test hooks in production code: coverage marks, and limits that a test can lower. A server installs neither.
import { assert } from './assert.ts';

/** Values by the name of their limit. */
export type LimitValues = Readonly<Record<string, number>>;

export interface Probes {
  readonly limits: LimitValues;
  readonly marks: Pick<Set<string>, 'add'>;
}

let probes: Probes | undefined;

/** For each limit name, the function that sets the limit from the current probes. */
const updates = new Map<string, () => void>();

/** Names a rare branch. CI fails unless a test run reaches it. `name` must be a string literal. */
export function coverageMark(name: string): void {
  probes?.marks.add(name);
}

/**
 * Lets tests replace a limit that its module declares with `let`. Importers see the new value through their live bindings, so
 * reading it costs a server nothing. A value that is derived from it when a module loads is not updated.
 *
 *     export let stepKeys = 256;
 *     tunable({ stepKeys }, (value) => (stepKeys = value));
 */
export function tunable(limit: LimitValues, assign: (value: number) => void): void {
  const [name, usual] = Object.entries(limit)[0] as [string, number];
  const update = (): void => assign(probes?.limits[name] ?? usual);
  updates.set(name, update);
  if (probes !== undefined) update();
}

/** Installs the probes for one synchronous call. */
export function withProbes<Result>(given: Probes, run: () => Result): Result {
  for (const name of Object.keys(given.limits)) assert(updates.has(name), `${name} is not a tunable limit`);
  install(given);
  try {
    return run();
  } finally {
    install(undefined);
  }
}

function install(next: Probes | undefined): void {
  probes = next;
  for (const update of updates.values()) update();
}
