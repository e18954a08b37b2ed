// Loads the prebuilt native addons, and explains the usual reason why one does not load.
import { FatalError } from '@quorate/base';
import { loadLibrary } from '../runtime/libraries.ts';
import { nodeFlagAdvice } from '../runtime/node-flags.ts';
import { singleFile } from '../runtime/single-file.ts';

/** The newest glibc that one of the prebuilt addons, lmdb, is linked against. */
const REQUIRED_GLIBC = '2.34';

function adviceFor(reason: string): string {
  if (singleFile() !== undefined)
    return 'a copied command needs /proc and the system call memfd_create; provide them, or run it in the unpacked archive';
  if (/\bGLIBC(?:XX)?_[\d.]+' not found/.test(reason))
    return `it needs glibc ${REQUIRED_GLIBC} or later (Debian 12, Ubuntu 22.04, RHEL 9); upgrade the system, or use the release archive, which needs 2.28`;
  return `reinstall Quorate on this platform (${process.platform}-${process.arch}) with optional dependencies`;
}

/** Hides a global `document`, as in a test under jsdom, which would make `lmdb` look for its addon at the URL of the page. */
function withoutDocument(load: () => unknown): unknown {
  const descriptor = Object.getOwnPropertyDescriptor(globalThis, 'document');
  if (descriptor === undefined) return load();
  Reflect.deleteProperty(globalThis, 'document');
  try {
    return load();
  } finally {
    Object.defineProperty(globalThis, 'document', descriptor);
  }
}

/** @throws FatalError */
export function loadAddon(name: 'koffi' | 'lmdb'): unknown {
  try {
    return name === 'lmdb' ? withoutDocument(() => loadLibrary(name)) : loadLibrary(name);
  } catch (cause) {
    const [reason = ''] = String((cause as Error).message).split('\n');
    throw new FatalError(
      `cannot load the native addon ${name}: ${nodeFlagAdvice(reason) ?? adviceFor(reason)}: ${reason}`,
      { cause },
    );
  }
}
