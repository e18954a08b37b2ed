// Settings that `startMember` and the test helpers add to a configuration. No flag or option sets them.
import type { ServerConfig } from './server-config.ts';

export interface EmbeddedConfig extends ServerConfig {
  /** The advertised peer URL has a port that was picked in place of 0, so it differs at each start. */
  readonly isPeerPortPicked?: boolean;
  /** The store's commits are not flushed, so a machine crash can corrupt it. Only for members whose data is thrown away. */
  readonly unsafeNoStoreSync?: boolean;
}
