// The clients that draw their requests from the whole API. The model judges every response.
import { EtcdError } from '@quorate/base';
import { type MessageValue, type RangeStreamResponse, services } from '@quorate/proto';
import { fromPlain, mergeChunks, methodNamed } from '../drawn/messages.ts';
import { type Scope, USERS } from '../drawn/scope.ts';
import { drawV2 } from '../drawn/v2-requests.ts';
import { V3Requests } from '../drawn/v3-requests.ts';
import type { Call, V3Method } from '../model/model.ts';
import { flatten, needsSpace, type Op } from '../model/validation.ts';
import type { ModelChecker } from './checkers/model/responses.ts';
import type { ClientCall, ClientCalls } from './client-calls.ts';
import { Draw } from './draw.ts';
import { sendDrawnV2 } from './drawn-v2.ts';
import { DrawnWatches } from './drawn-watches.ts';
import { streamEnded } from './sim-call.ts';
import { drawClientKind, SimClient } from './sim-client.ts';
import type { SimNode } from './sim-node.ts';
import type { World } from './world.ts';

export class DrawnClients {
  readonly #world: World;
  readonly #model: ModelChecker;
  readonly #calls: ClientCalls;
  readonly #scope: Scope;
  /** A client and a Watch stream for each user, with root first. Each user has a certificate. */
  readonly #users: { readonly client: SimClient; readonly watches: DrawnWatches }[];

  constructor(world: World, model: ModelChecker, calls: ClientCalls) {
    this.#world = world;
    this.#model = model;
    this.#calls = calls;
    this.#scope = {
      isShared: true,
      ttls: [1, 8, 12, 12],
      maxValueBytes: world.settings.quotaBytes > 0 ? 200 : 3000,
    };
    this.#users = ['root', ...USERS].map((user) => {
      const { retries } = drawClientKind(new Draw(world.seed, `kind of ${user}`));
      const client = new SimClient(world, user, { retries, credentials: 'certificate', user });
      return { client, watches: new DrawnWatches(world, model, client) };
    });
  }

  /** What a watch has yet to deliver, if anything. */
  outstanding(): string | undefined {
    return this.#users.map(({ watches }) => watches.outstanding()).find(Boolean);
  }

  /** @param begin starts an operation for the ordinary client whose request this one replaces */
  send(node: SimNode, draw: Draw, begin: (text: string) => ClientCall): void {
    const { profile, tenants, quotaBytes } = this.#world.settings;
    const state = this.#model.replay.newest;
    const isWatched = this.#users.some(({ watches }) => watches.count > 2);
    const hasGrants = USERS.every((user) =>
      state.auth.users.get(user)?.some((role) => state.auth.roles.get(role)?.length),
    );
    const kind = draw.weighted({
      data: 12,
      watch: isWatched ? 1 : 5,
      v2: profile === 'v2' ? 40 : 3,
      auth: Math.sign(tenants) * (hasGrants ? 2 : 20),
    });
    const isRoot = !state.auth.enabled || draw.chance(kind === 'auth' ? 0.85 : 0.1);
    const { client, watches } = isRoot ? this.#users[0]! : draw.pick(this.#users);
    const requests = new V3Requests(draw, state, this.#scope, client.name);
    const send = (call: Call<V3Method>): void => {
      const asked = begin(`${call.method} as ${call.user}`);
      asked.client = client;
      this.#call(asked, call);
    };
    if (kind === 'data') send(requests.compare());
    if (kind === 'watch') watches.send(node, requests.watch(), draw);
    else if (kind === 'v2') {
      const request = drawV2(draw, state, this.#scope);
      const asked = begin(`v2 ${request.method} ${request.path}`);
      sendDrawnV2(this.#world, this.#calls, asked, request, draw);
    } else {
      const call = kind === 'auth' ? requests.auth() : requests.data();
      if (quotaBytes === 0 || !escapesAlarm(call)) send(call);
    }
  }

  #call(asked: ClientCall, call: Call<V3Method>): void {
    const { compaction } = this.#world;
    const method = methodNamed(call.method);
    const request = fromPlain<MessageValue>(method.request, call.request);
    if (call.method === 'Compact')
      compaction.asked = Math.max(compaction.asked, call.request['revision'] as number);
    // The quota's checker needs the size of a write.
    const ops =
      call.method === 'Txn'
        ? flatten({ requestTxn: call.request } as Op)
        : [{ requestPut: call.request } as Op];
    asked.operation.putBytes = ops.flatMap(({ requestPut }) => requestPut?.value?.length ?? []);
    if (call.method === 'RangeStream') this.#stream(asked, call);
    else this.#calls.call(asked, method, request, () => asked.settle('ok', ''));
  }

  #stream(asked: ClientCall, call: Call): void {
    const { client, node } = asked;
    const { RangeStream } = services.KV;
    const exchange = this.#model.sent(call);
    const chunks: RangeStreamResponse[] = [];
    exchange.arrivedIndex = node.member?.appliedIndex() ?? 0;
    asked.call.cancel = client
      .connect(node)
      ?.open(RangeStream, fromPlain(RangeStream.request, call.request), {
        headers: client.headers({}),
        respond: (outcome) => {
          if (outcome instanceof EtcdError) {
            const isComplete = outcome === streamEnded;
            this.#model.responded(exchange, node, isComplete ? mergeChunks(chunks) : outcome);
            asked.settle(isComplete ? 'ok' : 'refused', outcome.message);
          } else chunks.push(outcome);
        },
      }).cancel;
    if (asked.call.cancel === undefined) asked.settle('refused', 'connection refused');
  }
}

/** As in etcd 3.7.0, a txn whose puts are all nested is applied under a NOSPACE alarm, which the quota's checker would report. */
function escapesAlarm({ method, request }: Call): boolean {
  const op = { requestTxn: request } as Op;
  return method === 'Txn' && !needsSpace(op) && flatten(op).some(({ requestPut }) => requestPut);
}
