// Limits of the JSON gateway.
import { tunable } from '@quorate/base';

/** A JSON request may be this many times larger than `--max-request-bytes`, because of base64 and field names. */
export const JSON_BYTES_PER_MESSAGE_BYTE = 4;

/**
 * Maximum JSON values in a txn, and in other requests. Millions of empty values would fit the size limit, and would block the
 * event loop for seconds.
 */
export const MAX_TXN_JSON_VALUES = 500_000;
export const MAX_JSON_VALUES = 10_000;

/** Rate limit for empty requests on one stream. They cost the client only two bytes each and have no effect. */
export const MAX_EMPTY_REQUESTS_PER_SECOND = 2_000;

/** Unsent response bytes at which a stream applies backpressure. */
export let STREAM_HIGH_WATER_BYTES = 256 * 1024;

/** Responses up to this size are converted to JSON in one step. */
export let JSON_AT_ONCE_BYTES = 64 * 1024;
/** Larger ones are converted in pieces of this size, so that they do not block the event loop. */
export let JSON_PIECE_BYTES = 32 * 1024;

/**
 * How many recent JSON lines of watch events are cached for other watchers. Several are needed, because watchers differ in their
 * filters and in `prev_kv`.
 */
export let RECENT_WATCH_LINES = 6;

/** A cached line that is longer is encoded once for all of its watchers. */
export let ENCODED_LINE_CHARS = 4096;

/** Response parts below this size must be copied, because they may change once `reply` returns (see `MessageBytes` in wire). */
export const KEPT_PART_BYTES = 4096;

/** Timeout for the closing handshake of a WebSocket. A shutdown waits for it. */
export const WEBSOCKET_CLOSE_TIMEOUT_MS = 1000;

/** Memory overhead of each socket read that is buffered for an incomplete WebSocket message. */
export const WEBSOCKET_READ_BYTES = 512;

/** A pause of this length resets a stream's fragment count, so that a client may send white space as a heartbeat. */
export const HEARTBEAT_GAP_MS = 100;

tunable({ STREAM_HIGH_WATER_BYTES }, (value) => (STREAM_HIGH_WATER_BYTES = value));
tunable({ JSON_AT_ONCE_BYTES }, (value) => (JSON_AT_ONCE_BYTES = value));
tunable({ JSON_PIECE_BYTES }, (value) => (JSON_PIECE_BYTES = value));
tunable({ ENCODED_LINE_CHARS }, (value) => (ENCODED_LINE_CHARS = value));
tunable({ RECENT_WATCH_LINES }, (value) => (RECENT_WATCH_LINES = value));
