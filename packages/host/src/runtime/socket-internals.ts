// The undocumented fields of Node.js's sockets and servers. ../../DESIGN.md says what happens without each.
import type { Server } from 'node:net';
import type { TLSSocket } from 'node:tls';

interface Handle {
  readonly fd?: number;
  /** The bytes of pending writes that the kernel has not accepted. */
  readonly writeQueueSize: number;
  readonly bytesWritten: number;
  /** With TLS, the underlying handle. */
  readonly _parent?: Handle;
}

/**
 * The socket's native handle, for its byte counts. `net.Socket` itself counts a large write only on completion, and does not
 * count writes through a TLS socket that wraps it.
 */
function nativeHandle(socket: object | null): Handle | undefined {
  const own = (socket as { readonly _handle?: Handle | null } | null)?._handle;
  return own?._parent ?? own ?? undefined;
}

/** The bytes that the kernel has accepted. */
export function writeProgress(socket: object | null): number {
  const { bytesWritten = 0, writeQueueSize = 0 } = nativeHandle(socket) ?? {};
  return bytesWritten - writeQueueSize;
}

export function hasQueuedWrites(socket: object): boolean {
  return (nativeHandle(socket)?.writeQueueSize ?? 0) > 0;
}

export function descriptorOf(socket: object | null): number | undefined {
  return nativeHandle(socket)?.fd;
}

/** Makes an HTTP server keep a connection open for responses after the client has closed its half. */
export function allowHalfOpen(server: Server): void {
  Object.assign(server, { httpAllowHalfOpen: true });
}

/** Makes Node.js hand over a socket whose certificate chain OpenSSL rejected. The caller must verify the chain. */
export function deferChainVerdict(socket: TLSSocket): void {
  Object.assign(socket, { _rejectUnauthorized: false });
}
