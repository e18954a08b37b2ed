// Keeps an application's preloads out of a member's threads. Each thread would run them again, and an agent that opens a port then fails.
import { hostProcess } from '../runtime/host-process.ts';

/** One word of NODE_OPTIONS. Node.js splits it at spaces outside double quotes, and a backslash escapes only inside them. */
const WORD = /(?:[^ "]|"(?:\\.|[^"\\])*")+/g;
const PRELOAD = /^(?:-r|--require|--import|--(?:experimental[-_])?loader)(=|$)/;
/** The preloads of Yarn's Plug'n'Play. They are kept, because without them a thread finds neither its own file nor the addons. */
const PLUG_AND_PLAY = /\.pnp\.(c?js|loader\.mjs)"?$/;

/** The process's real environment, which a new thread copies even after a test has assigned another object to `process.env`. */
const environment = /* @__PURE__ */ (() => hostProcess().env)();

/** Separates the preloads from the other options. */
function sortOptions(given: readonly string[]): { kept: string[]; skipped: string[] } {
  const words = [...given];
  const kept: string[] = [];
  const skipped: string[] = [];
  for (let word = words.shift(); word !== undefined; word = words.shift()) {
    const preload = PRELOAD.exec(word.replaceAll('"', ''));
    const option = preload?.[1] === '' ? `${word} ${words.shift()}` : word;
    (preload === null || PLUG_AND_PLAY.test(option) ? kept : skipped).push(option);
  }
  return { kept, skipped };
}

export function removePreloads(nodeOptions: string): string {
  return sortOptions(nodeOptions.match(WORD) ?? []).kept.join(' ');
}

/** The preloads of this process that a new thread does not run, each with the place where it was given. */
export function skippedPreloads(): string[] {
  if ('deno' in process.versions) return [];
  const words = environment['NODE_OPTIONS']?.match(WORD) ?? [];
  return [
    ...sortOptions(words).skipped.map((option) => `${option} in NODE_OPTIONS`),
    ...sortOptions(process.execArgv).skipped.map((option) => `${option} on the command line`),
  ];
}

/**
 * Removes the preloads from NODE_OPTIONS while a Worker is constructed. The Worker's `env` option cannot be used instead, because
 * Node.js then refuses the flags in NODE_OPTIONS that apply to a whole process, such as `--use-openssl-ca`.
 * @returns a function that restores the variable
 */
export function hidePreloads(): (() => void) | undefined {
  if ('deno' in process.versions) return undefined;
  const given = environment['NODE_OPTIONS'] ?? '';
  const kept = removePreloads(given);
  if (kept === given) return undefined;
  environment['NODE_OPTIONS'] = kept;
  return () => {
    environment['NODE_OPTIONS'] = given;
  };
}
