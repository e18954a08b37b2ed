// The limits of the wire layer. Peers are untrusted, so the memory, work and time that they can consume are bounded
// here. Callers override individual values through `WireLimits`.

/** Message parts of at least this size are queued by reference instead of being copied. */
export const KEPT_PART_BYTES = 4096;
/** Smaller messages in the queue of a stream share buffers of up to this size. */
export const SHARED_PART_BYTES = 65_536;

/** The limits of one server or client channel. Sizes are in bytes, and times in milliseconds. */
export interface WireLimits {
  /** SETTINGS_MAX_CONCURRENT_STREAMS we announce; streams beyond it are refused (REFUSED_STREAM). */
  readonly maxConcurrentStreams: number;
  /** Largest gRPC message accepted, after decompression; larger ones end with RESOURCE_EXHAUSTED. */
  readonly maxReceiveMessageBytes: number;
  /** Largest gRPC message sent; larger ones end with RESOURCE_EXHAUSTED. */
  readonly maxSendMessageBytes: number;
  /** SETTINGS_INITIAL_WINDOW_SIZE we announce: what one stream may send ahead of its reader. */
  readonly streamWindowBytes: number;
  /** Connection-level receive window. */
  readonly connectionWindowBytes: number;
  /** Memory for the partly received requests of all connections, in any protocol; see `SharedBudget`. */
  readonly maxBufferedBytes: number;
  /** SETTINGS_MAX_HEADER_LIST_SIZE: decoded size (RFC 7541 §4.1) of one header list. */
  readonly maxHeaderListBytes: number;
  /** Client: streams are opened up to this id (RFC 9113 §5.1.1), then the connection takes no more calls. */
  readonly lastStreamId: number;
  /** Encoded size of one header block over HEADERS and all its CONTINUATION frames. */
  readonly maxHeaderBlockBytes: number;
  /** CONTINUATION frames allowed in one header block. */
  readonly maxContinuationFrames: number;
  /** Largest HPACK dynamic table the peer's encoder may use (SETTINGS_HEADER_TABLE_SIZE). */
  readonly headerTableBytes: number;
  /** Time from accept to a complete connection preface or HTTP/1.1 first bytes (TLS handshake included). */
  readonly handshakeTimeoutMs: number;
  /** Time a started header block or frame may stay incomplete without the peer finishing it. */
  readonly frameTimeoutMs: number;
  /** A connection is closed if its peer reads none of the pending output for this long. */
  readonly writeStallTimeoutMs: number;
  /** Unsent output at which we stop reading from the connection. */
  readonly outputHighWaterBytes: number;
  /**
   * The limit on one connection's unsent responses. Above it, new requests are deferred, and a client that reads
   * nothing for `writeStallTimeoutMs` is disconnected.
   */
  readonly maxUntakenAnswerBytes: number;
  /** The budget for the unsent responses of all connections; see `SharedBudget`. */
  readonly maxAllUntakenAnswerBytes: number;
  /** Bytes queued on one stream at which `send` returns false. */
  readonly streamHighWaterBytes: number;
  /** Token bucket of RST_STREAM frames a peer may send: burst and refill per second. */
  readonly resetBurst: number;
  readonly resetsPerSecond: number;
  /** Token bucket of frames that carry nothing (empty DATA, PRIORITY, SETTINGS, strays): burst and refill. */
  readonly controlBurst: number;
  readonly controlsPerSecond: number;
  /** Smallest interval between a client's pings (grpc-keepalive-min-time); see `maxPingStrikes`. */
  readonly keepaliveMinTimeMs: number;
  /** Pings sent too early before GOAWAY ENHANCE_YOUR_CALM "too_many_pings". */
  readonly maxPingStrikes: number;
  /** Silence after which the server pings the client (grpc-keepalive-interval). */
  readonly keepaliveIntervalMs: number;
  /** The timeout for that ping's acknowledgement (grpc-keepalive-timeout). */
  readonly keepaliveTimeoutMs: number;
  /** Connections one server accepts at a time. */
  readonly maxConnections: number;
  /** The limit on the connections of all servers in the process, which reserves descriptors for files. */
  readonly maxConnectionsOfAll: number;
  /** HTTP/1.1: time for a complete request head, and for keeping an idle connection. */
  readonly http1HeadersTimeoutMs: number;
  readonly http1KeepAliveTimeoutMs: number;
  /** HTTP/1.1: size of a request head. */
  readonly http1MaxHeaderBytes: number;
}

const KIB = 1024;
const MIB = 1024 * KIB;

