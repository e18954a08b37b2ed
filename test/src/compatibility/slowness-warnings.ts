// Whether a member warns of a slow step depends on the machine's load, so two runs of one build can differ in these lines.

/** The warnings, and the duration above which every release logs each by default. */
const THRESHOLDS_MS = new Map([
  ['apply request took too long', 100],
  ['request stats: request took too long', 300],
  ['slow fdatasync', 1000],
]);

const TIMED_WARNING = /^\{"level":"warn",.*?"msg":"([^"]+)",.*?"took":"([\d.]+)ms".*\n/gm;

/** Removes the warnings of steps that were in fact slow. A warning of a quick step stays, like all other output. */
export function withoutSlownessWarnings(output: string): string {
  return output.replace(TIMED_WARNING, (line, message: string, took: string) =>
    Number(took) >= (THRESHOLDS_MS.get(message) ?? Number.POSITIVE_INFINITY) ? '' : line,
  );
}
