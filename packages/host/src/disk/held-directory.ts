// On Linux, `/proc/self/fd/N` refers to an open directory even after it is renamed or the working directory changes.
import { closeSync, constants, existsSync, openSync, readlinkSync } from 'node:fs';

const HELD_PATH = /\/proc\/self\/fd\/\d+/g;

export interface HeldDirectory {
  readonly path: string;
  /** The path must not be used afterwards, because its descriptor may then belong to another directory. Call it once. */
  release(): void;
}

/** Undefined if the system has no such path, or the directory cannot be opened. */
export function holdDirectory(directory: string): HeldDirectory | undefined {
  if (process.platform !== 'linux') return undefined;
  try {
    const descriptor = openSync(directory, constants.O_RDONLY | constants.O_DIRECTORY);
    const held = { path: `/proc/self/fd/${descriptor}`, release: () => closeSync(descriptor) };
    if (existsSync(held.path)) return held;
    held.release();
  } catch {
    // The caller uses the directory's name.
  }
  return undefined;
}

/**
 * Replaces a leading held-directory path with that directory's current name, or its last name if it was deleted. Other paths are
 * unchanged.
 */
export function namedPath(path: string): string {
  return path.replace(HELD_PATH, (held, at) => (at === 0 ? nameOf(held) : held));
}

/** Like `namedPath`, for all paths in a message. A name is quoted if the shell would require it. */
export function withNamedPaths(message: string): string {
  return message.replace(HELD_PATH, (held, at) => {
    const name = nameOf(held);
    const escaped = name.replaceAll("'", "'\\''");
    return message[at - 1] === "'" || /^[\w./@+:,=-]*$/.test(name) ? escaped : `'${escaped}'`;
  });
}

function nameOf(held: string): string {
  try {
    return existsSync(`${held}/.`) ? readlinkSync(held).replace(/ \(deleted\)$/, '') : held;
  } catch {
    return held;
  }
}
