// The client side of an instance: the v3 services, and the ports that serve them with the v2 API and the HTTP pages.
import { GrpcRouter } from '@quorate/wire';
import { slowRequestLog } from '../../api/ops/slow-requests.ts';
import { endWatches } from '../../api/v2/watch.ts';
import { registerV3, type V3Server } from '../../api/v3/register.ts';
import type { Member } from '../../member/member.ts';
import { banner } from './banner.ts';
import type { ClientGate } from './client-gate.ts';
import { clientPages } from './client-pages.ts';
import { logServing } from './listeners.ts';
import type { InstanceParts } from './shared.ts';

export class ClientApi {
  readonly #parts: InstanceParts;
  readonly #member: Member;
  readonly #router = new GrpcRouter();
  readonly #v3: V3Server;
  #gate: ClientGate | undefined;
  #isListening = false;

  constructor(parts: InstanceParts, member: Member) {
    const { config, logger, metrics, platform, requestObserver } = parts;
    this.#parts = parts;
    this.#member = member;
    this.#v3 = registerV3(this.#router, member, {
      clock: platform.clock,
      random: platform.random,
      clientCertAuth: config.clientTls.clientCertAuth,
      requestObserver,
      carrier: () => (this.#gate?.isHolding === true ? this.#gate.carry : undefined),
      maxTxnOps: config.maxTxnOps,
      maxRequestBytes: config.maxRequestBytes,
      watchProgressIntervalMs: config.watchProgressNotifyIntervalMs,
      electionTimeoutMs: config.electionTimeoutMs,
      logger: logger.named('v3rpc/maintenance'),
      observer: metrics.v3Observer,
      slowRequestLog: slowRequestLog({
        thresholdMs: config.warningUnaryRequestDurationMs,
        clock: platform.clock,
        logger: logger.named('v3rpc'),
      }),
    });
  }

  get isListening(): boolean {
    return this.#isListening;
  }

  /** The member must be ready. @throws FatalError (rejects) */
  async listen(gate: ClientGate): Promise<void> {
    const { config, logger, metrics } = this.#parts;
    const [member, router] = [this.#member, this.#router];
    const http = clientPages(this.#parts, member, gate.router, this.#v3);
    this.#gate = gate;
    const listeners = await gate.open({ member, router, http, departures: this.#v3.departures });
    this.#isListening = true;
    metrics.bindQueues(this.#v3.queues.heldBack);
    metrics.bindRequests(this.#v3.activity.durations);
    logger.named('api/capability').info('enabled capabilities for version', {
      'cluster-version': member.membership.clusterVersion()?.split('.').slice(0, 2).join('.'),
    });
    logger.info('ready to serve client requests');
    for (const listener of listeners) logServing(logger, listener);
    if (config.showBanner !== false && config.logFormat !== 'json' && process.stderr.isTTY === true)
      process.stderr.write(banner(config));
  }

  close(): void {
    this.#v3.close();
    if (this.#member.isReplaced) endWatches(this.#v3.activity.watcherSources);
  }
}
