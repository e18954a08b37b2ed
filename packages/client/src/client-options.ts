/** The options of EtcdClient. */
import type { Secret, TlsSource } from './common/secrets.ts';
import type { Dial } from './connection/connection.ts';
import type { ConnectionEvent } from './connection/events.ts';

export interface ClientOptions {
  /** `host:port`, `http://…`, `https://…`, `unix://…`; tried in turn. */
  readonly endpoints: readonly string[];
  /** TLS settings; needed for endpoints without `https://`. Functions are called before each attempt to connect. */
  readonly tls?: TlsSource | undefined;
  readonly username?: string | undefined;
  /** A function is called for each login. */
  readonly password?: Secret<string> | undefined;
  /** A token (JWT) made elsewhere, instead of user name and password. */
  readonly token?: string | undefined;
  /** Time one endpoint gets to accept a connection; 0: no limit. */
  readonly dialTimeoutMs?: number | undefined;
  /**
   * Silence after which a connection with open calls is probed; 0: never. At least 10 s: servers end connections that
   * are probed more often.
   */
  readonly keepaliveTimeMs?: number | undefined;
  /** How long a probed connection has to respond before another is opened. */
  readonly keepaliveTimeoutMs?: number | undefined;
  /** The deadline of calls that set none. Snapshots and streamed ranges have no default deadline. */
  readonly timeoutMs?: number | undefined;
  /** How often a member with open calls is checked, so that the client leaves it if it hangs; 0: never. Default: 1000. */
  readonly healthCheckIntervalMs?: number | undefined;
  /** How often the members' advertised client URLs are added to the endpoints. Default: never. */
  readonly syncIntervalMs?: number | undefined;
  /** Called when the client connects or disconnects, and when the health of its member changes. */
  readonly onConnectionEvent?: ((event: ConnectionEvent) => void) | undefined;
  readonly userAgent?: string | undefined;
  /**
   * Added in parentheses to the message of a `noSpace` error. An embedded member's `client` uses it to name the member option to
   * set.
   */
  readonly noSpaceAdvice?: string | undefined;
  /** How channels are opened; for tests. */
  readonly dial?: Dial | undefined;
}
