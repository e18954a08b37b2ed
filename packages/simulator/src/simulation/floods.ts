// Bursts of pipelined requests from new connections, which fill the member's queues and its prefix quota. Most have no deadline,
// so that a request which the member forgets is still waiting at the end of the run.
import { EtcdError } from '@quorate/base';
import { type ResponseHeader, services } from '@quorate/proto';
import { ClientCalls } from './client-calls.ts';
import type { Draw } from './draw.ts';
import { deletion, put, putAll, range, swap, watch } from './requests.ts';
import { drawClientKind, PASSWORD, SimClient } from './sim-client.ts';
import type { SimNode } from './sim-node.ts';
import type { World } from './world.ts';

const { KV, Auth, Watch, Activity } = services;
const KEYS = 30;
/** The first operation number of the floods. It is above the numbers of all other operations. */
const FIRST_NUMBER = 1_000_000;

export class Floods {
  readonly #world: World;
  readonly #calls: ClientCalls;
  #number = FIRST_NUMBER;

  constructor(world: World) {
    this.#world = world;
    this.#calls = new ClientCalls(world);
  }

  start(node: SimNode, draw: Draw): void {
    const world = this.#world;
    if (node.router === undefined) return;
    // The writes of a flood would overshoot a tiny backend quota by more than its checker allows.
    const weights = {
      write: world.settings.quotaBytes > 0 ? 0 : 5,
      read: 2,
      watch: 1,
      login: 2 * Math.sign(world.settings.tenants),
    };
    for (let connections = draw.whole(1, 3); connections > 0; connections--) {
      const client = new SimClient(world, `flood${this.#number++ - FIRST_NUMBER}`, drawClientKind(draw));
      const kind = draw.weighted(weights);
      for (let left = draw.whole(10, 30); left > 0; left--) {
        if (kind === 'write') this.#write(client, node, draw);
        else if (kind === 'read') this.#read(client, node, draw);
        else if (kind === 'login') this.#logIn(client, node, draw);
        else client.request(Watch.Watch, watch('flood/', 'flood0', 0), { node, respond() {} });
      }
      if (draw.chance(0.2)) client.request(Activity.Top, {}, { node, respond() {} });
    }
  }

  #write(client: SimClient, node: SimNode, draw: Draw): void {
    const calls = this.#calls;
    const number = this.#number++;
    const key = `flood/${draw.whole(1, KEYS)}`;
    const value = `v${number}${draw.chance(0.1) ? `-${'x'.repeat(1000)}` : ''}`;
    const kind = draw.weighted({ put: 20, multi: 3, swap: 3, deleteRange: 1 }) ?? 'put';
    const timeoutMs = draw.chance(0.1) ? draw.exponential(100) : Number.POSITIVE_INFINITY;
    const asked = calls.begin(client, number, kind, `${kind} ${key}`, node, timeoutMs);
    const { operation } = asked;
    const done = ({
      header,
      succeeded,
    }: {
      header: ResponseHeader | undefined;
      succeeded?: boolean;
    }): void => {
      operation.revision = header?.revision ?? 0;
      if (succeeded === false) operation.values = [];
      asked.settle('ok', `revision ${operation.revision}`);
    };
    operation.values = kind === 'deleteRange' ? [] : [value];
    if (kind === 'put') calls.call(asked, KV.Put, put(key, value), done);
    else if (kind === 'deleteRange') calls.call(asked, KV.DeleteRange, deletion(key, 'flood0'), done);
    else
      calls.call(asked, KV.Txn, kind === 'swap' ? swap(key, undefined, value) : putAll([[key, value]]), done);
  }

  #read(client: SimClient, node: SimNode, draw: Draw): void {
    let checkReadPath: (() => void) | undefined;
    client.request(KV.Range, range(`flood/${draw.whole(1, KEYS)}`), {
      node,
      arrived: (connection) => {
        checkReadPath = this.#world.readArrived(connection.node);
      },
      respond: (outcome) => {
        if (!(outcome instanceof EtcdError)) checkReadPath?.();
      },
    });
  }

  #logIn(client: SimClient, node: SimNode, draw: Draw): void {
    const password = draw.chance(0.8) ? 'wrong' : PASSWORD;
    const respond = (outcome: unknown): void => {
      if (password !== PASSWORD && !(outcome instanceof EtcdError))
        this.#world.report('login', 'a wrong password was accepted');
    };
    client.request(Auth.Authenticate, { name: 'root', password }, { node, respond });
  }
}
