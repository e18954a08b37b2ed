import type { ServerConfig } from '@quorate/server/internal';

/** The store is flushed only if the test has asked for a flushed WAL, or for a data directory of its own, which outlives it. */
export function withoutStoreSync(config: ServerConfig, temporaryDirectory: string): ServerConfig {
  const unsafeNoStoreSync = config.unsafeNoFsync && config.dataDir === temporaryDirectory;
  return { ...config, unsafeNoStoreSync };
}
