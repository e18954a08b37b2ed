// Certificate, key and CA bundle of a group of listeners, read again when the files change: certificates that are
// renewed while the member runs hold for the next connection.
import { readFileSync, statSync } from 'node:fs';
import { createSecureContext } from 'node:tls';
import { FatalError } from '@quorate/base';
import type { Logger } from '../log/logger.ts';

/** What TLS is set up with. */
export interface TlsMaterial {
  readonly cert: Buffer | string;
  readonly key: Buffer | string;
  readonly ca: Buffer | undefined;
}

/** Paths; an empty one of the CA bundle means none. */
export interface TlsPaths {
  readonly cert: string;
  readonly key: string;
  readonly ca: string;
}

/** Reads a file of the settings. @throws FatalError saying what cannot be read */
export function readTlsFile(what: string, path: string): Buffer {
  try {
    return readFileSync(path);
  } catch (error) {
    throw new FatalError(`cannot read ${what} ${path}: ${(error as Error).message}`);
  }
}

function readMaterial({ cert, key, ca }: TlsPaths): TlsMaterial {
  return {
    cert: readTlsFile('the certificate', cert),
    key: readTlsFile('the key', key),
    ca: ca === '' ? undefined : readTlsFile('the CA bundle', ca),
  };
}

/** Changes whenever one of the files is written or replaced, or cannot be looked at any more. */
function signature(paths: TlsPaths): string {
  return [paths.cert, paths.key, paths.ca].map((path) => (path === '' ? '' : fileState(path))).join('/');
}

function fileState(path: string): string {
  try {
    const { ino, size, mtimeNs } = statSync(path, { bigint: true });
    return `${ino} ${size} ${mtimeNs}`;
  } catch (error) {
    return String((error as NodeJS.ErrnoException).code);
  }
}

export class TlsFileSet {
  readonly #paths: TlsPaths;
  readonly #logger: Logger;
  #material: TlsMaterial;
  #signature: string;
  /** Of files that could not be used, which has been told. */
  #refused = '';

  /** @throws FatalError when a file cannot be read */
  constructor(paths: TlsPaths, logger: Logger) {
    this.#paths = paths;
    this.#logger = logger;
    this.#signature = signature(paths);
    this.#material = readMaterial(paths);
  }

  /**
   * What holds now. Files that cannot be used (half written, key of another certificate) leave it as it was, and are read again the
   * next time: what was wrong need not show in them, such as rights that were missing.
   */
  get material(): TlsMaterial {
    const now = signature(this.#paths);
    if (now === this.#signature) return this.#material;
    try {
      const fresh = readMaterial(this.#paths);
      createSecureContext({ cert: fresh.cert, key: fresh.key, ca: fresh.ca });
      this.#material = fresh;
      this.#signature = now;
      this.#refused = '';
      this.#logger.info('reloaded TLS certificates', { 'cert-file': this.#paths.cert });
    } catch (error) {
      if (now === this.#refused) return this.#material;
      this.#refused = now;
      this.#logger.warn('failed to reload TLS certificates; those from before stay in use', {
        'cert-file': this.#paths.cert,
        error: (error as Error).message,
      });
    }
    return this.#material;
  }
}
