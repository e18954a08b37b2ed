// Bounds of the JSON gateway.

/** Room that base64 and field names take beyond the message itself: JSON may be so many times its size. */
export const JSON_BYTES_PER_MESSAGE_BYTE = 4;

/** JSON values in a txn, and in any other request. Millions of empty ones would fit, and block the loop for seconds. */
export const MAX_TXN_JSON_VALUES = 500_000;
export const MAX_JSON_VALUES = 10_000;

/** Requests without any field on one stream. They take two bytes to send, and mean nothing. */
export const MAX_EMPTY_REQUESTS_PER_SECOND = 2_000;

/** Bytes of answers waiting for a slow HTTP client before a stream is told to wait. */
export const STREAM_HIGH_WATER_BYTES = 256 * 1024;

/** Answers up to this size are made into JSON in one go, */
export const JSON_AT_ONCE_BYTES = 64 * 1024;
/** longer ones from so many bytes at a time: each piece must stay well below what a turn of the loop may take. */
export const JSON_PIECE_BYTES = 4 * 1024;

/** Shorter parts of an answer may change as soon as `reply` returns (`MessageBytes` of the wire layer). */
export const KEPT_PART_BYTES = 4096;

/** How long a client may take to answer the close of its websocket: a member that stops waits for it. */
export const WEBSOCKET_CLOSE_TIMEOUT_MS = 1000;

/** Memory that each read of an unfinished WebSocket message takes beyond its bytes. */
export const WEBSOCKET_READ_BYTES = 512;

/** A pause of this length restarts the count of a stream's pieces, so that a client may send white space as a heartbeat. */
export const HEARTBEAT_GAP_MS = 100;
