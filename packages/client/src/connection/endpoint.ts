/**
 * Endpoints as users write them: `host:port`, `http://host:port`, `https://host:port`, `unix:///path`,
 * `unixs://…`.
 */
import { socketHost, withoutUserInfo } from '@quorate/base';
import type { Target } from '@quorate/wire';

/** Where an endpoint is, and whether its scheme asks for TLS. */
export interface Endpoint {
  /** The endpoint as it was given. */
  readonly text: string;
  readonly target: Target;
  /** Undefined if the endpoint has no scheme. */
  readonly secure: boolean | undefined;
  /** Host name, for TLS. */
  readonly host: string;
}

/** An endpoint that cannot be understood. */
export class EndpointError extends Error {
  override readonly name = 'EndpointError';
}

const DEFAULT_PORT = 2379;

/** Parses one endpoint. Throws EndpointError. */
export function parseEndpoint(text: string): Endpoint {
  const trimmed = text.trim();
  // Members may advertise `unix:path`. `unix:2379` is a host and a port.
  const match = /^(unixs?):(?!\/\/|\d*$)(.*)$/is.exec(trimmed) ?? /^(?:([a-z]+):\/\/)?(.*)$/is.exec(trimmed);
  const scheme = match?.[1]?.toLowerCase();
  const rest = match?.[2] ?? '';
  switch (scheme) {
    case 'unix':
    case 'unixs':
      if (rest === '')
        throw new EndpointError(
          `endpoint "${withoutUserInfo(text)}" has no socket path; use unix:///path/to/socket`,
        );
      return { text: trimmed, target: { path: rest }, secure: scheme === 'unixs', host: 'localhost' };
    case undefined:
      return tcp(trimmed, rest, undefined);
    case 'http':
    case 'https':
      return tcp(trimmed, rest.replace(/\/.*$/s, ''), scheme === 'https');
    default:
      throw new EndpointError(
        `endpoint "${withoutUserInfo(text)}" has an unknown scheme; use http, https, unix or unixs`,
      );
  }
}

function tcp(text: string, address: string, secure: boolean | undefined): Endpoint {
  const match = /^(?:\[([:.%\w-]+)\]|([^:/[\]\s]*))(?::(\d{1,5}))?$/.exec(address);
  const port = match?.[3] === undefined ? DEFAULT_PORT : Number(match[3]);
  if (match === null || address === '' || port > 65535)
    throw new EndpointError(`invalid endpoint "${withoutUserInfo(text)}"; expected host:port or a URL`);
  const written = match[1] ?? (match[2] === '' ? 'localhost' : (match[2] as string));
  // Only a URL encodes its host.
  const host = secure === undefined ? written : socketHost(written);
  return { text, target: { host, port }, secure, host };
}
