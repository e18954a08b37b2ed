// The endpoints of --listen-metrics-urls before the member exists. They show the progress of a long restore, so that it is not
// mistaken for a hung process.
import type { HttpHandler, HttpRequest, HttpResponse } from '@quorate/wire';
import { lifecycleLine } from '../../contracts/lifecycle.ts';
import { NEEDS_RESTART } from '../../datadir/evidence/restart-verdict.ts';
import type { Metrics } from './metrics.ts';
import { respond } from './ops-http.ts';

const TEXT = 'text/plain; charset=utf-8';

type Phase = 'restore' | 'join' | 'self-heal';
type Pages = (request: HttpRequest, response: HttpResponse) => boolean;

export class StartPages {
  /** Set while an in-process restart is waiting for missing files, which restarting the whole process may bring back. */
  needsRestart = false;
  readonly #metrics: Metrics;
  readonly #phase: Phase;
  #pages: Pages | undefined;

  constructor(metrics: Metrics, phase: Phase = 'restore') {
    this.#phase = phase;
    this.#metrics = metrics;
  }

  /** The store is open: the member's own pages take over. */
  memberIsThere(pages: Pages): void {
    this.#pages = pages;
  }

  readonly handler: HttpHandler = (request, response) => {
    if (!(this.#pages ?? this.#starting)(request, response)) {
      respond(response, 404, TEXT, '404 page not found\n');
    }
  };

  readonly #starting: Pages = (request, response) => {
    const [path, query] = (request.url ?? '/').split('?');
    const progress =
      this.#phase === 'restore'
        ? `${this.#metrics.revisionsRestored} revisions read`
        : 'not a member of a cluster; see the log';
    const { lifecycle } = this.#metrics;
    switch (path) {
      case '/livez':
        if (this.needsRestart)
          respond(response, 503, TEXT, `[-]serializable_read failed: ${NEEDS_RESTART}\n`);
        else respond(response, 200, TEXT, 'ok\n');
        return true;
      case '/readyz':
        respond(
          response,
          503,
          TEXT,
          `[-]${this.#phase} failed: ${progress}\n${lifecycle ? lifecycleLine(lifecycle) : ''}`,
        );
        return true;
      case '/health': {
        // The serializable form serves as a liveness probe, and a restart does not shorten a wait for peers.
        const isLive = this.#phase !== 'restore' && new URLSearchParams(query).get('serializable') === 'true';
        const body = { health: String(isLive), reason: isLive ? '' : `STARTING:${progress}` };
        respond(response, isLive ? 200 : 503, 'application/json', JSON.stringify(body));
        return true;
      }
      case '/metrics':
        this.#metrics.render().then(
          ({ contentType, body }) => respond(response, 200, contentType, body),
          () => respond(response, 500, TEXT, 'Internal Server Error\n'),
        );
        return true;
      default:
        return false;
    }
  };
}