export const DEFAULT_LIMITS: WireLimits = Object.freeze({
  maxConcurrentStreams: 10_000,
  maxReceiveMessageBytes: 2 * MIB,
  maxSendMessageBytes: 0x7fffffff,
  streamWindowBytes: MIB,
  connectionWindowBytes: 16 * MIB,
  maxBufferedBytes: 512 * MIB,
  maxHeaderListBytes: 64 * KIB,
  lastStreamId: 0x7fffffff,
  maxHeaderBlockBytes: 64 * KIB,
  maxContinuationFrames: 16,
  headerTableBytes: 4 * KIB,
  handshakeTimeoutMs: 30_000,
  frameTimeoutMs: 20_000,
  writeStallTimeoutMs: 60_000,
  outputHighWaterBytes: MIB,
  maxUntakenAnswerBytes: 128 * MIB,
  maxAllUntakenAnswerBytes: 512 * MIB,
  streamHighWaterBytes: 256 * KIB,
  resetBurst: 10_000,
  resetsPerSecond: 5_000,
  controlBurst: 2_000,
  controlsPerSecond: 500,
  keepaliveMinTimeMs: 5_000,
  maxPingStrikes: 2,
  keepaliveIntervalMs: 2 * 3600 * 1000,
  keepaliveTimeoutMs: 20_000,
  maxConnections: 65_536,
  maxConnectionsOfAll: Number.POSITIVE_INFINITY,
  http1HeadersTimeoutMs: 300_000,
  http1KeepAliveTimeoutMs: 600_000,
  http1MaxHeaderBytes: 64 * KIB,
});

/** Defaults of the client role: servers answer with whole ranges, so received messages are not bounded by 2 MiB. */
export const DEFAULT_CLIENT_LIMITS: WireLimits = Object.freeze({
  ...DEFAULT_LIMITS,
  maxReceiveMessageBytes: 0x7fffffff,
  // The streams' windows bound the memory. Up to half of the connection window may be awaiting an update, and the other half must
  // fit a fully grown stream window.
  connectionWindowBytes: 64 * MIB,
  maxBufferedBytes: Number.POSITIVE_INFINITY,
  keepaliveIntervalMs: Number.POSITIVE_INFINITY,
  // grpc-go servers ping once a round trip to measure the bandwidth: thousands a second on loopback.
  controlBurst: 100_000,
  controlsPerSecond: 100_000,
});

/** Largest head of an HTTP/1.1 response. */
export const MAX_RESPONSE_HEAD_BYTES = 64 * KIB;
/** Read buffer of each pooled HTTP/1.1 client connection: one TLS record. */
export const HTTP1_READ_BUFFER_BYTES = 16 * KIB;
/** A request body is written in pieces of this size, each of which counts as progress. */
export const HTTP1_WRITE_BYTES = 64 * 1024;
/** The acknowledgement of grpc-go's bandwidth-probe ping is delayed at most this long, so that it can be sent with other output. */
export const PROBE_ACK_DELAY_MS = 10;
/**
 * That acknowledgement is delayed only if less than this was sent since the previous ping. Bulk transfers need a true round-trip
 * time.
 */
export const PROBE_ACK_MAX_BYTES = 16 * KIB;
/** Size of the pooled output buffers; larger output gets its own buffer. */
export const OUTPUT_BUFFER_BYTES = 64 * KIB;
/** Pooled output buffers kept for reuse over all connections of the process. */
export const OUTPUT_POOL_BUFFERS = 64;
/** SETTINGS_MAX_FRAME_SIZE we announce (the protocol's smallest, RFC 9113 §6.5.2). */
export const RECEIVE_FRAME_BYTES = 16_384;
/** Largest HPACK table our encoder uses whatever the peer allows. */
export const ENCODER_TABLE_BYTES = 4 * KIB;
/** Decoded header blocks remembered per connection. */
export const HEADER_CACHE_ENTRIES = 8;
/** Longest header block that is remembered. */
export const HEADER_CACHE_BLOCK_BYTES = 256;
/** Request heads up to this size are not charged to a connection's memory, because most are shared between requests. */
export const USUAL_HEAD_BYTES = 4 * KIB;
/**
 * Longer heads are charged at this multiple of their size. They live on the JavaScript heap, which may be smaller than the
 * budget.
 */
export const HEAD_WEIGHT = 4;
/** Memory that a header field takes beyond its size in RFC 7541 §4.1. */
export const HEADER_FIELD_BYTES = 64;
/** Messages smaller than this are never compressed. */
export const GZIP_MIN_BYTES = 1_024;
/** Larger responses are not compressed. Compressing this many bytes blocks the event loop for about 5 ms. */
export const GZIP_MAX_BYTES = 256 * KIB;
/** HTTP/1.1: how many bytes of pipelined requests are buffered before reading pauses. */
export const HTTP1_PIPELINE_BYTES = 64 * KIB;
/** HTTP/1.1: how many unread body bytes are buffered before reading pauses. */
export const HTTP1_BODY_HELD_BYTES = 64 * KIB;
/** How often node:http looks for requests whose head takes too long. */
export const HTTP1_CHECK_INTERVAL_MS = 5_000;
/** TCP keepalive: the idle time before the first probe, as in etcd. */
export const TCP_KEEPALIVE_DELAY_MS = 30_000;
/** TCP keepalive: the number of unacknowledged probes after which the connection is dropped. */
export const TCP_KEEPALIVE_PROBES = 9;
/** How often connections are swept for timeouts. */
export const SWEEP_INTERVAL_MS = 1_000;
/** Resolution and size of the deadline wheel. */
export const DEADLINE_TICK_MS = 5;
export const DEADLINE_BUCKETS = 2_048;
/** Pings without open streams are expected no more often than this (as grpc-go). */
export const IDLE_PING_INTERVAL_MS = 2 * 3600 * 1000;
/**
 * Without keepalive enforcement, a connection is closed only after this many consecutive pings that are less than this far apart.
 */
