// Lets an embedded member's relative paths follow the working directory when it is renamed. The paths go through a descriptor of
// that directory, so logs and errors replace the descriptor's path with the directory's name.

import { isDeepStrictEqual } from 'node:util';
import { isError } from '@quorate/base';
import { holdDirectory, namedPath, withNamedPaths } from '@quorate/host';
import type { ServerConfig } from '../config/index.ts';
import { pinPaths } from '../config/pinned-paths.ts';
import type { LogFields } from '../contracts/logger.ts';
import type { Logger } from '../logging/logger.ts';

export interface HeldPaths {
  readonly config: ServerConfig;
  /** Call this when the member has stopped. */
  release(): void;
}

/** Pins the relative paths of a configuration to a directory, unless they are pinned already. */
export function holdPaths(config: ServerConfig, directory: string | undefined): HeldPaths {
  let held = directory !== undefined && hasRelativePath(config) ? holdDirectory(directory) : undefined;
  return {
    config: pinPaths(config, held?.path ?? directory),
    release() {
      held?.release();
      held = undefined;
    },
  };
}

function hasRelativePath(config: ServerConfig): boolean {
  const pinnedTo = (directory: string): ServerConfig => ({ ...pinPaths(config, directory), pinnedTo: '' });
  return !isDeepStrictEqual(pinnedTo('/one'), pinnedTo('/other'));
}

/** Changes the error and its causes in place, which keeps their classes. */
export function namePathsIn<Thrown>(thrown: Thrown): Thrown {
  const seen = new Set<unknown>();
  for (let error: unknown = thrown; isError(error) && !seen.has(error); error = error.cause) {
    seen.add(error);
    for (const field of ['stack', 'message', 'path']) {
      const text: unknown = Reflect.get(error, field);
      const named = typeof text === 'string' ? namedText(text) : text;
      if (named !== text) Reflect.set(error, field, named);
    }
  }
  return thrown;
}

/**
 * Wraps the logger to replace descriptor paths with directory names. Returns it unchanged if the configuration has no such path.
 */
export function loggerWithNames(logger: Logger, { pinnedTo = '' }: ServerConfig): Logger {
  return namedPath(pinnedTo) === pinnedTo ? logger : namingPaths(logger);
}

function namingPaths(logger: Logger): Logger {
  const at =
    (level: Exclude<keyof Logger, 'named'>): Logger['info'] =>
    (message, fields) =>
      logger[level](withNamedPaths(message), fields && namedFields(fields));
  return {
    debug: at('debug'),
    info: at('info'),
    warn: at('warn'),
    error: at('error'),
    named: (caller) => namingPaths(logger.named(caller)),
  };
}

function namedFields(fields: LogFields): LogFields {
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, namedValue(value)]));
}

function namedValue(value: unknown): unknown {
  if (typeof value === 'string') return namedText(value);
  return Array.isArray(value) ? value.map(namedValue) : namePathsIn(value);
}

/**
 * Replaces descriptor paths with directory names. A path at the start of the text is left unquoted, because such a text is not a
 * shell command.
 */
const namedText = (text: string): string => withNamedPaths(namedPath(text));
