/** Parses the --initial-cluster of a restore. */

import { isUnixUrl } from '@quorate/base';
import { type FoundedCluster, foundCluster } from '@quorate/storage';
import { ExitCode, ExitError } from '../cli/exit.ts';

function fail(message: string): never {
  throw new ExitError(ExitCode.Error, message);
}

/** Sorted; http or https with `host:port` and no path, or a Unix socket. */
function parsePeerUrls(given: readonly string[]): string[] {
  const urls = given.map((text) => text.trim());
  if (urls.length === 0 || urls.every((url) => url === '')) fail('no valid URLs given');
  for (const url of urls) {
    if (isUnixUrl(url)) continue;
    const match = /^([A-Za-z][A-Za-z0-9+.-]*):\/\/([^/?#]*)(.*)$/.exec(url);
    if (match === null || !['http', 'https', 'unix', 'unixs'].includes(match[1] as string)) {
      fail(`URL scheme must be http, https, unix, or unixs: ${url}`);
    }
    if (!/^(\[[^\]]*\]|[^:[\]]*):[^:[\]]*$/.test(match[2] as string)) {
      fail(`URL address does not have the form "host:port": ${url}`);
    }
    if (match[3] !== '') fail(`URL must not contain a path: ${url}`);
  }
  return urls.sort();
}

/**
 * Parses an --initial-cluster list for the member `name`.
 * @throws ExitError if the list is invalid for that member
 */
export function clusterFromFlags(
  list: string,
  token: string,
  name: string,
  advertised: readonly string[],
): FoundedCluster {
  const urlsByName = new Map<string, string[]>();
  for (const item of list.split(',')) {
    if (item === '') continue;
    const equals = item.indexOf('=');
    if (equals < 1) fail(`invalid member in the initial cluster: ${JSON.stringify(item)}`);
    const owner = item.slice(0, equals);
    urlsByName.set(owner, [...(urlsByName.get(owner) ?? []), item.slice(equals + 1)]);
  }
  const initial = new Map([...urlsByName].map(([owner, urls]) => [owner, parsePeerUrls(urls)]));
  const listed = initial.get(name);
  if (listed === undefined) {
    return fail(`couldn't find local name "${name}" in the initial cluster configuration`);
  }
  const own = parsePeerUrls(advertised);
  if (own.join() !== listed.join()) {
    fail(
      `--initial-cluster has ${listed.map((url) => `${name}=${url}`).join(',')} but ` +
        `--initial-advertise-peer-urls is ${own.join(',')}`,
    );
  }
  const all = [...initial.values()].flat();
  if (new Set(all).size !== all.length) fail(`initial cluster ${list} has duplicate url`);
  return foundCluster(initial, token, name);
}
