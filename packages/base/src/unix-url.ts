/** Whether a URL names a Unix socket: `unix://name`, `unix:///path` or `unix:path`, or the same with `unixs`. */
export function isUnixUrl(url: string): boolean {
  return /^unixs?:\/*[^/]/.test(url);
}
