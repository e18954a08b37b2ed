// The operational HTTP endpoints: /version, /health, /livez, /readyz and /metrics, plus /debug/vars on the client port only.
import { getHeapStatistics } from 'node:v8';
import { API_LEVEL } from '@quorate/base';
import { residentBytes } from '@quorate/host';
import type { HttpRequest, HttpResponse } from '@quorate/wire';
import { publicArguments, type ServerConfig } from '../../config/index.ts';
import { type LifecycleView, lifecycleLine } from '../../contracts/lifecycle.ts';
import type { MemberApi } from '../../contracts/member-api.ts';
import type { Logger } from '../../logging/logger.ts';
import { type Check, checkHealth, livezChecks, readyzChecks } from './health.ts';
import type { HealthCounters } from './metrics/health-counters.ts';
import { limitOf } from './process-limits.ts';

/** What the pages need beside the member. */
export interface OpsOptions {
  readonly logger: Logger;
  /** Renders the metrics page. */
  metrics(): Promise<{ readonly contentType: string; readonly body: string }>;
  /** Counts the results of the health endpoints. */
  readonly counters: HealthCounters;
  readonly lifecycle?: LifecycleView | undefined;
  /** For a port that opens before the client port: whether that one accepts connections. */
  readonly servesClients?: () => boolean;
}

/** Sends a complete response. */
export function respond(response: HttpResponse, status: number, contentType: string, body: string): void {
  response.statusCode = status;
  response.setHeader('Content-Type', contentType);
  response.setHeader('Content-Length', Buffer.byteLength(body));
  response.end(body);
}

const TEXT = 'text/plain; charset=utf-8';
const JSON_TYPE = 'application/json';
const NOT_LISTENING = 'the client port is not open';

function refuseMethod(request: HttpRequest, response: HttpResponse, allowed: readonly string[]): boolean {
  if (allowed.includes(request.method ?? '')) return false;
  response.setHeader('Allow', allowed.join(', '));
  respond(response, 405, TEXT, 'Method Not Allowed\n');
  return true;
}

