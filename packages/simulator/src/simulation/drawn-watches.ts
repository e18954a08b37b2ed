// One client's Watch stream, on which it sends drawn requests. It stalls now and then, so that its watches fall behind.
import { EtcdError } from '@quorate/base';
import { services, WatchRequest } from '@quorate/proto';
import { fromPlain, toPlain } from '../drawn/messages.ts';
import type { Plain } from '../model/expected.ts';
import { WatchStreamModel } from '../model/watch-stream.ts';
import type { ModelChecker } from './checkers/model/responses.ts';
import type { OpenCall } from './connection.ts';
import type { Draw } from './draw.ts';
import type { SimClient } from './sim-client.ts';
import type { SimNode } from './sim-node.ts';
import type { World } from './world.ts';

const MAX_WATCHES = 6;

export class DrawnWatches {
  readonly #world: World;
  readonly #checker: ModelChecker;
  readonly #client: SimClient;
  #stream:
    | { readonly node: SimNode; readonly call: OpenCall<WatchRequest>; readonly model: WatchStreamModel }
    | undefined;

  constructor(world: World, checker: ModelChecker, client: SimClient) {
    this.#world = world;
    this.#checker = checker;
    this.#client = client;
  }

  get count(): number {
    return this.#stream?.model.openIds.length ?? 0;
  }

  /** @param node where to open a stream if there is none */
  send(node: SimNode, request: Plain<WatchRequest>, draw: Draw): void {
    const message = fromPlain<WatchRequest>(WatchRequest, request);
    if (this.#stream !== undefined && this.count < MAX_WATCHES) this.#stream.call.send(message);
    else if (request.createRequest !== undefined) this.#open(node, message);
    else return;
    const stream = this.#stream;
    stream?.model.sent(request, this.#checker.replay.indexOf(stream.node.member?.appliedIndex()));
    if (stream === undefined || !draw.chance(0.2)) return;
    stream.call.stall();
    this.#world.after(draw.between(10, 2000), stream.call.drain);
  }

  /** What a current member has yet to deliver, if anything. */
  outstanding(): string | undefined {
    const stream = this.#stream;
    const missing = stream && this.#world.nodes.includes(stream.node) ? stream.model.outstanding : undefined;
    return missing && `${this.#client.name} has not received ${missing}`;
  }

  #open(node: SimNode, first: WatchRequest): void {
    const client = this.#client;
    const model = new WatchStreamModel(this.#checker.replay.states, client.name);
    this.#stream?.call.cancel();
    const call = client.connect(node)?.open(services.Watch.Watch, first, {
      headers: client.headers({}),
      respond: (outcome) => {
        if (outcome instanceof EtcdError) {
          this.#stream = undefined;
          return;
        }
        this.#checker.afterApply(node, () => {
          const problem = model.received(toPlain(outcome));
          this.#world.count('watch responses judged by the model');
          if (problem) this.#world.report('model-watch', `${client.name} on ${node.name}: ${problem}`);
        });
      },
    });
    this.#stream = call && { node, call, model };
  }
}
