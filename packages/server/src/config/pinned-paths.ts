// Resolves every path in an embedded member's configuration against the working directory at startup. Advertised URLs stay as
// written, because the member's ID derives from them. Their socket paths are resolved only when they are dialed.
import { pinPath, pinSocketPath } from '@quorate/host';
import type { ServerConfig } from './server-config.ts';
import type { ListenUrl } from './url-settings.ts';

/** The names of the fields that hold a path. The test compares them with the flags. */
const PATH_FIELD = /(File|Dir|^directory|^path)$/;

export function pinPaths(config: ServerConfig, directory: string | undefined): ServerConfig {
  if (directory === undefined || config.pinnedTo !== undefined) return config;
  const files = <T extends object>(settings: T): T => {
    const paths = Object.entries(settings).filter(
      ([name, value]) => PATH_FIELD.test(name) && typeof value === 'string',
    );
    return {
      ...settings,
      ...Object.fromEntries(paths.map(([name, path]) => [name, pinPath(directory, path)])),
    };
  };
  const remote = <T extends { readonly endpoints: readonly string[] }>(settings: T): T => ({
    ...files(settings),
    endpoints: settings.endpoints.map((url) => pinUrl(directory, url)),
  });
  const sockets = (urls: readonly ListenUrl[]): ListenUrl[] =>
    urls.map((url) => ({ ...url, path: pinSocketPath(directory, url.path) }));
  const { audit, auth, backup, discovery, join, selfHeal } = config;
  return {
    ...files(config),
    pinnedTo: directory,
    clientTls: files(config.clientTls),
    peerTls: files(config.peerTls),
    listenPeerUrls: sockets(config.listenPeerUrls),
    listenClientUrls: sockets(config.listenClientUrls),
    listenClientHttpUrls: sockets(config.listenClientHttpUrls),
    listenMetricsUrls: sockets(config.listenMetricsUrls),
    audit: audit && files(audit),
    backup: backup && files(backup),
    discovery: discovery.kind === 'v3' ? remote(discovery) : discovery,
    join: join && remote(join),
    selfHeal: selfHeal && { ...selfHeal, credentials: files(selfHeal.credentials) },
    ...(auth?.jwt && { auth: { ...auth, jwt: files(auth.jwt) } }),
  };
}

/** Changes only the URL of a Unix socket with a relative path. */
export function pinUrl(directory: string | undefined, url: string): string {
  const [, scheme, path = ''] = /^(unixs?):(?:\/\/)?(.*)/.exec(url) ?? [];
  const pinned = pinSocketPath(directory, path);
  return pinned === path ? url : `${scheme}://${pinned}`;
}

/** The URL to dial in place of a peer's advertised URL. */
export function peerRoutesOf({ peerRoutes, pinnedTo }: ServerConfig): { get(url: string): string } {
  return { get: (url) => pinUrl(pinnedTo, peerRoutes?.get(url) ?? url) };
}