/** Creates the handler of the operational endpoints. It returns false for other paths. */
export function createOpsHandler(
  member: MemberApi,
  options: OpsOptions,
): (request: HttpRequest, response: HttpResponse) => boolean {
  const groups: Readonly<Record<string, readonly Check[]>> = {
    '/livez': livezChecks(member),
    '/readyz': readyzChecks(member),
  };

  const health = async (url: URL, response: HttpResponse): Promise<void> => {
    const serializable = url.searchParams.get('serializable') === 'true';
    const found = await checkHealth(member, {
      serializable,
      exclude: new Set(url.searchParams.getAll('exclude')),
    });
    // The serializable form serves as a liveness probe.
    const isEarly = found.healthy && !serializable && options.servesClients?.() === false;
    const { healthy, reason } = isEarly ? { healthy: false, reason: `STARTING:${NOT_LISTENING}` } : found;
    options.counters.health(healthy);
    if (!healthy) options.logger.warn('serving /health false', { reason });
    respond(response, healthy ? 200 : 503, JSON_TYPE, JSON.stringify({ health: String(healthy), reason }));
  };

  const checks = async (group: string, url: URL, response: HttpResponse): Promise<void> => {
    const only = url.pathname.slice(group.length + 1);
    const excluded = new Set(url.searchParams.getAll('exclude').filter((name) => name !== ''));
    const selected = (groups[group] as readonly Check[]).filter(
      ({ name }) => (only === '' || name === only) && !excluded.has(name),
    );
    if (only !== '' && selected.length === 0) {
      respond(response, 404, TEXT, '404 page not found\n');
      return;
    }
    const lines: string[] = [];
    let failed = false;
    for (const check of selected) {
      const reason = await check.run();
      options.counters.check(group === '/livez' ? 'livez' : 'readyz', check.name, reason === undefined);
      if (reason !== undefined) failed = true;
      lines.push(reason === undefined ? `[+]${check.name} ok\n` : `[-]${check.name} failed: ${reason}\n`);
    }
    if (!failed && group === '/readyz' && options.servesClients?.() === false) {
      failed = true;
      lines.push(`[-]client_listener failed: ${NOT_LISTENING}\n`);
    }
    if (group === '/readyz' && only === '' && options.lifecycle !== undefined)
      lines.push(lifecycleLine(options.lifecycle));
    // `etcdctl doctor` reads this line. The problem does not make the member unready, because the pair serves without its witness.
    const problem = group === '/readyz' && only === '' ? member.witnessStatus()?.reason : undefined;
    if (problem !== undefined) lines.push(`witness problem: ${problem}\n`);
    if (failed) {
      options.logger.warn(`serving ${group} false`, { checks: lines.join('').trim() });
      respond(response, 503, TEXT, lines.join(''));
    } else {
      respond(response, 200, TEXT, url.searchParams.has('verbose') ? `${lines.join('')}ok\n` : 'ok\n');
    }
  };

  const answer = (response: HttpResponse, work: Promise<void>): void => {
    work.catch((error: unknown) => {
      options.logger.error('failed to serve an HTTP request', { error: String(error) });
      if (!response.headersSent) respond(response, 500, TEXT, 'Internal Server Error\n');
    });
  };

  return (request, response) => {
    const target = request.url ?? '/';
    const path = target.split('?', 1)[0] as string;
    const group = Object.keys(groups).find((name) => path === name || path.startsWith(`${name}/`));
    if (group !== undefined) {
      if (!refuseMethod(request, response, ['GET'])) {
        answer(response, checks(group, new URL(target, 'http://localhost'), response));
      }
      return true;
    }
    switch (path) {
      case '/version':
        if (!refuseMethod(request, response, ['GET'])) respond(response, 200, JSON_TYPE, versionBody(member));
        return true;
      case '/health':
        if (!refuseMethod(request, response, ['GET'])) {
          answer(response, health(new URL(target, 'http://localhost'), response));
        }
        return true;
      case '/metrics':
        // Let the console read `Date` across origins: it compares the clocks of all members, but its page is served by only one
        // of them.
        response.setHeader('Access-Control-Expose-Headers', 'date');
        answer(
          response,
          options.metrics().then(({ contentType, body }) => respond(response, 200, contentType, body)),
        );
        return true;
      default:
        return false;
    }
  };
}

/** The body of /version, on the client and on the peer port. */
export function versionBody(member: MemberApi): string {
  return JSON.stringify({
    etcdserver: API_LEVEL,
    etcdcluster: member.membership.clusterVersion() ?? 'not_decided',
    storage: member.status().storageVersion,
  });
}

/** /debug/vars: Go's expvar page. It is public, so the command line is shown without secrets. False when the path is another. */
export function serveDebugVars(
  member: MemberApi,
  config: ServerConfig,
  request: HttpRequest,
  response: HttpResponse,
): boolean {
  if (request.url?.split('?', 1)[0] !== '/debug/vars') return false;
  respond(response, 200, `${JSON_TYPE}; charset=utf-8`, debugVars(member, config));
  return true;
}

function debugVars(member: MemberApi, config: ServerConfig): string {
  const heap = getHeapStatistics();
  return `${JSON.stringify({
    cmdline: [...process.argv.slice(0, 2), ...publicArguments(process.argv.slice(2))],
    // Show the effective settings too, because the command line lacks those from the environment and the config file. Only
    // numbers and booleans are included, because a string could hold a secret.
    settings: Object.fromEntries(
      Object.entries(config).filter(([, value]) => ['number', 'boolean'].includes(typeof value)),
    ),
    shared_flags: config.sharedFlags,
    file_descriptor_limit: limitOf('Max open files'),
    memstats: { Sys: residentBytes(), HeapAlloc: heap.used_heap_size, HeapSys: heap.total_heap_size },
    'raft.status': {
      id: member.memberId.toString(16),
      term: member.term(),
      commit: member.committedIndex(),
      applied: member.appliedIndex(),
      lead: member.leaderId().toString(16),
    },
  })}\n`;
}
