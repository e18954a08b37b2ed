// Serves the console's files under /ui/. They hold no data: the page gets everything from the public HTTP APIs.
import type { ConsoleConfig } from './model/config.ts';

export interface ConsoleOptions {
  readonly config: ConsoleConfig;
  /** Client URLs that the page may connect to besides its own origin. */
  readonly memberUrls?: () => readonly string[];
}

interface Request {
  readonly method?: string | undefined;
  readonly url?: string | undefined;
}

interface Response {
  writeHead(status: number, headers: Record<string, string | number>): unknown;
  end(body?: string | Uint8Array): unknown;
}

/** Members choose their own URLs, so only a plain origin may enter the policy header. A policy cannot name an IPv6 address. */
const PLAIN_ORIGIN = /^https?:\/\/[a-z0-9.-]+(:\d+)?$/i;
/** Files with a content hash in their name. */
const IMMUTABLE = /\.(js|css|woff2)$/;

function contentSecurityPolicy(memberUrls: readonly string[]): string {
  return [
    "default-src 'none'",
    "script-src 'self'",
    "style-src 'self'",
    "img-src 'self'",
    "font-src 'self'",
    ["connect-src 'self'", ...memberUrls.filter((url) => PLAIN_ORIGIN.test(url))].join(' '),
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ].join('; ');
}

/** Creates the handler of `/ui/`. It returns false, without responding, for any other path. */
export function createConsoleHandler(
  options: ConsoleOptions,
): (request: Request, response: Response) => boolean {
  return ({ method, url = '' }, response) => {
    if (!/^\/ui($|[/?])/.test(url)) return false;
    const send = (status: number, body: string | Uint8Array, headers: Record<string, string> = {}): void => {
      response.writeHead(status, {
        'Content-Type': 'text/plain; charset=utf-8',
        'Content-Length': Buffer.byteLength(body),
        'Content-Security-Policy': contentSecurityPolicy(options.memberUrls?.() ?? []),
        'X-Content-Type-Options': 'nosniff',
        'Referrer-Policy': 'same-origin',
        'Cache-Control': 'no-store',
        ...headers,
      });
      response.end(method === 'HEAD' ? undefined : body);
    };
    const path = url.split('?', 1)[0] as string;
    const name = path.slice('/ui/'.length) || 'index.html';
    if (method !== 'GET' && method !== 'HEAD') send(405, 'Method Not Allowed\n', { Allow: 'GET, HEAD' });
    else if (path === '/ui') send(302, '', { Location: 'ui/' });
    else if (name === 'config.json')
      send(200, JSON.stringify(options.config), { 'Content-Type': 'application/json' });
    else {
      import('./assets.mjs')
        .then(({ assets }) => assets.get(name)?.())
        .then(
          (asset) => {
            if (asset === undefined) return send(404, '404 page not found\n');
            send(200, Buffer.from(asset.base64, 'base64'), {
              'Content-Type': asset.type,
              ...(IMMUTABLE.test(name) ? { 'Cache-Control': 'max-age=31536000, immutable' } : {}),
            });
          },
          () => send(500, 'the web console has not been built; run "npm run build"\n'),
        );
    }
    return true;
  };
}
