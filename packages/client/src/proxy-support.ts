/** What the gRPC proxy shares with the client. Not part of the public API. */
export { isTransient, ROLLED_BACK } from './connection/request-error.ts';
export { advance, isRolledBack, type WatchPosition } from './connection/watch-position.ts';
export { askForOrderedProgress } from './connection/watch-progress.ts';
