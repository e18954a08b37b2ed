// Routes the requests that other members send to the peer port.
import type { HttpHandler, HttpRequest, HttpResponse } from '@quorate/wire';
import {
  DOWNGRADE_PATH,
  HASH_PATH,
  HEAL_PATH,
  LEASES_BATCH_PATH,
  LEASES_INTERNAL_PATH,
  LEASES_PATH,
  MEMBERS_PATH,
  PROBING_PATH,
  PROMOTE_PATH,
  RAFT_PATH,
  REPORT_PATH,
  SNAPSHOT_PATH,
  VERSION_PATH,
} from './http/paths.ts';
import { fail } from './http/respond.ts';
import type { PeerPortParts } from './port-parts.ts';
import { servePipeline, serveStream } from './raft/handlers.ts';
import {
  serveDowngradeEnabled,
  serveHash,
  serveMembers,
  serveProbe,
  servePromote,
  serveReport,
  serveVersion,
} from './requests/cluster-handlers.ts';
import { serveHealing } from './requests/healing.ts';
import { serveLease } from './requests/lease-handlers.ts';
import { serveSnapshot } from './snapshot-transfer/handlers.ts';

export type { PeerPortParts };

type Route = (parts: PeerPortParts, request: HttpRequest, response: HttpResponse, path: string) => void;

const EXACT_ROUTES = new Map<string, Route>([
  [RAFT_PATH, servePipeline],
  [SNAPSHOT_PATH, serveSnapshot],
  [PROBING_PATH, serveProbe],
  [MEMBERS_PATH, serveMembers],
  [VERSION_PATH, serveVersion],
  [DOWNGRADE_PATH, serveDowngradeEnabled],
  [HASH_PATH, serveHash],
  [HEAL_PATH, serveHealing],
  [REPORT_PATH, serveReport],
  [LEASES_PATH, serveLease],
  [LEASES_BATCH_PATH, serveLease],
  [LEASES_INTERNAL_PATH, serveLease],
]);

/** Tried when no exact route matches. */
const PREFIX_ROUTES: readonly (readonly [prefix: string, route: Route])[] = [
  [`${RAFT_PATH}/`, serveStream],
  [PROMOTE_PATH, servePromote],
];

export class PeerPort {
  #parts: PeerPortParts | undefined;

  /** Responds with 503 until `open` is called. */
  readonly handler: HttpHandler = (request, response) => {
    if (this.#parts === undefined) {
      fail(response, 503, 'the member is starting');
      request.resume();
      return;
    }
    const path = (request.url ?? '').split('?', 1)[0] as string;
    // Refuse requests once the transport has stopped, because the store is closed next. The member list is in memory and is
    // still served, so that a peer does not miss a running quorum and recover the cluster without it.
    if (this.#parts.transport.isStopped && path !== MEMBERS_PATH) {
      fail(response, 503, 'the member is stopping');
      request.resume();
      return;
    }
    const route = EXACT_ROUTES.get(path) ?? PREFIX_ROUTES.find(([prefix]) => path.startsWith(prefix))?.[1];
    if (route === undefined) fail(response, 404, '404 page not found');
    else route(this.#parts, request, response, path);
  };

  open(parts: PeerPortParts): void {
    this.#parts = parts;
  }
}
