// Responses that a proxy writes itself.
import type { HttpResponse } from '@quorate/wire';

export function respondJson(response: HttpResponse, status: number, body: object): void {
  response.writeHead(status, { 'Content-Type': 'application/json' });
  response.end(JSON.stringify(body));
}

export function respondText(response: HttpResponse, status: number, text: string): void {
  response.writeHead(status, {
    'Content-Type': 'text/plain; charset=utf-8',
    'X-Content-Type-Options': 'nosniff',
  });
  response.end(text);
}

/** Splits a request target into its path and its query, which keeps the `?`. */
export function splitTarget(target = '/'): [path: string, query: string] {
  const at = target.indexOf('?');
  return at === -1 ? [target, ''] : [target.slice(0, at), target.slice(at)];
}
