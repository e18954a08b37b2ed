// Compressing holds the event loop: GZIP_MAX_BYTES take 5 ms, and no more than that is compressed in a turn. All else goes as it
// is, as gRPC allows for any message.

import { gzipSync } from 'node:zlib';
import { concatBytes } from '@quorate/base';
import { GZIP_MAX_BYTES, GZIP_MIN_BYTES } from '../limits.ts';
import type { MessageBytes } from '../types.ts';

/** What may still be compressed in this turn. */
let leftBytes = GZIP_MAX_BYTES;

/** A message for clients that take gzip, or undefined if it is to go as it is. */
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
