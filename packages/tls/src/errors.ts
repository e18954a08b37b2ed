// How this package reports problems.
import { FatalError } from '@quorate/base';

/** A TLS file or setting cannot be used. The message names it. */
export class TlsError extends FatalError {}

export interface TlsLogger {
  info(message: string, fields?: Readonly<Record<string, string | number>>): void;
  warn(message: string, fields?: Readonly<Record<string, string | number>>): void;
}

const NOT_TLS =
  'tls: first record does not look like a TLS handshake (one side uses http:// and the other https://)';

/** Node.js's message for a server that closes the connection instead of answering the first handshake message. */
const CLOSED_IN_HANDSHAKE = 'Client network socket disconnected before secure TLS connection was established';

/** Maps OpenSSL's error reasons to Go's wording, which operators search for. */
const REASONS: ReadonlyMap<string, string> = new Map([
  ['wrong version number', NOT_TLS],
  ['packet length too long', NOT_TLS],
  ['http request', NOT_TLS],
  ['peer did not return a certificate', "tls: client didn't provide a certificate"],
  ['no shared cipher', 'tls: no cipher suite supported by both client and server'],
  ['unsupported protocol', 'tls: no protocol version supported by both client and server'],
]);

/** One readable line for an error of a TLS socket. Errors that are not about TLS keep their message. */
export function describeTlsError(error: Error): string {
  if (error.message === CLOSED_IN_HANDSHAKE) {
    return 'connection closed during the handshake (if the server does not serve TLS, use http://)';
  }
  const reason = /:SSL routines:[^:]*:([^:]+)/.exec(error.message)?.[1];
  if (reason === undefined) return error.message;
  const alert = / alert (.+)/.exec(reason)?.[1];
  return REASONS.get(reason) ?? (alert === undefined ? `tls: ${reason}` : `remote error: tls: ${alert}`);
}
