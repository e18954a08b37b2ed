// The clients' workload. Each client sends requests to some member at random times. Every v3
// response is checked at once against the revision log.

import { EtcdError, errors, latin1Key } from '@quorate/base';
import {
  type DeleteRangeResponse,
  KeyValue,
  type RangeRequest,
  type RangeResponse,
  type ResponseHeader,
  services,
  type TxnResponse,
} from '@quorate/proto';
import { AnswerJudge } from './checkers/answers.ts';
import type { TrackedLease } from './checkers/leases.ts';
import { type ClientCall, ClientCalls } from './client-calls.ts';
import { Draw } from './draw.ts';
import { DrawnClients } from './drawn-clients.ts';
import type { Operation } from './history.ts';
import { afterActivity } from './phases.ts';
import { deletion, op, optionRange, optionText, put, putAll, range, swap } from './requests.ts';
import type { OperationKind } from './settings.ts';
import { drawClientKind, SimClient } from './sim-client.ts';
import type { SimNode } from './sim-node.ts';
import { V2Client } from './v2-client.ts';
import type { World } from './world.ts';

const { KV, Lease } = services;

/** The operations on a set of keys before the next set is used, which keeps each key's history short. */
const OPERATIONS_PER_KEY = 40;

interface Response {
  readonly header: ResponseHeader | undefined;
}

export class Clients {
  readonly drawn: DrawnClients | undefined;
  readonly #world: World;
  /** Members with a probe in flight. More probes would overload a log that replicates one entry per round trip. */
  readonly #probed = new WeakSet<object>();
  readonly #answers: AnswerJudge;
  #number = 0;
  #stopped = false;
  readonly #leases: (TrackedLease | undefined)[] = [];
  readonly #homes: number[] = [];
  readonly #clients: SimClient[] = [];
  readonly #calls: ClientCalls;
  readonly #v2: V2Client;

