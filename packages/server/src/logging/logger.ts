// Structured logs with etcd's field names: one JSON object a line (level, ts, caller, msg, fields), or, for
// people, one coloured line.
import { closeSync, fstatSync, openSync } from 'node:fs';
import { FatalError, isError } from '@quorate/base';
import { type SpinOrder, writeStandardStream } from '@quorate/host';
import type { LogFields, Logger as MemberLogger } from '../contracts/logger.ts';
import { recordIfBug } from './bug-log.ts';
import { LineFile } from './line-file.ts';
import { RotatingFile, type RotationSettings } from './log-rotation.ts';

export type LogLevel = 'debug' | 'info' | 'warn' | 'error' | 'panic' | 'fatal';

const ORDER: readonly LogLevel[] = ['debug', 'info', 'warn', 'error', 'panic', 'fatal'];
const COLOURS: Readonly<Record<LogLevel, string>> = {
  debug: '\u001b[90m',
  info: '\u001b[36m',
  warn: '\u001b[33m',
  error: '\u001b[31m',
  panic: '\u001b[35m',
  fatal: '\u001b[35m',
};

/** The priorities of syslog(3). */
const PRIORITIES: Readonly<Record<LogLevel, number>> = {
  debug: 7,
  info: 6,
  warn: 4,
  error: 3,
  panic: 2,
  fatal: 2,
};

/** Writes log lines. `named` creates a logger for one part of the program. */
export interface Logger extends MemberLogger {
  /** The same log, with another `caller`. */
  named(caller: string): Logger;
}

export interface LogOptions {
  readonly level: LogLevel;
  /** `default`, `stderr`, `stdout`, `systemd/journal` or file paths. */
  readonly outputs: readonly string[];
  /** Undefined: console lines on a terminal, JSON elsewhere. */
  readonly format: 'json' | 'console' | undefined;
  /** How log files are rotated; undefined: they are not. */
  readonly rotation?: RotationSettings | undefined;
}

/** Like JSON.stringify, but writes bigints in hexadecimal and errors as their message. */
function toJson(value: unknown): string {
  return JSON.stringify(value, (_key, item: unknown) => {
    if (typeof item === 'bigint') return item.toString(16);
    return isError(item) ? item.message : item;
  });
}

