// Reading the body of a request whole, with a bound.
import { ByteCollector } from '@quorate/base';
import type { HttpRequest } from './types.ts';

/**
 * Collects a body of at most `maxBytes`; what is beyond is read and dropped, so that an answer can be sent.
 * @param done called once: with the body, or with undefined when it is too large; never when the client has gone
 * @param admits asked as the body grows; false makes it too large
 */
export function readBody(
  request: HttpRequest,
  maxBytes: number,
  done: (body: Buffer | undefined) => void,
  admits?: (totalBytes: number) => boolean,
): void {
  const body = new ByteCollector();
  let isTooLarge = false;
  request.on('data', (chunk) => {
    if (isTooLarge) return;
    const totalBytes = body.length + chunk.length;
    isTooLarge = totalBytes > maxBytes || admits?.(totalBytes) === false;
    if (isTooLarge) body.clear();
    else body.append(chunk);
  });
  request.on('end', () => done(isTooLarge ? undefined : body.bytes));
  // A client that goes away in the middle is not answered; its request never began.
  request.on('error', () => undefined);
}
