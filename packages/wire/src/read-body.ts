// Reads the whole body of a request, within its own limit and the server's memory for partly received requests.

import { ByteCollector } from '@quorate/base';
import { isFragmented } from './limits.ts';
import type { HttpRequest } from './types.ts';

/** The error text for a request that was evicted from the server's memory. */
export const REQUEST_BUFFER_FULL = 'request buffer limit exceeded; retry later';

/** Ends a request without a response and without reading the rest of it. */
export function dropRequest(request: HttpRequest): void {
  if (request.reset !== undefined) request.reset();
  else request.destroy?.();
}

/**
 * Collects a body of at most `maxBytes`. A body that is refused is read and dropped, so that a response can be sent. A client
 * that sends it in tiny pieces is disconnected.
 * @param done called once, unless the client has gone: with the body, or without if it is too large or was evicted. If the
 *   body has already arrived, the call is synchronous.
 * @param admits called as the body grows; if it returns false, the body is treated as too large
 */
export function readBody(
  request: HttpRequest,
  maxBytes: number,
  done: (body: Buffer | undefined, wasEvicted: boolean) => void,
  admits?: (totalBytes: number) => boolean,
): void {
  const whole = request.takeBody?.();
  if (whole !== undefined) {
    done(whole.length <= maxBytes && admits?.(whole.length) !== false ? whole : undefined, false);
    return;
  }
  const body = new ByteCollector();
  let isRefused = false;
  let wasEvicted = false;
  const share = request.memory?.share(() => {
    isRefused = wasEvicted = true;
    body.clear();
  });
  const release = (): void => {
    isRefused = true;
    body.clear();
    share?.resize(0);
  };
  let pieces = 0;
  let totalBytes = 0;
  request.on('data', (chunk) => {
    totalBytes += chunk.length;
    if (isFragmented(++pieces, totalBytes)) {
      release();
      dropRequest(request);
    }
    if (isRefused) return;
    isRefused = totalBytes > maxBytes || admits?.(totalBytes) === false;
    if (isRefused) return release();
    body.append(chunk);
    share?.resize(body.capacity);
  });
  request.on('end', () => {
    const bytes = isRefused ? undefined : body.bytes;
    release();
    done(bytes, wasEvicted);
  });
  request.on('close', release);
  // A client that disconnects in the middle gets no response; its request never began.
  request.on('error', release);
}
