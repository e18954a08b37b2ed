/** Warns of options that have no effect. The warning omits their values, which may be secrets. */
import { nearestName } from '@quorate/base';
import { MAX_OPTION_WARNINGS } from './limits.ts';

/** Lists every option of a type, which the compiler checks. */
export type OptionNames<Options> = Readonly<Record<keyof Options, true>>;

/** The names that other libraries use, where spelling does not lead to Quorate's. */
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
    if (warned.has(problem) || warned.size >= MAX_OPTION_WARNINGS) continue;
    warned.add(problem);
    process.emitWarning(`${problem}; use ${replacementOf(name, Object.keys(known))}`, {
      code: 'QUORATE_UNKNOWN_OPTION',
    });
  }
}

function replacementOf(name: string, known: readonly string[]): string {
  const synonyms = SYNONYMS.get(name);
  const nearest = synonyms?.every((each) => known.includes(each))
    ? synonyms.join('" and "')
    : nearestName(name, known);
  return nearest === undefined ? `one of ${known.join(', ')}` : `"${nearest}"`;
}
