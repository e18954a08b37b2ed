// The loopback server of `etcdctl ui`. It acts with the command's certificates, so it must refuse other local users
// (token), other web sites (Origin) and DNS rebinding (Host).
import { createHash, timingSafeEqual } from 'node:crypto';
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { Connection } from '@quorate/admin';
import { GrpcCode } from '@quorate/base';
import { createConsoleHandler, TOKEN_HEADER } from '@quorate/console';
import { GrpcError } from '@quorate/wire';
import { fail, type RelayOptions, relay } from './relay.ts';

/** Accepts any port, so that an SSH tunnel works. */
const LOOPBACK_HOST = /^(127\.0\.0\.1|localhost)(:\d+)?$/;

const digest = (text: string): Buffer => createHash('sha256').update(text).digest();

function refusal({ headers, url = '' }: IncomingMessage, token: string): string | undefined {
  const { host = '', origin } = headers;
  if (!LOOPBACK_HOST.test(host)) return 'The Host header must be 127.0.0.1 or localhost.';
  if (origin !== undefined && origin !== `http://${host}`)
    return 'Requests from other origins are not allowed.';
  const isStaticFile = url.startsWith('/ui/') && !url.startsWith('/ui/config.json');
  if (isStaticFile || timingSafeEqual(digest(String(headers[TOKEN_HEADER])), digest(token))) return undefined;
  return 'The access token is missing or out of date. Open the URL that "etcdctl ui" printed.';
}

export function createUiServer(token: string, connection: Connection, options: RelayOptions): Server {
  const serveFile = createConsoleHandler({
    config: { relay: true, user: options.credentials?.username, connection },
  });
  return createServer((request, response) => {
    response
      .setHeader('Content-Type', 'text/plain; charset=utf-8')
      .setHeader('X-Content-Type-Options', 'nosniff');
    const reason = refusal(request, token);
    if (reason !== undefined) return fail(response, GrpcCode.PermissionDenied, reason);
    if (serveFile(request, response)) return;
    relay(request, response, options).catch((error: Error) =>
      fail(response, error instanceof GrpcError ? error.code : GrpcCode.InvalidArgument, error.message),
    );
  });
}
