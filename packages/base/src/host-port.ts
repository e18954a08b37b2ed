/** `host:port`, with an IPv6 address in brackets. */
export function joinHostPort(host: string, port: number | string): string {
  return host.includes(':') ? `[${host}]:${port}` : `${host}:${port}`;
}

/** The host of a URL as a socket takes it. An IPv6 address loses its brackets, and the `%25` before its zone is decoded (RFC 6874). */
export function socketHost(urlHost: string): string {
  return urlHost.replace(/^\[|\]$/g, '').replace(/%25(?=.)/, '%');
}
