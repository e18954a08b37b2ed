// Distinguishes a slow peer connection from a stalled one.

import { descriptorOf, writeProgress } from '../runtime/socket-internals.ts';
import { cFunction } from './c-library.ts';

/** Linux's request for the bytes in a socket's send buffer that are not yet acknowledged. */
const SIOCOUTQ = 0x5411;

/**
 * A count that changes whenever the peer takes more of the output. Completed writes are too coarse: the kernel accepts more
 * only when a third of its buffer is free, which can be over a megabyte.
 */
export function deliveredBytes(socket: object | null): number {
  const unacknowledged = new Int32Array(1);
  const descriptor = descriptorOf(socket);
  const isKnown =
    process.platform === 'linux' &&
    descriptor !== undefined &&
    cFunction('int ioctl(int, unsigned long, void *)')(descriptor, SIOCOUTQ, unacknowledged) === 0;
  return writeProgress(socket) - (isKnown ? (unacknowledged[0] as number) : 0);
}
