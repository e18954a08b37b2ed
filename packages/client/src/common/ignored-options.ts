/** Warns of options that have no effect. The value of an unknown option is omitted, because it may be a secret. */
import { nearestName } from '@quorate/base';
import { MAX_OPTION_WARNINGS } from './limits.ts';

/** Lists every option of a type, which the compiler checks. */
export type OptionNames<Options> = Readonly<Record<keyof Options, true>>;

/** The option names of other libraries that are too different from Quorate's for a spelling suggestion. */
const SYNONYMS = new Map([
  ['auth', ['username', 'password']],
  ['credentials', ['tls']],
  ['hosts', ['endpoints']],
  ['defaultCallOptions', ['timeoutMs']],
  ['tz', ['timeZone']],
  ['attempts', ['maxDeliveries']],
  ['retries', ['maxDeliveries']],
  ['maxRetries', ['maxDeliveries']],
  ['maxAttempts', ['maxDeliveries']],
  ['backoff', ['retryDelayMs', 'maxRetryDelayMs']],
  ['after', ['startAfter']],
  ['cursor', ['startAfter']],
  ['ttlMs', ['ttlSeconds']],
]);

const warned = new Set<string>();

/** Warns once for each owner and name, because a request may be in a loop. */
export function warnOfIgnoredOptions(
  owner: string,
  options: object | undefined,
  known: Readonly<Record<string, true>>,
): void {
  if (typeof options !== 'object' || options === null) return;
  for (const [name, value] of Object.entries(options)) {
    if (Object.hasOwn(known, name) || value === undefined) continue;
    const problem = `${owner} ignores the option ${JSON.stringify(name)}`;
    if (!isNew(problem)) continue;
    process.emitWarning(`${problem}; use ${replacementOf(name, Object.keys(known))}`, {
      code: 'QUORATE_UNKNOWN_OPTION',
    });
  }
}

/**
 * For options that have always accepted any value. A string such as `'2000'`, which comes from the environment, is converted.
 * Anything else that is not a number causes a warning, and counts as absent.
 */
export function numberOption(name: string, value: number | undefined): number | undefined {
  if (value === undefined || value === null) return undefined;
  const number = Number(value);
  if (!Number.isNaN(number)) return number;
  const problem = `${name} must be a number, got ${describeNumber(value)}; using its default`;
  if (isNew(problem)) process.emitWarning(problem, { code: 'QUORATE_INVALID_OPTION' });
  return undefined;
}

/** Formats a value so that the string `'5'` differs from the number 5. */
export function describeNumber(value: unknown): string {
  return typeof value === 'string' ? `the string ${JSON.stringify(value)}` : String(value);
}

function isNew(problem: string): boolean {
  if (warned.has(problem) || warned.size >= MAX_OPTION_WARNINGS) return false;
  warned.add(problem);
  return true;
}

function replacementOf(name: string, known: readonly string[]): string {
  const synonyms = SYNONYMS.get(name);
  const nearest = synonyms?.every((each) => known.includes(each))
    ? synonyms.join('" and "')
    : nearestName(name, known);
  return nearest === undefined ? `one of ${known.join(', ')}` : `"${nearest}"`;
}
