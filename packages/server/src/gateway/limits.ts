// Limits of the JSON gateway.

/** A JSON request may be this many times larger than `--max-request-bytes`, because of base64 and field names. */
export const JSON_BYTES_PER_MESSAGE_BYTE = 4;

/** JSON values in a txn, and in any other request. Millions of empty ones would fit, and block the loop for seconds. */
export const MAX_TXN_JSON_VALUES = 500_000;
export const MAX_JSON_VALUES = 10_000;

/** Requests without any field on one stream. They take two bytes to send, and mean nothing. */
export const MAX_EMPTY_REQUESTS_PER_SECOND = 2_000;

/** Unsent response bytes at which a stream applies backpressure. */
export const STREAM_HIGH_WATER_BYTES = 256 * 1024;

/** Responses up to this size are converted to JSON in one step. */
export const JSON_AT_ONCE_BYTES = 64 * 1024;
/** Larger ones are converted in pieces of this size, so that they do not block the event loop. */
export const JSON_PIECE_BYTES = 4 * 1024;

/** Shorter parts of a response may change as soon as `reply` returns (`MessageBytes` of the wire layer). */
export const KEPT_PART_BYTES = 4096;

/** Timeout for the closing handshake of a WebSocket. A shutdown waits for it. */
export const WEBSOCKET_CLOSE_TIMEOUT_MS = 1000;

/** Memory that each read of an unfinished WebSocket message takes beyond its bytes. */
export const WEBSOCKET_READ_BYTES = 512;

/** A pause of this length restarts the count of a stream's pieces, so that a client may send white space as a heartbeat. */
export const HEARTBEAT_GAP_MS = 100;
