// Compression blocks the event loop, so at most GZIP_MAX_BYTES (about 5 ms) are compressed per turn. Other messages are
// sent uncompressed, which gRPC always allows.

import { gzipSync } from 'node:zlib';
import { concatBytes } from '@quorate/base';
import { GZIP_MAX_BYTES, GZIP_MIN_BYTES } from '../limits.ts';
import type { MessageBytes } from '../types.ts';

/** The bytes that may still be compressed in this turn. */
let leftBytes = GZIP_MAX_BYTES;

/** Returns the gzipped message, or undefined if it should be sent uncompressed. */
export function compressResponse(message: MessageBytes, size: number): Uint8Array | undefined {
  if (size < GZIP_MIN_BYTES || size > leftBytes) return undefined;
  if (leftBytes === GZIP_MAX_BYTES) {
    setImmediate(() => {
      leftBytes = GZIP_MAX_BYTES;
    });
  }
  leftBytes -= size;
  return gzipSync(message instanceof Uint8Array ? message : concatBytes(message));
}
