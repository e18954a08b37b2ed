/** Bounds of the codecs. */

/** Messages may nest this deep when decoded, as in Go's and the C++ implementation's default. */
export const MAX_DECODE_DEPTH = 100;

/**
 * The nesting limit for requests in the log, which is higher than that for clients. Other etcd implementations accept txns of 129
 * levels, at two messages per level, and more with a higher --max-txn-ops. Recursion to this depth uses a quarter of the stack.
 */
export const MAX_LOG_DEPTH = 1000;

/** For error messages. Only txns can nest without bound, and each level of them takes two messages. */
export function describeDepthLimit(maxDepth = MAX_DECODE_DEPTH): string {
  return `the limit is ${maxDepth} nested messages, or ${Math.floor(maxDepth / 2)} levels of txns`;
}

/** A message inside a list takes two levels of JSON. */
export const MAX_JSON_DEPTH = 2 * MAX_DECODE_DEPTH;

/** Most bytes a base-128 varint may take. */
export const MAX_VARINT_BYTES = 10;

/** Strings up to this many bytes are decoded or encoded by a loop before falling back to the native codec. */
export const SHORT_STRING_BYTES = 24;

/** Byte strings up to this long are copied by a loop; above, TypedArray.set is faster. */
export const SHORT_COPY_BYTES = 16;

/** First size of a Writer's buffer. */
export const WRITER_INITIAL_BYTES = 1024;

/** First number of length slots kept between the sizing and the writing pass; grows as needed. */
export const LENGTH_SLOTS_INITIAL = 1024;
