// Loads the prebuilt native addons, and explains the usual reason why one does not load.
import { createRequire } from 'node:module';
import { FatalError } from './assert.ts';

/** The newest glibc that one of the prebuilt addons, lmdb, is linked against. */
const REQUIRED_GLIBC = '2.34';

/** @throws FatalError */
export function loadAddon(name: string): unknown {
  try {
    // Tools that copy an application's dependencies, such as Next.js's standalone output, follow only literal names.
    if (name === 'lmdb') return createRequire(import.meta.url)('lmdb');
    if (name === 'koffi') return createRequire(import.meta.url)('koffi');
    return createRequire(import.meta.url)(name);
  } catch (cause) {
    const reason = String((cause as Error).message).split('\n')[0];
    const advice = /\bGLIBC(?:XX)?_[\d.]+' not found/.test(String(reason))
      ? `it needs glibc ${REQUIRED_GLIBC} or later (Debian 12, Ubuntu 22.04, RHEL 9); upgrade the system or run Quorate in a container`
      : `reinstall Quorate on this platform (${process.platform}-${process.arch}) with optional dependencies`;
    throw new FatalError(`cannot load the native addon ${name}: ${advice}: ${reason}`, { cause });
  }
}
