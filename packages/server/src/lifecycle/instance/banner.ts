// The banner that a terminal shows when a member has started.

import { API_LEVEL } from '@quorate/base';
import type { ServerConfig } from '../../config/index.ts';
import { consoleUrl } from './console-pages.ts';

/** The banner, several lines. */
export function banner(config: ServerConfig): string {
  const urls = (list: readonly { readonly url: string }[]): string => list.map(({ url }) => url).join(', ');
  const ui = consoleUrl(config);
  return [
    '',
    `  Quorate  etcd ${API_LEVEL} API, v3 and ${config.enableV2 ? 'v2' : 'no v2'}`,
    '',
    `  member   ${config.name}`,
    `  clients  ${urls(config.listenClientUrls)}`,
    ...(ui === undefined ? [] : [`  console  ${ui}`]),
    `  peers    ${urls(config.listenPeerUrls)}`,
    `  data     ${config.dataDir}`,
    '',
    '',
  ].join('\n');
}