  constructor(world: World) {
    this.#world = world;
    this.#answers = new AnswerJudge(world.log, world.report);
    this.#calls = new ClientCalls(world);
    this.drawn = world.model && new DrawnClients(world, world.model, this.#calls);
    this.#v2 = new V2Client(world, this.#calls);
  }

  /** The values of acknowledged in-order v2 creations. */
  get posted(): readonly string[] {
    return this.#v2.posted;
  }

  start(): void {
    const { settings, seed } = this.#world;
    for (let client = 0; client < settings.clients; client++) {
      const draw = new Draw(seed, 'client', client);
      this.#homes.push(draw.whole(0, settings.members - 1));
      const kind = drawClientKind(draw);
      // Every second client stays with its member when it retries, so that a partition can confine it to one side.
      const retries = client % 2 === 0 && kind.retries === 'next' ? 'same' : kind.retries;
      this.#clients.push(new SimClient(this.#world, `client${client}`, { ...kind, retries }));
      this.#leases.push(undefined);
      this.#think(client, draw);
    }
  }

  stop(): void {
    this.#stopped = true;
  }

  #think(client: number, draw: Draw): void {
    const { scheduler, settings } = this.#world;
    scheduler.at(
      afterActivity(settings, scheduler.nowMs, draw.exponential(settings.thinkMeanMs)),
      undefined,
      () => {
        if (this.#stopped) return;
        if (this.#calls.inFlight(this.#clients[client]!) < settings.pipeline) this.#next(client);
        this.#think(client, draw);
      },
    );
  }

  #next(client: number): void {
    const { seed, settings, nodes } = this.#world;
    const number = this.#number++;
    const draw = new Draw(seed, 'operation', number);
    const kind = draw.weighted(settings.operations);
    if (kind === undefined || settings.skipOperations.includes(number)) return;
    if (draw.chance(0.1)) this.#homes[client] = draw.whole(0, nodes.length - 1);
    const { pinned } = this.#world.faults;
    const reachable = client % 2 === 0 && pinned.length > 0 ? pinned : nodes;
    const node = reachable[(this.#homes[client] as number) % reachable.length] as SimNode;
    const drawn = new Draw(seed, 'drawn', number).chance(settings.drawnShare) ? this.drawn : undefined;
    const name = drawn ? 'drawn' : kind;
    const begin = (text: string): ClientCall =>
      this.#calls.begin(this.#clients[client]!, number, name, text, node, draw.between(500, 12_000));
    this.#world.count(`operation ${name}`);
    if (drawn) drawn.send(node, draw, begin);
    else this.#ask(client, number, kind, begin, draw);
  }

  #key(number: number, draw: Draw): string {
    const { keys } = this.#world.settings;
    return `${this.#epoch(number)}/k${draw.whole(0, keys - 1)}`;
  }

  #epoch(number: number): string {
    return `e${String(Math.floor(number / (this.#world.settings.keys * OPERATIONS_PER_KEY))).padStart(4, '0')}`;
  }

  #keys(number: number): string[] {
    return Array.from({ length: this.#world.settings.keys }, (_, at) => `${this.#epoch(number)}/k${at}`);
  }

  #ask(client: number, number: number, kind: OperationKind, begin: (text: string) => ClientCall, draw: Draw) {
    const key = this.#key(number, draw);
    const value = `v${number}${draw.chance(0.05) ? `-${'x'.repeat(draw.whole(100, 3000))}` : ''}`;
    const { log } = this.#world;
    switch (kind) {
      case 'put': {
        const asked = begin(`put ${key}=${value.slice(0, 12)}`);
        asked.operation.values = [value];
        asked.operation.registers.push({ key, kind: 'write', value, result: { ok: true } });
        return this.#calls.call(asked, KV.Put, put(key, value), (response) => this.#changed(asked, response));
      }
      case 'get': {
        const asked = begin(`get ${key}`);
        asked.operation.registers.push({ key, kind: 'read' });
        return this.#read(asked, range(key), true);
      }
      case 'serializableGet':
        return this.#read(begin(`serializable get ${key}`), range(key), false);
      case 'range': {
        const asked = begin(`range ${this.#epoch(number)}/`);
        for (const one of this.#keys(number)) asked.operation.registers.push({ key: one, kind: 'read' });
        return this.#read(asked, range(`${this.#epoch(number)}/`, `${this.#epoch(number)}0`), true);
      }
      case 'oldRange': {
        const revision = Math.max(1, log.last - draw.whole(0, 30));
        const asked = begin(`range at ${revision}`);
        return this.#read(asked, range(`${this.#epoch(number)}/`, `${this.#epoch(number)}0`, revision), true);
      }
      case 'rangeOptions': {
        const request = optionRange(`${this.#epoch(number)}/`, `${this.#epoch(number)}0`, log.last, draw);
        const linearizable = draw.chance(0.8);
        return this.#read(begin(`range with ${optionText(request)}`), request, linearizable);
      }
      case 'delete': {
        const asked = begin(`delete ${key}`);
        asked.operation.registers.push({ key, kind: 'remove' });
        return this.#calls.call(asked, KV.DeleteRange, deletion(key), (response) =>
          this.#deleted(asked, response, key, ''),
        );
      }
      case 'deleteRange': {
        const asked = begin(`delete ${this.#epoch(number)}/`);
        for (const one of this.#keys(number)) asked.operation.registers.push({ key: one, kind: 'remove' });
        const start = `${this.#epoch(number)}/`;
        const end = `${this.#epoch(number)}0`;
        return this.#calls.call(asked, KV.DeleteRange, deletion(start, end), (response) =>
          this.#deleted(asked, response, start, end),
        );
      }
      case 'swap': {
        const current = log.stateAt(key, log.last)?.value;
        const expected = draw.chance(0.8) ? current : undefined;
        const asked = begin(`swap ${key} ${expected?.slice(0, 12)} for ${value.slice(0, 12)}`);
        asked.operation.values = [value];
        asked.operation.registers.push({
          key,
          kind: 'swap',
          value,
          ...(expected === undefined ? {} : { expected }),
        });
        return this.#calls.call(asked, KV.Txn, swap(key, expected, value), (response) =>
          this.#swapped(asked, response),
        );
      }
      case 'multi': {
        const chosen = [...new Set([key, this.#key(number, draw), this.#key(number, draw)])];
        const pairs = chosen.map((one, at): [string, string] => [one, `${value}.${at}`]);
        const asked = begin(`put ${chosen.join(' and ')}`);
        asked.operation.values = pairs.map(([, one]) => one);
        for (const [one, text] of pairs)
          asked.operation.registers.push({ key: one, kind: 'write', value: text, result: { ok: true } });
        return this.#calls.call(asked, KV.Txn, putAll(pairs), (response) => this.#changed(asked, response));
      }
      case 'lease':
        return this.#lease(client, number, begin, draw);
      default:
        return this.#v2.send(kind, `/${this.#key(number, draw)}`, value, begin, draw);
    }
  }

  /** The response to a write that certainly created its own revision. */
  #changed(asked: ClientCall, response: Response): void {
    const { operation } = asked;
    operation.revision = revisionOf(response);
    this.#answers.change(operation, operation.revision);
    asked.settle('ok', `revision ${operation.revision}`);
  }

  #deleted(asked: ClientCall, response: DeleteRangeResponse, start: string, end: string) {
    const { operation } = asked;
    const [revision, { deleted }] = [revisionOf(response), response];
    const found = new Set(response.prevKvs.map(({ key }) => latin1Key(key)));
    for (const register of operation.registers) register.result = { ok: found.has(register.key) };
    operation.revision = revision;
    this.#answers.deletion(operation, { start, end }, { ...response, revision });
    asked.settle('ok', `deleted ${deleted} at ${revision}`);
  }

  #swapped(asked: ClientCall, response: TxnResponse) {
    const { operation } = asked;
    const [revision, { succeeded }] = [revisionOf(response), response];
    const register = operation.registers[0] as Operation['registers'][number];
    operation.revision = revision;
    if (succeeded) {
      register.result = { ok: true };
      this.#answers.swap(operation, register, { succeeded, revision, seen: undefined });
      return asked.settle('ok', `revision ${revision}`);
    }
    operation.values = [];
    const read = response.responses[0]?.responseRange;
    if (read === undefined)
      this.#world.report('swap', `#${operation.number} ${operation.text} lacks the response to its range`);
    const kv = read?.kvs[0];
    const seen = kv && latin1Key(kv.value);
    register.result = { ok: false, seen };
    this.#answers.swap(operation, register, { succeeded, revision, seen });
    asked.settle('ok', `found ${seen?.slice(0, 12)} at ${revision}`);
  }

