// The HTTP endpoints of the client port: the v2 API, health, metrics and the gateway.

import type { GrpcRouter, HttpHandler } from '@quorate/wire';
import { COMMON_NAME_IGNORED, reliesOnCommonName } from '../../api/gateway/common-name.ts';
import { createGateway } from '../../api/gateway/gateway.ts';
import { createGuard } from '../../api/ops/http-guard.ts';
import { createOpsHandler, respond, serveDebugVars } from '../../api/ops/ops-http.ts';
import { createV2Handler } from '../../api/v2/index.ts';
import type { V3Server } from '../../api/v3/register.ts';
import type { Member } from '../../member/member.ts';
import { clientUrlsOf, consolePages } from './console-pages.ts';
import type { InstanceParts } from './shared.ts';

export function clientPages(
  parts: InstanceParts,
  member: Member,
  router: GrpcRouter,
  { answers, activity, queues, screen }: V3Server,
): HttpHandler {
  const { config, metrics, logger, platform, requestObserver } = parts;
  const guard = createGuard(config, () => clientUrlsOf(member));
  const ops = createOpsHandler(member, {
    logger: logger.named('etcdhttp/health'),
    metrics: metrics.render,
    counters: metrics.health,
    lifecycle: metrics.lifecycle,
  });
  const v2 = config.enableV2
    ? createV2Handler(member, platform.clock, {
        auth: member.auth,
        clientCertAuth: config.clientTls.clientCertAuth,
        hasOpenKeys: config.hasOpenV2Keys,
        requestObserver,
        activity,
        queues,
        counters: metrics.v2Keys,
      })
    : undefined;
  const gateway = config.enableGrpcGateway
    ? createGateway(router, platform.clock, answers, { ...config, screen })
    : undefined;
  const profiles = parts.profilePages?.(parts, member, queues);
  const ui = consolePages(config, member);
  return (request, response) => {
    if (guard(request, response) || v2?.(request, response) === true) return;
    if (ops(request, response) || serveDebugVars(member, config, request, response)) return;
    if (profiles?.(request, response) === true) return;
    if (
      config.clientTls.clientCertAuth &&
      member.auth.enabled &&
      gateway !== undefined &&
      reliesOnCommonName(request)
    ) {
      respond(response, 400, 'text/plain; charset=utf-8', COMMON_NAME_IGNORED);
      return;
    }
    if (gateway?.(request, response) === true) return;
    if (ui(request, response)) return;
    response.setHeader('X-Content-Type-Options', 'nosniff');
    respond(response, 404, 'text/plain; charset=utf-8', '404 page not found\n');
  };
}
