/** What a dead letter keeps of an error. */
import {
  DEAD_LETTER_CAUSE_CHARS,
  DEAD_LETTER_CAUSES,
  DEAD_LETTER_CODE_CHARS,
  DEAD_LETTER_ERROR_CHARS,
} from '../../common/limits.ts';
import { describe } from '../../connection/reporter.ts';

export interface ErrorText {
  /** The error's text: up to 1000 characters, or 300 for a cause. */
  readonly error: string;
  /** Its `code`, such as `ECONNREFUSED`, if it has one. */
  readonly code?: string | number;
}

export interface ErrorSummary extends ErrorText {
  /** The chain of `cause` and the errors of an `AggregateError`, outermost first. Of more than five, the first four and the last. */
  readonly causes?: readonly ErrorText[];
}

/** Ends the walk through a chain of causes that is endless because getters generate it. */
const MAX_VISITED = 100;

export function summarize(thrown: unknown): ErrorSummary {
  const chain = new Set([thrown]);
  for (const error of chain) {
    const errors = property(error, 'errors');
    for (const cause of [property(error, 'cause'), ...(Array.isArray(errors) ? errors : [])])
      if (cause !== undefined && cause !== null && chain.size < MAX_VISITED) chain.add(cause);
  }
  const causes = [...chain].slice(1);
  causes.splice(DEAD_LETTER_CAUSES - 1, causes.length - DEAD_LETTER_CAUSES);
  return {
    ...textOf(thrown, DEAD_LETTER_ERROR_CHARS),
    ...(causes.length > 0 && { causes: causes.map((cause) => textOf(cause, DEAD_LETTER_CAUSE_CHARS)) }),
  };
}

function textOf(thrown: unknown, maxChars: number): ErrorText {
  const error = describe(thrown).slice(0, maxChars);
  const code = property(thrown, 'code');
  if (typeof code === 'string') return { error, code: code.slice(0, DEAD_LETTER_CODE_CHARS) };
  return Number.isFinite(code) ? { error, code: code as number } : { error };
}

/** Anything can be thrown, including null and objects whose getters throw. */
function property(thrown: unknown, name: string): unknown {
  try {
    return (thrown as Record<string, unknown>)[name];
  } catch {
    return undefined;
  }
}
