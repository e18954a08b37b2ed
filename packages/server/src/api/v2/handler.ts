// The v2 front end: finds a request's route, decodes it, and passes it through the route's policy to its service.
import type { EtcdError } from '@quorate/base';
import { type HttpRequest, type HttpResponse, readBody } from '@quorate/wire';
import type { WaitingRead } from '../../member/admission/read-queue.ts';
import { V2AuthState } from '../../state/auth/v2/state.ts';
import { V2Call } from '../dispatch/v2-call.ts';
import { V2Policy } from '../dispatch/v2-policy.ts';
import { findV2Route } from '../dispatch/v2-routes.ts';
import { AuthApi } from './auth.ts';
import { canonicalPath, escapePath, parseTarget } from './go-url.ts';
import type { KeyRequest } from './key-request.ts';
import { KeysApi } from './keys.ts';
import { maxJsonBytes } from './limits.ts';
import { MembersApi } from './members.ts';
import type { V2Needs } from './needs.ts';
import { sendInternalError, sendNotFound, sendRefusal, sendTextError } from './respond.ts';
import { serveMachines, serveStats } from './stats.ts';
import { transfersFull } from './transfers.ts';

/** Serves a request; false when its path is not below /v2, and nothing was sent. */
export type V2Handler = (request: HttpRequest, response: HttpResponse) => boolean;

const noBody = Buffer.alloc(0);

const htmlEscapes: Readonly<Record<string, string>> = {
  '&': '&amp;',
  '<': '&lt;',
  '>': '&gt;',
  '"': '&#34;',
  "'": '&#39;',
};

/** Makes the handler of everything below /v2. */
export function createHandler(needs: V2Needs): V2Handler {
  const authState = new V2AuthState(needs.store);
  const policy = new V2Policy(authState, needs);
  const keys = new KeysApi(needs, policy);
  const members = new MembersApi(needs);
  const auth = new AuthApi(needs, authState);

  const authorize = (call: V2Call, serve: (refusal: EtcdError | undefined) => void | Promise<void>): void => {
    const threw = (thrown: unknown): void => sendInternalError(needs.internalErrors, call.response, thrown);
    try {
      policy.authorize(call, (refusal) => {
        try {
          serve(refusal)?.catch(threw);
        } catch (thrown) {
          threw(thrown);
        }
      });
    } catch (thrown) {
      threw(thrown);
    }
  };

  const serveKeys = (call: V2Call, parsed: KeyRequest): void => {
    call.keyRequest = parsed.request;
    authorize(call, (refusal) => {
      const reads = call.access === 'read' && !parsed.request.quorum ? needs.queues?.reads : undefined;
      if (refusal !== undefined) keys.sendFailure(call.response, refusal);
      else if (reads === undefined || reads.admits()) keys.serve(call, parsed);
      else reads.add(call, waitingRead(call, parsed), call.rest.length);
    });
  };

  const waitingRead = (call: V2Call, parsed: KeyRequest): WaitingRead => ({
    failed: (error) => keys.sendFailure(call.response, error),
    takeTurn: () => {
      if (call.response.destroyed) return;
      try {
        // Permissions may have changed during the wait.
        const denial = policy.check(call);
        if (denial === undefined) keys.serve(call, parsed);
        else keys.sendFailure(call.response, denial);
      } catch (thrown) {
        keys.threw(call.response, thrown);
      }
    },
  });

  const serveJson = (call: V2Call, body: Buffer | undefined): void => {
    const { service } = call.route;
    call.bodyBytes = body?.length ?? 0;
    authorize(call, async (refusal) => {
      if (refusal !== undefined) sendRefusal(call.response, refusal);
      else if (service === 'members') members.serve(call, body);
      else if (service === 'stats') serveStats(needs, call);
      else if (service === 'machines') serveMachines(needs, call.response);
      else await auth.serve(call, body);
    });
  };

  const route = (request: HttpRequest, response: HttpResponse, path: string, query: string): void => {
    const row = findV2Route(path);
    const rest = path.slice(row?.path.length);
    const allowed = (rest.length > 1 ? row?.childMethods : row?.methods) ?? [];
    if (row === undefined || !allowed.includes(request.method ?? '')) {
      if (row === undefined) sendNotFound(response);
      else sendTextError(response, 405, 'Method Not Allowed', { Allow: allowed.join(',') });
      return;
    }
    const call = new V2Call(row, rest, request, response, needs);
    const refusal = needs.requestObserver?.refusal?.(call.category);
    if (refusal !== undefined) {
      request.resume();
      sendRefusal(call.response, refusal);
      return;
    }
    if (row.service === 'keys') {
      keys.decode(call, query, serveKeys);
      return;
    }
    if (call.access === 'read') serveJson(call, noBody);
    else
      readBody(request, maxJsonBytes, (body, wasEvicted) => {
        if (wasEvicted) sendRefusal(call.response, transfersFull);
        else serveJson(call, body);
      });
  };

  return (request, response) => {
    const url = request.url ?? '/';
    const target = parseTarget(url);
    if (target === undefined) {
      if (!url.includes('/v2/')) return false;
      sendTextError(response, 400, '400 Bad Request: the path is malformed or not UTF-8');
      return true;
    }
    const { path, query } = target;
    const canonical = canonicalPath(path);
    if (canonical !== '/v2' && !canonical.startsWith('/v2/')) return false;
    if (canonical === path) route(request, response, path, query);
    else redirect(request, response, `${escapePath(canonical)}${query === '' ? '' : `?${query}`}`);
    return true;
  };
}

/** Redirects a path with empty or dot segments to its canonical form, as Go's ServeMux does. */
function redirect(request: HttpRequest, response: HttpResponse, location: string): void {
  request.resume();
  const headers: Record<string, string | number> = { Location: location };
  let body = '';
  if (request.method === 'GET' || request.method === 'HEAD') {
    headers['Content-Type'] = 'text/html; charset=utf-8';
    const escaped = location.replace(/[&<>"']/g, (char) => htmlEscapes[char] as string);
    body = request.method === 'GET' ? `<a href="${escaped}">Moved Permanently</a>.\n\n` : '';
  }
  headers['Content-Length'] = Buffer.byteLength(body);
  response.writeHead(301, headers);
  response.end(body);
}
