// Makes a relative path independent of an application's later `process.chdir`.
import { existsSync } from 'node:fs';
import { isAbsolute, resolve } from 'node:path';
import { threadOwner } from '../threads/thread-parking.ts';
import { namedPath } from './held-directory.ts';
import { realPath } from './real-path.ts';

/** Node.js truncates or refuses a longer path. */
const MAX_SOCKET_PATH_BYTES = process.platform === 'linux' ? 107 : 103;

/**
 * The working directory, or undefined if paths must stay relative. A command keeps relative paths, so that they still work if the
 * directory is renamed. Paths also stay relative if the directory has no usable path, because it was deleted or a parent is
 * inaccessible to this user.
 */
export function pinningDirectory(): string | undefined {
  if (threadOwner() === 'command') return undefined;
  try {
    // Use the real path, because `process.cwd()` may be mocked, or cached from before a rename. Windows is the exception, because
    // some of its volumes have no real path.
    const directory = process.platform === 'win32' ? process.cwd() : realPath('.');
    return existsSync(directory) ? directory : undefined;
  } catch {
    return undefined;
  }
}

/** Resolves `path` against `directory`, which may be the path of a `HeldDirectory`. An empty path means "none", and stays empty. */
export function pinPath(directory: string | undefined, path: string): string {
  if (directory === undefined || path === '' || isAbsolute(path)) return path;
  // For a path with `..`, use the held directory's name, because Node.js would resolve `..` textually within `/proc/self/fd/N`.
  const base = path.split('/').includes('..') ? namedPath(directory) : directory;
  // Do not normalize `name/..`, because `name` may be a symbolic link, and then only the kernel knows where `..` leads.
  return process.platform !== 'win32' && /[^.]\/\.\./.test(path) ? `${base}/${path}` : resolve(base, path);
}

/** An abstract name stays as it is, and so does a path that would become too long. */
export function pinSocketPath(directory: string | undefined, path: string): string {
  const pinned = pinPath(directory, path);
  return path.startsWith('\0') || Buffer.byteLength(pinned) > MAX_SOCKET_PATH_BYTES ? path : pinned;
}