export const PING_FLOOD_COUNT = 1_000;
export const PING_FLOOD_GAP_MS = 10;
/** A client's stream window grows to the amount that its reader consumes in this many round trips. */
export const WINDOW_ROUND_TRIPS = 4;
/** That window grows to at most this multiple of `streamWindowBytes`. */
export const MAX_WINDOW_GROWTH = 16;
/** The reader's rate is measured whenever it has taken this much. */
export const WINDOW_SAMPLE_BYTES = 128 * KIB;
/** A channel asks to be replaced after this share of its stream IDs. The rest last for years of health checks. */
export const NEARLY_EXHAUSTED_SHARE = 0.75;
/** Calls a client channel holds back while the server's stream limit is reached. */
export const CLIENT_WAITING_CALLS = 100_000;
/** The longest wait for the ping acknowledgement between the two GOAWAY frames of a graceful shutdown. */
export const DRAIN_PING_TIMEOUT_MS = 1_000;
/** How long a shutdown waits for a call from a client that reads only during calls. */
export const IDLE_CLIENT_GRACE_MS = 100;
/** How long a peer has to close the connection after our last output was sent, before the socket is destroyed. */
export const LINGER_TIMEOUT_MS = 1_000;

/** Checks the relations between limits; a wrong set is a programming error of the embedder. */
export function resolveLimits(base: WireLimits, overrides: Partial<WireLimits> | undefined): WireLimits {
  const limits = { ...base, ...overrides };
  for (const [name, value] of Object.entries(limits)) {
    if (typeof value !== 'number' || Number.isNaN(value) || value < 0) {
      throw new RangeError(`wire limit ${name} must be a non-negative number, got ${String(value)}`);
    }
  }
  if (limits.streamWindowBytes > 0x7fffffff || limits.connectionWindowBytes > 0x7fffffff) {
    throw new RangeError('wire limits: flow-control windows are at most 2^31-1 bytes (RFC 9113 §6.9.1)');
  }
  if (limits.streamWindowBytes < 1 || limits.connectionWindowBytes < 65_535) {
    throw new RangeError(
      'wire limits: streamWindowBytes must be at least 1, and connectionWindowBytes at least 65535',
    );
  }
  if (limits.headerTableBytes > limits.maxHeaderListBytes) {
    throw new RangeError('wire limits: headerTableBytes must not exceed maxHeaderListBytes');
  }
  return limits;
}

/** A request may arrive in this many chunks or frames, and in one more for every `BYTES_PER_EXTRA_PIECE`. */
const FREE_PIECES = 16_384;
const BYTES_PER_EXTRA_PIECE = 256;

/** Whether a request comes in pieces so small that handling them costs far more than its bytes do. */
export function isFragmented(pieces: number, bytes: number): boolean {
  return pieces > FREE_PIECES + bytes / BYTES_PER_EXTRA_PIECE;
}

/** A connection that was accepted beyond the connection limit, to serve health probes, is closed after this time. */
export const PROBE_CONNECTION_MS = 10_000;
/** A connection with open streams gets a ping after this long without output. Load balancers usually close it after 50 or 60 s. */
export const QUIET_PING_MS = 20_000;

/**
 * When a drained client reconnects, its handshake is delayed by `RECONNECT_DELAY_MS`. It then has `RECONNECT_WINDOW_MS` to send
 * its queued calls before it is drained again.
 */
export const RECONNECT_DELAY_MS = 2000;
export const RECONNECT_WINDOW_MS = 100;

/**
 * A direct DNS lookup starts once a lookup has waited `LOOKUP_TURN_MS` in the queue for the system resolver, or `SLOW_LOOKUP_MS`
 * for that resolver's response.
 */
export const LOOKUP_TURN_MS = 50;
export const SLOW_LOOKUP_MS = 250;
/** The pause between direct lookups that find nothing. */
export const LOOKUP_RETRY_MS = 1000;
/** How long a connection that remembers its host's addresses waits for a new lookup. */
export const LOOKUP_FALLBACK_MS = 300;
/** A lookup fails after this long in the queue. */
export const LOOKUP_QUEUE_TIMEOUT_MS = 20_000;

/** The upload of a request body up to this size does not extend a timeout. */
export const HTTP1_SMALL_BODY_BYTES = 16 * KIB;

/** How long the client of a unary call has to end its request after the response, before the stream is reset. */
export const HALF_CLOSE_GRACE_MS = 50;

/**
 * The server stops speeding up its accepts while this many TLS handshakes are queued. Accepting more clients then would only
 * start their handshake timeouts earlier.
 */
export const MAX_EARLY_HANDSHAKES = 64;

/** The connect timeout for each address of a host but the last. Node.js's default is shorter than an intercontinental round trip. */
export const ADDRESS_ATTEMPT_MS = 1000;
