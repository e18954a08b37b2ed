// `@quorate/client/internal`: what the other workspaces use beyond the public API. `quorate` does not export it.
export { type ChannelSettings, logIn, openChannel } from './connection/channel.ts';
export { Connection } from './connection/connection.ts';
export { rowOf } from './connection/error-table.ts';
export { type Evict, HealthMonitor } from './connection/health-monitor.ts';
export { ROLLED_BACK } from './connection/request-error.ts';
export { WatchCreations } from './connection/watch-creations.ts';
export { advance, isRolledBack, type WatchPosition } from './connection/watch-position.ts';
export { askForOrderedProgress } from './connection/watch-progress.ts';
export { bytesCodec } from './keyspace/codec.ts';
export { Claim } from './recipes/claim.ts';
