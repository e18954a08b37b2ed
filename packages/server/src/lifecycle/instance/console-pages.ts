// The web console on the client port.
import { createConsoleHandler } from '@quorate/console';
import type { HttpRequest, HttpResponse } from '@quorate/wire';
import type { ServerConfig } from '../../config/index.ts';
import type { MemberApi } from '../../contracts/member-api.ts';

/** The page calls the v3 API through the JSON gateway. */
function isServed(config: ServerConfig): boolean {
  return config.enableUi && config.enableGrpcGateway;
}

export function clientUrlsOf(member: Pick<MemberApi, 'membership'>): string[] {
  return member.membership.members().flatMap(({ clientURLs }) => clientURLs);
}

export function consolePages(
  config: ServerConfig,
  member: Pick<MemberApi, 'membership'>,
): (request: HttpRequest, response: HttpResponse) => boolean {
  if (!isServed(config)) return () => false;
  return createConsoleHandler({
    config: { relay: false },
    memberUrls: () => clientUrlsOf(member),
  });
}

/** Where a browser on this machine finds the console; undefined if it is not served over TCP. */
export function consoleUrl(config: ServerConfig): string | undefined {
  const listeners =
    config.listenClientHttpUrls.length > 0 ? config.listenClientHttpUrls : config.listenClientUrls;
  const url = listeners.find(({ path }) => path === '')?.url;
  if (url === undefined || !isServed(config)) return undefined;
  return `${url.replace(/\/\/(0\.0\.0\.0|\[::\])?:/, '//localhost:')}/ui/`;
}
