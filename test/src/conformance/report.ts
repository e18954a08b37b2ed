// Reports the results: each check of each suite becomes one line here.

/** One check of one suite. */
export interface CheckResult {
  readonly name: string;
  readonly ok: boolean;
  /** What went wrong, in a few lines. */
  readonly detail?: string;
}

/** The result of a suite. A suite that could not run at all is skipped, with the reason. */
export interface SuiteResult {
  readonly suite: string;
  readonly checks: readonly CheckResult[];
  readonly skipped?: string;
  /** The names of tests that skipped themselves. */
  readonly skippedChecks?: readonly string[];
}

/** Prints a suite: its count, and each failure. */
export function printSuite({ suite, checks, skipped, skippedChecks = [] }: SuiteResult): void {
  if (skipped !== undefined) {
    console.log(`SKIPPED: ${suite} # ${skipped}`);
    return;
  }
  const failures = checks.filter(({ ok }) => !ok);
  console.log(`${suite}: ${checks.length - failures.length} of ${checks.length}`);
  for (const name of skippedChecks) console.log(`SKIPPED: ${suite}: ${name} # it skipped itself`);
  for (const { name, detail } of failures) {
    console.log(`FAILED: ${suite}: ${name}`);
    if (detail !== undefined) console.log(detail.replace(/^/gm, '    '));
  }
}