/** Text from clients and servers must not control the terminal. These escapes are also valid in JSON. */
function escapeControls(text: string): string {
  return text.replace(
    /[^\P{Cc}\n]|\p{Bidi_Control}/gu,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

function jsonLine(level: LogLevel, caller: string, message: string, fields: LogFields): string {
  const head = toJson({ level, ts: new Date().toISOString(), caller, msg: message });
  const tail = toJson(fields);
  return escapeControls(tail === '{}' ? `${head}\n` : `${head.slice(0, -1)},${tail.slice(1)}\n`);
}

function consoleLine(
  level: LogLevel,
  caller: string,
  message: string,
  fields: LogFields,
  colour: boolean,
): string {
  const now = new Date().toISOString();
  // Only a terminal gets colour. Other output is stored, so its lines need the date.
  const time = colour ? now.slice(11, 23) : now;
  const details = Object.entries(fields)
    .filter(([, value]) => value !== undefined)
    .map(
      ([name, value]) => `${name}=${typeof value === 'string' && !/\s/.test(value) ? value : toJson(value)}`,
    )
    .map(escapeControls)
    .join(' ');
  // An indented line cannot pass for a log line of its own.
  const text = escapeControls(message).replaceAll('\n', '\n  ');
  if (!colour) return `${time} ${level.toUpperCase().padEnd(5)} ${caller}  ${text}  ${details}\n`;
  return `\u001b[90m${time}\u001b[0m ${COLOURS[level]}${level.toUpperCase().padEnd(5)}\u001b[0m \u001b[90m${caller}\u001b[0m  ${text}  \u001b[90m${details}\u001b[0m\n`;
}

/** How lines look. */
interface Shape {
  readonly format: 'json' | 'console';
  readonly colour: boolean;
  /** Each line starts with `<PRIORITY>`, which the journal removes; see sd-daemon(3). */
  readonly hasPriority?: boolean;
}

interface Target extends Shape {
  write(line: string): void;
  /** The process is about to exit, so the remaining lines must be waited for. */
  end?(): void;
  close(): void;
}

function formatLine(
  { format, colour, hasPriority }: Shape,
  level: LogLevel,
  caller: string,
  message: string,
  fields: LogFields,
): string {
  const text =
    format === 'json'
      ? jsonLine(level, caller, message, fields)
      : consoleLine(level, caller, message, fields, colour);
  return hasPriority ? text.replace(/[^\n]+/g, `<${PRIORITIES[level]}>$&`) : text;
}

function lossLine(lines: number, shape: Shape): string {
  return formatLine(shape, 'warn', 'embed/logger', 'dropped log lines because the log output was blocked', {
    lines,
  });
}

function isFile(fd: number): boolean {
  try {
    return fstatSync(fd).isFile();
  } catch {
    // The standard streams of a worker thread have no descriptor.
    return false;
  }
}

/**
 * Whether `fd` is the journal's stream. JOURNAL_STREAM is inherited even if the output is redirected, so compare its device and
 * inode.
 */
function isJournal(fd: number): boolean {
  try {
    const { dev, ino } = fstatSync(fd, { bigint: true });
    return process.env['JOURNAL_STREAM'] === `${dev}:${ino}`;
  } catch {
    return false;
  }
}

function lineTarget(fd: number, shape: Shape): Target {
  if (isFile(fd)) return fileTarget(new LineFile(fd), shape);
  const writer = new LineWriter(fd, (lines) => lossLine(lines, shape));
  return {
    ...shape,
    write: (line) => writer.write(line),
    end: () => writer.end(),
    close: () => closeSync(fd),
  };
}

/**
 * Writes to a file. Lines that cannot be written are dropped and counted, because a full or blocked disk must not crash the
 * member.
 */
function fileTarget(file: LineFile | RotatingFile, shape: Shape): Target {
  let lost = 0;
  const write = (line: string): void => {
    const before = lost;
    const failed = (): void => {
      lost += before + 1;
    };
    lost = 0;
    try {
      file.write(Buffer.from(before > 0 ? lossLine(before, shape) + line : line))?.catch(failed);
    } catch {
      failed();
    }
  };
  return { ...shape, write, end: () => file.end(), close: () => file.close() };
}

/** Undefined if the output is a path. */
function standardStream(
  output: string,
  format: LogOptions['format'],
): (Shape & { readonly fd: number }) | undefined {
  if (!['stdout', 'stderr', 'default', 'systemd/journal'].includes(output)) return undefined;
  const { fd, isTTY } = output === 'stdout' ? process.stdout : process.stderr;
  return {
    fd,
    format: format ?? (isTTY ? 'console' : 'json'),
    colour: isTTY === true,
    hasPriority: output === 'systemd/journal' && isJournal(fd),
  };
}

/** A fatal record for each output, which another thread writes if this one cannot. */
export function fatalLines(
  outputs: LogOptions['outputs'],
  format: LogOptions['format'],
  message: string,
): SpinOrder['lines'] {
  return (outputs.length === 0 ? ['default'] : outputs).map((output) => {
    const stream = standardStream(output, format);
    const line = formatLine(
      stream ?? { format: format ?? 'json', colour: false },
      'fatal',
      'embed/etcd',
      message,
      {},
    );
    const text = line.replace(/[\d-]{10}T[\d:.]{12}Z/, '{time}').replace(/[\d:.]{12}/, '{clock}');
    return { output: stream?.fd ?? output, text };
  });
}

function openTarget(output: string, { format, rotation }: LogOptions): Target {
  const stream = standardStream(output, format);
  if (stream !== undefined) return { ...lineTarget(stream.fd, stream), close: () => {} };
  try {
    const shared = { format: format ?? 'json', colour: false } as const;
    if (rotation !== undefined) return fileTarget(new RotatingFile(output, rotation), shared);
    return lineTarget(openSync(output, 'a', 0o600), shared);
  } catch (error) {
    throw new FatalError(`cannot open log output ${output}: ${(error as Error).message}`);
  }
}

/** Writes wait at most this long for a full pipe in each interval, so that a slow or stalled reader does not block the member. */
const FULL_PIPE_WAIT_MS = 100;
const FULL_PIPE_INTERVAL_MS = 10_000;
const FULL_PIPE_POLL_MS = 1;
/** The last lines of the process say why it exits, so they may wait longer. */
const LAST_LINES_WAIT_MS = 1000;

/** Writes lines to a pipe or a terminal. A closed output does not crash the process. */
class LineWriter {
  readonly #fd: number;
  /** Formats the line that reports how many lines were lost. */
  readonly #lossLine: (lines: number) => string;
  /** The unwritten remainder of a partial write. */
  #rest: Buffer = Buffer.alloc(0);
  #lost = 0;
  /** The remaining wait time in the current interval, and when that interval began. */
  #waitLeftMs = 0;
  #countedFromMs = Number.NEGATIVE_INFINITY;

  constructor(fd: number, lossLine: (lines: number) => string) {
    this.#fd = fd;
    this.#lossLine = lossLine;
  }

  write(line: string): void {
    if (this.#flush()) {
      const all = Buffer.from(this.#lost > 0 ? this.#lossLine(this.#lost) + line : line);
      this.#rest = all;
      if (this.#flush() || this.#rest.length < all.length) {
        this.#lost = 0;
        return;
      }
      this.#rest = Buffer.alloc(0);
    }
    this.#lost++;
  }

  /** The process is about to exit, so a slow reader gets extra time for the last lines. */
  end(): void {
    this.#countedFromMs = performance.now();
    this.#waitLeftMs = LAST_LINES_WAIT_MS;
  }

  /** Whether nothing is left to be written. */
  #flush(): boolean {
    while (this.#rest.length > 0) {
      try {
        this.#rest = this.#rest.subarray(writeStandardStream(this.#fd, this.#rest));
      } catch (error) {
        if ((error as NodeJS.ErrnoException).code !== 'EAGAIN') this.#rest = Buffer.alloc(0);
        else if (!this.#wait()) return false;
      }
    }
    return true;
  }

  /** Sleeps briefly, so that the reader can drain the pipe. Returns false if the wait time is used up. */
  #wait(): boolean {
    const startedMs = performance.now();
    if (startedMs - this.#countedFromMs >= FULL_PIPE_INTERVAL_MS) {
      this.#countedFromMs = startedMs;
      this.#waitLeftMs = FULL_PIPE_WAIT_MS;
    }
    if (this.#waitLeftMs <= 0) return false;
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, FULL_PIPE_POLL_MS);
    this.#waitLeftMs -= performance.now() - startedMs;
    return true;
  }
}

/** The logger of a whole process. */
export interface RootLogger extends Logger {
  /** Call this before the last lines are logged. Otherwise they are lost if the log is read too slowly. */
  end(): void;
  /** Logs why the process exits. It does not exit. */
  fatal(message: string, fields?: LogFields): void;
  close(): void;
}

/** Opens the outputs and makes the root logger. @throws FatalError when a file cannot be opened */
export function createLogger(options: LogOptions): RootLogger {
  const least = ORDER.indexOf(options.level);
  const targets = (options.outputs.length === 0 ? ['default'] : options.outputs).map((output) =>
    openTarget(output, options),
  );
  const write = (level: LogLevel, caller: string, message: string, fields: LogFields): void => {
    if (ORDER.indexOf(level) < least) return;
    for (const target of targets) target.write(formatLine(target, level, caller, message, fields));
  };
  const named = (caller: string): Logger => ({
    debug: (message, fields = {}) => write('debug', caller, message, fields),
    info: (message, fields = {}) => write('info', caller, message, fields),
    warn: (message, fields = {}) => write('warn', caller, message, fields),
    error: (message, fields = {}) => write('error', caller, message, fields),
    named,
  });
  return {
    ...named('embed/etcd'),
    fatal: (message, fields = {}) => {
      recordIfBug(message, fields);
      write('fatal', 'embed/etcd', message, fields);
    },
    end: () => {
      for (const target of targets) target.end?.();
    },
    close: () => {
      for (const target of targets) target.close();
    },
  };
}

/** A logger that discards everything. */
export const silentLogger: Logger = {
  debug: () => undefined,
  info: () => undefined,
  warn: () => undefined,
  error: () => undefined,
  named: () => silentLogger,
};