  #read(asked: ClientCall, request: RangeRequest, linearizable: boolean) {
    let checkReadPath: (() => void) | undefined;
    const respond = (outcome: RangeResponse | EtcdError): void => {
      if (outcome instanceof EtcdError) {
        this.#judgeRefusal(asked, request, outcome, linearizable);
        this.#calls.fail(asked, outcome);
      } else {
        checkReadPath?.();
        this.#judgeRange(asked, request, outcome, linearizable);
      }
    };
    this.#calls.dispatch(asked, KV.Range, { ...request, serializable: !linearizable }, respond, () => {
      if (linearizable) checkReadPath = this.#world.readArrived(asked.node);
    });
  }

  #judgeRefusal(asked: ClientCall, request: RangeRequest, error: unknown, linearizable: boolean): void {
    const { report, compaction } = this.#world;
    const { operation } = asked;
    if (error === errors.compacted && request.revision >= compaction.asked) {
      report(
        'range',
        `#${operation.number} ${operation.text}: compacted, but nobody asked for more than ${compaction.asked}`,
      );
    }
    if (error === errors.futureRevision && linearizable && request.revision <= operation.floor) {
      report(
        'range',
        `#${operation.number} ${operation.text}: future revision, but ${operation.floor} was there before`,
      );
    }
  }

  #judgeRange(
    asked: ClientCall,
    request: RangeRequest,
    response: RangeResponse,
    linearizable: boolean,
  ): void {
    const { operation } = asked;
    const question = {
      start: latin1Key(request.key),
      end: latin1Key(request.rangeEnd),
      revision: request.revision,
      linearizable,
      ...(operation.kind === 'rangeOptions' ? { options: request } : {}),
    };
    const revision = revisionOf(response);
    const kvs = response.kvs.map((kv) => KeyValue.encode(kv));
    this.#answers.range(operation, question, { ...response, revision, kvs });
    operation.revision = revision;
    const found = new Map(response.kvs.map(({ key, value }) => [latin1Key(key), latin1Key(value)]));
    for (const register of operation.registers) register.result = { ok: true, seen: found.get(register.key) };
    asked.settle('ok', `${kvs.length} keys at ${revision}`);
  }

  #lease(client: number, number: number, begin: (text: string) => ClientCall, draw: Draw) {
    const { leases, scheduler } = this.#world;
    const lease = this.#leases[client];
    if (lease === undefined) {
      const ttl = draw.whole(1, 12);
      const asked = begin(`grant ${ttl} s`);
      const id = BigInt(number + 1);
      return this.#calls.call(asked, Lease.LeaseGrant, { ID: id, TTL: ttl }, ({ ID, TTL }) => {
        if (TTL < ttl)
          this.#world.report('lease-safety', `a lease of ${ttl} s was asked for and ${TTL} s granted`);
        this.#leases[client] = leases.granted(ID, TTL * 1000, asked.operation.invokedMs);
        asked.settle('ok', `lease ${ID} of ${TTL} s`);
      });
    }
    const what = draw.weighted({ keepAlive: 6, put: 3, revoke: 0.5, forget: 0.5, timeToLive: 1 });
    switch (what) {
      case 'put': {
        const key = `lease/${lease.id}/${draw.whole(0, 2)}`;
        const value = `v${number}`;
        const asked = begin(`put ${key} under lease`);
        asked.operation.values = [value];
        return this.#calls.call(asked, KV.Put, put(key, value, lease.id), (response) =>
          this.#changed(asked, response),
        );
      }
      case 'revoke': {
        lease.revoking = true;
        this.#leases[client] = undefined;
        const asked = begin(`revoke ${lease.id}`);
        return this.#calls.call(asked, Lease.LeaseRevoke, { ID: lease.id }, () => asked.settle('ok', ''));
      }
      case 'timeToLive': {
        const asked = begin(`time to live of ${lease.id}`);
        return this.#calls.callLeader(
          asked,
          Lease.LeaseTimeToLive,
          { ID: lease.id, keys: true },
          ({ TTL }) => {
            if (TTL < 0) leases.missing(lease, scheduler.nowMs);
            asked.settle('ok', `${TTL} s`);
          },
        );
      }
      case 'forget':
        this.#leases[client] = undefined;
        return;
      default: {
        const asked = begin(`keep ${lease.id} alive`);
        return this.#calls.callLeader(asked, Lease.LeaseKeepAlive, { ID: lease.id }, ({ TTL }) => {
          if (TTL > 0) lease.renewedMs = Math.max(lease.renewedMs, asked.operation.invokedMs);
          else {
            leases.missing(lease, scheduler.nowMs);
            if (this.#leases[client] === lease) this.#leases[client] = undefined;
          }
          asked.settle('ok', `${TTL} s`);
        });
      }
    }
  }

  /** A write at the end of the run, which tests whether a member serves. */
  probe(node: SimNode, number: number, done: () => void): void {
    const { member } = node;
    if (member === undefined || this.#probed.has(member)) return;
    this.#probed.add(member);
    const life = node.life;
    this.#world.onNode(node, () => {
      const request = op('put', put(`probe/${node.name}`, `probe${number}`));
      member.propose(
        { ...request, requester: member.auth.asRoot() },
        {
          cancelled: false,
          done: () => {
            if (node.life === life && !node.disk.crashed) done();
          },
          failed: () => this.#probed.delete(member),
        },
      );
    });
  }
}

function revisionOf({ header }: Response): number {
  return header?.revision ?? 0;
}
