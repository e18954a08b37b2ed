// Names the flag of Node.js that caused a failure. The flags are not refused in advance, because some programs work with them.
import { isError } from '@quorate/base';

/** Failures are matched by their text, because errors lose their codes between threads and when they are wrapped. */
const FLAGS_BY_TEXT: readonly (readonly [RegExp, readonly string[]])[] = [
  [/Permission Model|Access to this API has been restricted/, ['--permission', '--experimental-permission']],
  [/loading addons is disabled/, ['--no-addons', '--permission', '--experimental-permission']],
  [/Code generation from strings disallowed/, ['--disallow-code-generation-from-strings']],
];

/** Advice for a failure with this message, if a Node.js flag caused it and the message does not already say so. */
export function nodeFlagAdvice(text: string): string | undefined {
  const flags = FLAGS_BY_TEXT.find(([pattern]) => pattern.test(text))?.[1];
  if (flags === undefined || text.includes('the Node.js flag')) return undefined;
  const given = [...process.execArgv, ...(process.env['NODE_OPTIONS'] ?? '').split(/\s+/)];
  // Name the likely flags if none is found, because a worker thread does not see the command line.
  const flag = flags.find((name) => given.includes(name)) ?? flags.slice(0, 2).join(' or ');
  return `the Node.js flag ${flag} forbids this; remove it from the command line or NODE_OPTIONS`;
}

/** Adds that advice to the error's message. */
export function nameNodeFlagIn<Thrown>(error: Thrown): Thrown {
  if (!isError(error)) return error;
  const advice = nodeFlagAdvice(`${error.message} ${isError(error.cause) ? error.cause.message : ''}`);
  return advice === undefined ? error : addAdvice(error, advice);
}

/** Changes the error in place, which keeps its class. */
export function addAdvice<Thrown extends Error>(error: Thrown, advice: string): Thrown {
  const message = `${error.message} (${advice})`;
  if (error.stack !== undefined) error.stack = error.stack.replace(error.message, () => message);
  error.message = message;
  return error;
}
