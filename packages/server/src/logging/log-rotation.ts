// A log file that is rotated when it grows too large. The old file is renamed to `name-2006-01-02T15-04-05.000.ext`, and is
// compressed and removed according to the settings. The names and rules match etcd's log rotation.
import {
  createReadStream,
  createWriteStream,
  fchmod,
  fstat,
  fstatSync,
  mkdirSync,
  open,
  openSync,
} from 'node:fs';
import { readdir, stat } from 'node:fs/promises';
import { basename, dirname, extname, join } from 'node:path';
import { pipeline } from 'node:stream/promises';
import { promisify } from 'node:util';
import { createGzip } from 'node:zlib';
import { namedPath, pinningDirectory, pinPath, rename, rm } from '@quorate/host';
import { LineFile, type LineOptions } from './line-file.ts';

/** `--log-rotation-config-json`. */
export interface RotationSettings {
  /** Largest size of a file, in mebibytes; 0 means 100. */
  readonly maxSizeMib: number;
  /** Days for which old files are kept; 0: for ever. */
  readonly maxAgeDays: number;
  /** Old files kept at most; 0: all. */
  readonly maxBackups: number;
  /** Names carry local time rather than UTC. */
  readonly localTime: boolean;
  readonly compress: boolean;
}

const DEFAULT_SIZE_MIB = 100;
const MIB = 1024 * 1024;
const DAY_MS = 86_400_000;
const COMPRESSED = '.gz';

/** The time in a file's name. */
function stamp(time: Date, localTime: boolean): string {
  const shifted = localTime ? new Date(time.getTime() - time.getTimezoneOffset() * 60_000) : time;
  return shifted.toISOString().slice(0, -1).replaceAll(':', '-');
}

/** The time in a file name, in Unix milliseconds, or undefined if it has none. */
function timeOf(text: string, localTime: boolean): number | undefined {
  const match = /^(\d{4}-\d{2}-\d{2})T(\d{2})-(\d{2})-(\d{2}\.\d{3})$/.exec(text);
  if (match === null) return undefined;
  const ms = Date.parse(`${match[1]}T${match[2]}:${match[3]}:${match[4]}${localTime ? '' : 'Z'}`);
  return Number.isNaN(ms) ? undefined : ms;
}

interface Backup {
  readonly path: string;
  readonly timeMs: number;
  readonly isCompressed: boolean;
}

export class RotatingFile {
  #path: string;
  readonly #settings: RotationSettings;
  readonly #wallMs: () => number;
  readonly #file: LineFile;
  /** The cleanup of old files that is in progress, and whether another is due after it. */
  #tidying: Promise<void> | undefined;
  #tidyAgain = false;

  /** Opens or creates the file. @throws the system's error */
  constructor(path: string, settings: RotationSettings, wallMs: () => number = Date.now) {
    this.#path = pinPath(pinningDirectory(), path);
    this.#settings = settings;
    this.#wallMs = wallMs;
    mkdirSync(dirname(namedPath(path)), { recursive: true, mode: 0o755 });
    const descriptor = openSync(path, 'a', 0o600);
    this.#file = new LineFile(descriptor, {
      maxBytes: (settings.maxSizeMib || DEFAULT_SIZE_MIB) * MIB,
      sizeBytes: fstatSync(descriptor).size,
      // If rotation fails, lines keep going to the old file until a new one can be opened.
      rotate: (full) => this.#rotate(full).catch(() => undefined),
    });
  }

  get isBacklogged(): boolean {
    return this.#file.isBacklogged;
  }

  /** Appends a line, to a new file if it does not fit any more. See `LineFile.write`. */
  write(line: Buffer, options?: LineOptions): Promise<void> | undefined {
    return this.#file.write(line, options);
  }

  end(): void {
    this.#file.end();
  }

  close(): void {
    // Switch to the directory's real name, because a rotation may outlast the member that holds the directory's descriptor open.
    this.#path = namedPath(this.#path);
    this.#file.close();
  }

  /** Resolves when all lines are written, and old files have been compressed and removed. */
  async settled(): Promise<void> {
    await this.#file.settled();
    while (this.#tidying !== undefined) await this.#tidying;
  }

  async #rotate(full: number): Promise<number> {
    const mode = (await promisify(fstat)(full)).mode & 0o777;
    await this.#putAside();
    const fresh = await promisify(open)(this.#path, 'a', 0o600);
    await new Promise((done) => fchmod(fresh, mode, done));
    this.#tidyLater();
    return fresh;
  }

  async #putAside(): Promise<void> {
    try {
      await rename(this.#path, await this.#backupPath());
    } catch (error) {
      // The file may already have been moved or deleted.
      if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
    }
  }

  /** An unused name for the old file. If a name is taken, its timestamp is advanced by a millisecond. */
  async #backupPath(): Promise<string> {
    const extension = extname(this.#path);
    const stem = basename(this.#path, extension);
    for (let timeMs = this.#wallMs(); ; timeMs++) {
      const name = `${stem}-${stamp(new Date(timeMs), this.#settings.localTime)}${extension}`;
      const path = join(dirname(this.#path), name);
      if (!(await exists(path)) && !(await exists(path + COMPRESSED))) return path;
    }
  }

  #tidyLater(): void {
    if (this.#tidying !== undefined) {
      this.#tidyAgain = true;
      return;
    }
    // Failures are ignored: they could only be reported to this log, and a leftover file is no reason to exit.
    this.#tidying = this.#tidy()
      .catch(() => {})
      .finally(() => {
        this.#tidying = undefined;
        if (!this.#tidyAgain) return;
        this.#tidyAgain = false;
        this.#tidyLater();
      });
  }

  async #tidy(): Promise<void> {
    const { maxBackups, maxAgeDays, compress } = this.#settings;
    const backups = await this.#backups();
    const oldestMs = maxAgeDays > 0 ? this.#wallMs() - maxAgeDays * DAY_MS : Number.NEGATIVE_INFINITY;
    for (const [at, { path, timeMs, isCompressed }] of backups.entries()) {
      if ((maxBackups > 0 && at >= maxBackups) || timeMs < oldestMs) await rm(path, { force: true });
      else if (compress && !isCompressed) await compressFile(path);
    }
  }

  /** Old files, the newest first. */
  async #backups(): Promise<Backup[]> {
    const extension = extname(this.#path);
    const prefix = `${basename(this.#path, extension)}-`;
    const backups: Backup[] = [];
    const directory = dirname(namedPath(this.#path));
    for (const name of await readdir(directory)) {
      const isCompressed = name.endsWith(extension + COMPRESSED);
      const suffix = isCompressed ? extension + COMPRESSED : extension;
      if (!name.startsWith(prefix) || !name.endsWith(suffix)) continue;
      const timeMs = timeOf(name.slice(prefix.length, name.length - suffix.length), this.#settings.localTime);
      if (timeMs !== undefined) backups.push({ path: join(directory, name), timeMs, isCompressed });
    }
    return backups.sort((a, b) => b.timeMs - a.timeMs);
  }
}

function exists(path: string): Promise<boolean> {
  return stat(path).then(
    () => true,
    (error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? false : Promise.reject(error)),
  );
}

async function compressFile(path: string): Promise<void> {
  const target = path + COMPRESSED;
  try {
    const { mode } = await stat(path);
    await pipeline(createReadStream(path), createGzip(), createWriteStream(target, { mode }));
  } catch (error) {
    await rm(target, { force: true });
    throw error;
  }
  await rm(path, { force: true });
}
