/** Peer URLs as the user typed them. */
import { isUnixUrl } from '@quorate/base';

/** Returns etcdctl's error message for the first invalid URL, or undefined. The server's error would not say what is wrong. */
export function mistakeInUrls(urls: readonly string[]): string | undefined {
  for (const url of urls) {
    if (isUnixUrl(url.trim())) continue;
    const match = /^(\w[\w+.-]*):\/\/([^/?#]*)(.*)$/.exec(url.trim());
    const scheme = match?.[1]?.toLowerCase() ?? '';
    if (!['http', 'https', 'unix', 'unixs'].includes(scheme)) {
      return `URL scheme must be http, https, unix, or unixs: ${url}`;
    }
    if (scheme.startsWith('unix')) continue;
    if (!/^(?:\[[^\]]*\]|[^:]*):[^:]+$/.test(match?.[2] ?? '')) {
      return `URL address does not have the form "host:port": ${url}`;
    }
    if (!/^\/?$/.test(match?.[3] ?? '')) return `URL must not contain a path: ${url}`;
  }
  return undefined;
}
