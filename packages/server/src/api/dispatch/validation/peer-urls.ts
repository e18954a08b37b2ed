// The URLs a member may be given: scheme, host and port, nothing else (etcd's pkg/types URLs).
import { isUnixUrl } from '@quorate/base';
import { unsendableCharacter } from '../../../state/membership/urls.ts';

const schemes: ReadonlySet<string> = new Set(['http:', 'https:']);

/** The URLs in sorted order, or undefined if the list is empty or contains an invalid peer URL. */
export function parsePeerUrls(texts: readonly string[]): readonly string[] | undefined {
  if (texts.length === 0) return undefined;
  const urls: string[] = [];
  for (const text of texts) {
    const trimmed = text.trim();
    if (!isPeerUrl(trimmed)) return undefined;
    urls.push(trimmed);
  }
  return urls.sort();
}

function isPeerUrl(text: string): boolean {
  if (isUnixUrl(text)) return unsendableCharacter(text) === undefined;
  const match = /^([a-z]+:)\/\/([^/?#]*)(.*)$/.exec(text);
  if (match === null || unsendableCharacter(text) !== undefined) return false;
  const [, scheme, host, rest] = match as unknown as [string, string, string, string];
  if (!schemes.has(scheme)) return false;
  // Host and port must both be there; a path, even a lone slash, must not.
  return (
    rest === '' &&
    /^(\[[0-9a-fA-F:.%]+(%25[\w.-]+)?\]|[^:[\]\s@]*):\d{1,5}$/.test(host) &&
    portOf(host) <= 65_535
  );
}

function portOf(host: string): number {
  return Number(host.slice(host.lastIndexOf(':') + 1));
}
