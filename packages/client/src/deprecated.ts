// Internals that earlier releases exported. They keep working, gain no names, and only index.ts imports this file.
import { isTransient, ROLLED_BACK } from './connection/request-error.ts';
import { advance, isRolledBack } from './connection/watch-position.ts';
import { askForOrderedProgress } from './connection/watch-progress.ts';

/** @deprecated Internal to Quorate. */
export const proxySupport = {
  isTransient,
  ROLLED_BACK,
  advance,
  isRolledBack,
  askForOrderedProgress,
} as const;
export declare namespace proxySupport {
  type WatchPosition = import('./connection/watch-position.ts').WatchPosition;
}
