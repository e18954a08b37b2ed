// Sends a drawn v2 request through a member's HTTP handler, and has the model judge the response or the events.
import { isExpirationOf, parseV2Body, toHttp } from '../drawn/v2-requests.ts';
import { difference, show } from '../model/expected.ts';
import { type V2Call, v2Events } from '../model/v2.ts';
import type { ClientCall, ClientCalls } from './client-calls.ts';
import type { Draw } from './draw.ts';
import { SimResponse, serveHttp } from './sim-http.ts';
import type { SimNode } from './sim-node.ts';
import type { World } from './world.ts';

const TOO_MANY_REQUESTS = 429;
const WATCHER_CLEARED = 400;
const INDEX_CLEARED = 401;
const WATCH_MS = 3000;

const indexOf = (response: SimResponse): number => Number(response.getHeader('x-etcd-index'));
/** Whether a response depends on the member's health or load, which the model does not have. */
const isUnmodelled = ({ statusCode }: SimResponse): boolean =>
  statusCode >= 500 || statusCode === TOO_MANY_REQUESTS;

export function sendDrawnV2(
  world: World,
  calls: ClientCalls,
  asked: ClientCall,
  request: V2Call,
  draw: Draw,
): void {
  const model = world.model!;
  const { node } = asked;
  calls.deliver(asked, draw, (member) => {
    if (node.router === undefined) return asked.settle('refused', 'connection refused');
    const response = new SimResponse();
    if (request.wait) {
      serveHttp(node.http!, toHttp(request), response);
      follow(world, node, request, response);
      return asked.settle('ok', 'watching');
    }
    const { clock } = node;
    const { life } = node;
    const exchange = model.sent({ method: 'v2', request, user: '' });
    const arrivedMs = clock.nowMs();
    exchange.arrivedIndex = member.appliedIndex();
    response.on('finish', () => {
      if (!calls.isAlive(asked, life)) return;
      const status = response.statusCode;
      if (status === TOO_MANY_REQUESTS) model.refused(exchange);
      if (isUnmodelled(response)) return asked.settle('unknown', response.body.trim());
      const times = { fromMs: clock.earliestWallMs(arrivedMs), toMs: clock.latestWallMs() };
      exchange.acceptsExpiration = (expiration) => isExpirationOf(request, expiration, times);
      model.responded(exchange, node, {
        status,
        index: indexOf(response),
        body: parseV2Body(response.body, times),
      });
      asked.settle('ok', `status ${status}`);
    });
    serveHttp(node.http!, toHttp(request), response);
  });
}

/** A watch that is still open must have had every event that its member has applied. One that has ended must have had the first of them. */
function follow(world: World, node: SimNode, request: V2Call, response: SimResponse): void {
  const model = world.model!;
  const { life } = node;
  const member = node.member!;
  const judge = (): void => {
    const { body, headersSent, writableEnded } = response;
    const isOpen = node.isUp && node.life === life && !writableEnded;
    // A watch that arrives while a snapshot is being installed is served by the member that starts on it.
    const current = (node.life === life && node.member) || member;
    const appliedIndex = model.replay.indexOf(current.appliedIndex());
    response.destroy();
    if (!headersSent || isUnmodelled(response)) return;
    // An event in the history keeps the TTL that some member gave it earlier.
    const times = { fromMs: 0, toMs: Math.max(...world.machines.map(({ clock }) => clock.latestWallMs())) };
    const events = body
      .split('\n')
      .slice(0, -1)
      .map((line) => parseV2Body(line, times));
    // A member that installs a snapshot may end its watches with this error.
    if (member.isReplaced && events.at(-1)?.['errorCode'] === WATCHER_CLEARED) events.pop();
    // The model's history has no limit on its bytes.
    if (
      'V2_HISTORY_BYTES' in world.settings.smallLimits &&
      request.since &&
      request.since <= indexOf(response) &&
      events[0]?.['errorCode'] === INDEX_CLEARED
    )
      return;
    model.afterApply({ member: current }, () => {
      const { v2 } = isOpen ? model.replay.states[appliedIndex]! : model.replay.newest;
      const due = v2Events(v2, request, indexOf(response));
      const problem = difference(isOpen ? due : due.slice(0, events.length), events);
      world.count('v2 watches judged by the model');
      if (problem)
        world.report(
          'model-watch',
          `events${problem}\nwatch on ${node.name} at v2 index ${indexOf(response)}: ${show(request)}`,
        );
    });
  };
  world.onNode(node, judge, WATCH_MS);
}
