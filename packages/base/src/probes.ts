// The simulator's two probes in the product. Nothing else installs them, so in a server each is one test of an unset variable.

/** The limits that a simulated run makes small enough to reach. */
export type TunableLimit =
  | 'appendBytes'
  | 'inflightAppends'
  | 'reserveBytes'
  | 'queuedRequests'
  | 'queuedLogins'
  | 'windowUnits'
  | 'spareUnits'
  | 'readTurnMs'
  | 'hashThreads'
  | 'pacedBytes'
  | 'unscreenedBytes'
  | 'waitingBytes';

export interface Probes {
  readonly limits: { readonly [Name in TunableLimit]?: number | undefined };
  readonly marks: Set<string>;
}

let probes: Probes | undefined;

/** Names a rare branch. CI fails unless a simulated run reaches it. `name` must be a string literal. */
export function coverageMark(name: string): void {
  probes?.marks.add(name);
}

/** `value`, unless a simulated run has drawn another. Call it where the limit is used, not when a module loads. */
export function tunable(name: TunableLimit, value: number): number {
  return probes?.limits[name] ?? value;
}

/** Installs the probes for one synchronous call. */
export function withProbes<Result>(given: Probes, run: () => Result): Result {
  probes = given;
  try {
    return run();
  } finally {
    probes = undefined;
  }
}
