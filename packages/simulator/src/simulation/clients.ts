// Clients: each asks for something now and then, of some member, waits for the answer up to its own deadline, and never
// asks twice for the same write. What it was told is judged at once against the log of revisions.
import { EtcdError, errors, latin1Key } from '@quorate/base';
import {
  type DeleteRangeResponse,
  KeyValue,
  type MethodInfo,
  type RangeRequest,
  type RangeResponse,
  type ResponseHeader,
  services,
  type TxnResponse,
} from '@quorate/proto';
import type { ApplyResult, Member, V2Result } from '@quorate/server';
import { AnswerJudge } from './checkers/answers.ts';
import type { TrackedLease } from './checkers/leases.ts';
import { Draw } from './draw.ts';
import { type Operation, writtenValues } from './history.ts';
import { afterActivity } from './phases.ts';
import { deletion, op, optionRange, optionText, put, putAll, range, swap, v2 } from './requests.ts';
import type { OperationKind } from './settings.ts';
import type { SimNode } from './sim-node.ts';
import type { World } from './world.ts';

const { KV, Lease } = services;

/** Errors that say for certain that nothing was or will be done. */
const REFUSALS: ReadonlySet<string> = new Set([
  errors.tooManyRequests.message,
  errors.requestTooLarge.message,
  errors.leaderChanged.message,
  errors.leaseNotFound.message,
  errors.userEmpty.message,
  errors.authOldRevision.message,
  errors.compacted.message,
  errors.futureRevision.message,
  errors.notSupportedForLearner.message,
]);
/** Operations on a set of keys before others are used: keeps the histories of single keys short. */
const OPERATIONS_PER_KEY = 40;

interface Asked {
  readonly operation: Operation;
  readonly node: SimNode;
  /** Ends the operation, unless that has happened. */
  readonly settle: (outcome: 'ok' | 'refused' | 'unknown', answer: string) => void;
  /** `cancel` ends the call on the member once the client no longer waits. */
  readonly call: { cancel: (() => void) | undefined };
}

interface Response {
  readonly header: ResponseHeader | undefined;
}

export class Clients {
  readonly #world: World;
  readonly #answers: AnswerJudge;
  #number = 0;
  #stopped = false;
  readonly #leases: (TrackedLease | undefined)[] = [];
  readonly #homes: number[] = [];
  readonly #inFlight: number[] = [];
  /** Last value known of a v2 key. */
  readonly #v2Known = new Map<string, string>();
  /** v2 values of in-order creations that were acknowledged. */
  readonly posted: string[] = [];

  constructor(world: World) {
    this.#world = world;
    this.#answers = new AnswerJudge(world.log, world.report);
  }

  start(): void {
    const { settings, seed } = this.#world;
    for (let client = 0; client < settings.clients; client++) {
      const draw = new Draw(seed, 'client', client);
      this.#homes.push(draw.whole(0, settings.members - 1));
      this.#inFlight.push(0);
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
        if ((this.#inFlight[client] as number) < settings.pipeline) this.#next(client);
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
    this.#world.count(`operation ${kind}`);
    this.#ask(client, number, kind, node, draw);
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

  #ask(client: number, number: number, kind: OperationKind, node: SimNode, draw: Draw) {
    const key = this.#key(number, draw);
    const value = `v${number}${draw.chance(0.05) ? `-${'x'.repeat(draw.whole(100, 3000))}` : ''}`;
    const { log } = this.#world;
    const begin = (text: string): Asked => this.#begin(client, number, kind, text, node, draw);
    switch (kind) {
      case 'put': {
        const asked = begin(`put ${key}=${value.slice(0, 12)}`);
        asked.operation.values = [value];
        asked.operation.registers.push({ key, kind: 'write', value, result: { ok: true } });
        return this.#call(asked, KV.Put, put(key, value), draw, (response) => this.#changed(asked, response));
      }
      case 'get': {
        const asked = begin(`get ${key}`);
        asked.operation.registers.push({ key, kind: 'read' });
        return this.#read(asked, range(key), draw, true);
      }
      case 'serializableGet':
        return this.#read(begin(`serializable get ${key}`), range(key), draw, false);
      case 'range': {
        const asked = begin(`range ${this.#epoch(number)}/`);
        for (const one of this.#keys(number)) asked.operation.registers.push({ key: one, kind: 'read' });
        return this.#read(asked, range(`${this.#epoch(number)}/`, `${this.#epoch(number)}0`), draw, true);
      }
      case 'oldRange': {
        const revision = Math.max(1, log.last - draw.whole(0, 30));
        const asked = begin(`range at ${revision}`);
        return this.#read(
          asked,
          range(`${this.#epoch(number)}/`, `${this.#epoch(number)}0`, revision),
          draw,
          true,
        );
      }
      case 'rangeOptions': {
        const request = optionRange(`${this.#epoch(number)}/`, `${this.#epoch(number)}0`, log.last, draw);
        const linearizable = draw.chance(0.8);
        return this.#read(begin(`range with ${optionText(request)}`), request, draw, linearizable);
      }
      case 'delete': {
        const asked = begin(`delete ${key}`);
        asked.operation.registers.push({ key, kind: 'remove' });
        return this.#call(asked, KV.DeleteRange, deletion(key), draw, (response) =>
          this.#deleted(asked, response, key, ''),
        );
      }
      case 'deleteRange': {
        const asked = begin(`delete ${this.#epoch(number)}/`);
        for (const one of this.#keys(number)) asked.operation.registers.push({ key: one, kind: 'remove' });
        const start = `${this.#epoch(number)}/`;
        const end = `${this.#epoch(number)}0`;
        return this.#call(asked, KV.DeleteRange, deletion(start, end), draw, (response) =>
          this.#deleted(asked, response, start, end),
        );
      }
      case 'swap': {
        const current = log.stateAt(key, log.last)?.value;
        const expected = draw.chance(0.8) ? current : undefined;
        const asked = begin(`swap ${key} ${expected?.slice(0, 12)} for ${value.slice(0, 12)}`);
        asked.operation.registers.push({
          key,
          kind: 'swap',
          value,
          ...(expected === undefined ? {} : { expected }),
        });
        return this.#call(asked, KV.Txn, swap(key, expected, value), draw, (response) =>
          this.#swapped(asked, response, value),
        );
      }
      case 'multi': {
        const chosen = [...new Set([key, this.#key(number, draw), this.#key(number, draw)])];
        const pairs = chosen.map((one, at): [string, string] => [one, `${value}.${at}`]);
        const asked = begin(`put ${chosen.join(' and ')}`);
        asked.operation.values = pairs.map(([, one]) => one);
        for (const [one, text] of pairs)
          asked.operation.registers.push({ key: one, kind: 'write', value: text, result: { ok: true } });
        return this.#call(asked, KV.Txn, putAll(pairs), draw, (response) => this.#changed(asked, response));
      }
      case 'lease':
        return this.#lease(client, number, begin, draw);
      default:
        return this.#v2(number, kind, begin, draw, value);
    }
  }

  #begin(
    client: number,
    number: number,
    kind: Operation['kind'],
    text: string,
    node: SimNode,
    draw: Draw,
  ): Asked {
    const { history, scheduler, log } = this.#world;
    const operation: Operation = {
      number,
      kind,
      text,
      node: node.name,
      invokedMs: scheduler.nowMs,
      invoked: history.nextOrder(),
      completed: Number.POSITIVE_INFINITY,
      completedMs: Number.POSITIVE_INFINITY,
      outcome: 'pending',
      answer: '',
      floor: log.last,
      revision: 0,
      values: [],
      registers: [],
    };
    history.operations.push(operation);
    this.#inFlight[client]!++;
    const call: Asked['call'] = { cancel: undefined };
    const settle = (outcome: 'ok' | 'refused' | 'unknown', answer: string): void => {
      if (operation.outcome !== 'pending') return;
      operation.outcome = outcome;
      operation.answer = answer;
      operation.completed = history.nextOrder();
      operation.completedMs = scheduler.nowMs;
      call.cancel?.();
      this.#inFlight[client]!--;
      this.#world.count(`answer ${outcome}`);
      this.#world.trace(
        `client${client}`,
        `#${number} ${text} on ${node.name} since ${operation.invokedMs.toFixed(1)}: ${outcome} ${answer}`,
      );
    };
    scheduler.after(draw.between(500, 12_000), () => settle('unknown', 'client gave up'));
    return { operation, node, settle, call };
  }

  /** Carries the request to the member: it may come too late, or never. */
  #deliver(asked: Asked, draw: Draw, arrive: (member: Member) => void) {
    const { node } = asked;
    if (!node.isUp) return asked.settle('refused', 'connection refused');
    const delayMs = draw.chance(0.5) ? 0 : draw.exponential(2);
    this.#world.onNode(
      node,
      () => {
        if (asked.operation.outcome !== 'pending') return asked.settle('refused', 'too late');
        if (node.member === undefined) return;
        this.#world.quota.measure(node);
        arrive(node.member);
      },
      delayMs,
    );
  }

  /** An answer leaves the member; it says nothing if the power has gone meanwhile. */
  #isAlive(asked: Asked, life: number): boolean {
    return (
      !asked.node.disk.crashed && asked.node.clock.life === life && asked.operation.outcome === 'pending'
    );
  }

  #fail(asked: Asked, error: unknown): void {
    if (!(error instanceof EtcdError)) {
      this.#world.report(
        'exception',
        `#${asked.operation.number} ${asked.operation.text}: ${String((error as Error)?.stack ?? error)}`,
      );
      return;
    }
    this.#world.quota.failed(asked.operation, asked.node, error);
    const isRefusal = REFUSALS.has(error.message) || (error === errors.noSpace && !this.#isApplied(asked));
    asked.settle(isRefusal ? 'refused' : 'unknown', error.message);
  }

  /** A write that goes over the quota is applied, and its owner told all the same that there is no space. */
  #isApplied({ operation }: Asked): boolean {
    const { log } = this.#world;
    return writtenValues(operation).some((value) => log.putsOf(value).length > 0);
  }

  /** Sends a v3 request through the member's dispatcher. Every other one requires a leader. */
  #call<Request, Result>(
    asked: Asked,
    method: MethodInfo<Request, Result>,
    request: Request,
    draw: Draw,
    done: (response: Result) => void,
  ): void {
    this.#deliver(asked, draw, () =>
      this.#dispatch(asked, method, request, (outcome) =>
        outcome instanceof EtcdError ? this.#fail(asked, outcome) : done(outcome),
      ),
    );
  }

  #dispatch<Request, Result>(
    asked: Asked,
    method: MethodInfo<Request, Result>,
    request: Request,
    respond: (outcome: Result | EtcdError) => void,
  ): void {
    const { operation, call } = asked;
    const options = { requiresLeader: operation.number % 2 === 0 };
    call.cancel = this.#world.api(asked.node).call(method, request, options, (outcome) => {
      if (operation.outcome === 'pending') respond(outcome);
    });
    if (operation.outcome !== 'pending') call.cancel();
  }

  /** The answer of a write that certainly made a revision of its own. */
  #changed(asked: Asked, response: Response): void {
    const { operation } = asked;
    operation.revision = revisionOf(response);
    this.#answers.change(operation, operation.revision);
    asked.settle('ok', `revision ${operation.revision}`);
  }

  #deleted(asked: Asked, response: DeleteRangeResponse, start: string, end: string) {
    const { operation } = asked;
    const [revision, { deleted }] = [revisionOf(response), response];
    const found = new Set(response.prevKvs.map(({ key }) => latin1Key(key)));
    for (const register of operation.registers) register.result = { ok: found.has(register.key) };
    operation.revision = revision;
    this.#answers.deletion(operation, { start, end }, { revision, deleted });
    asked.settle('ok', `deleted ${deleted} at ${revision}`);
  }

  #swapped(asked: Asked, response: TxnResponse, value: string) {
    const { operation } = asked;
    const [revision, { succeeded }] = [revisionOf(response), response];
    const register = operation.registers[0] as Operation['registers'][number];
    operation.revision = revision;
    if (succeeded) {
      register.result = { ok: true };
      operation.values = [value];
      this.#answers.swap(operation, register, { succeeded, revision, seen: undefined });
      return asked.settle('ok', `revision ${revision}`);
    }
    const kv = response.responses[0]?.responseRange?.kvs[0];
    const seen = kv && latin1Key(kv.value);
    register.result = { ok: false, seen };
    this.#answers.swap(operation, register, { succeeded, revision, seen });
    asked.settle('ok', `found ${seen?.slice(0, 12)} at ${revision}`);
  }

  #wrongKind(asked: Asked, result: ApplyResult): void {
    this.#world.report(
      'answer',
      `#${asked.operation.number} ${asked.operation.text} was answered with a ${result.kind}`,
    );
  }

  #read(asked: Asked, request: RangeRequest, draw: Draw, linearizable: boolean) {
    this.#deliver(asked, draw, () => {
      const checkReadPath = linearizable ? this.#world.readArrived(asked.node) : undefined;
      this.#dispatch(asked, KV.Range, { ...request, serializable: !linearizable }, (outcome) => {
        if (outcome instanceof EtcdError) {
          this.#judgeRefusal(asked, request, outcome, linearizable);
          return this.#fail(asked, outcome);
        }
        checkReadPath?.();
        this.#judgeRange(asked, request, outcome, linearizable);
      });
    });
  }

  #judgeRefusal(asked: Asked, request: RangeRequest, error: unknown, linearizable: boolean): void {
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

  #judgeRange(asked: Asked, request: RangeRequest, response: RangeResponse, linearizable: boolean): void {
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

  // ------------------------------------------------------------------------------------------------------- leases

  #lease(client: number, number: number, begin: (text: string) => Asked, draw: Draw) {
    const { leases, scheduler } = this.#world;
    const lease = this.#leases[client];
    if (lease === undefined) {
      const ttl = draw.whole(1, 12);
      const asked = begin(`grant ${ttl} s`);
      const id = BigInt(number + 1);
      return this.#call(asked, Lease.LeaseGrant, { ID: id, TTL: ttl }, draw, ({ ID, TTL }) => {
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
        return this.#call(asked, KV.Put, put(key, value, lease.id), draw, (response) =>
          this.#changed(asked, response),
        );
      }
      case 'revoke': {
        lease.revoking = true;
        this.#leases[client] = undefined;
        const asked = begin(`revoke ${lease.id}`);
        return this.#call(asked, Lease.LeaseRevoke, { ID: lease.id }, draw, () => asked.settle('ok', ''));
      }
      case 'timeToLive': {
        const asked = begin(`time to live of ${lease.id}`);
        return this.#call(asked, Lease.LeaseTimeToLive, { ID: lease.id, keys: true }, draw, ({ TTL }) => {
          if (TTL < 0) leases.missing(lease, scheduler.nowMs);
          asked.settle('ok', `${TTL} s`);
        });
      }
      case 'forget':
        this.#leases[client] = undefined;
        return;
      default: {
        const asked = begin(`keep ${lease.id} alive`);
        return this.#call(asked, Lease.LeaseKeepAlive, { ID: lease.id }, draw, ({ TTL }) => {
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

  // ----------------------------------------------------------------------------------------------------------- v2

  /** v2 requests enter at the member, because their dispatcher is part of the HTTP handler. */
  #proposeV2(asked: Asked, request: ReturnType<typeof v2>, draw: Draw, done: (result: ApplyResult) => void) {
    this.#deliver(asked, draw, (member) => {
      const life = asked.node.clock.life;
      member.propose(
        { ...op('v2', request), requester: member.auth.asRoot() },
        {
          get cancelled() {
            return asked.operation.outcome !== 'pending';
          },
          done: (result) => {
            if (this.#isAlive(asked, life)) done(result);
          },
          failed: (error) => {
            if (this.#isAlive(asked, life)) this.#fail(asked, error);
          },
        },
      );
    });
  }

  #v2(number: number, kind: OperationKind, begin: (text: string) => Asked, draw: Draw, value: string) {
    const path = `/${this.#epoch(number)}/k${draw.whole(0, this.#world.settings.keys - 1)}`;
    const key = `v2${path}`;
    const known = this.#v2Known.get(key);
    const run = (
      asked: Asked,
      request: ReturnType<typeof v2>,
      judge: (answer: V2Result['applied']) => void,
    ): void =>
      this.#proposeV2(asked, request, draw, (result) => {
        if (result.kind !== 'v2') return this.#wrongKind(asked, result);
        const { event, error } = result.applied;
        const node = event?.node;
        if (node !== undefined && node.value !== undefined && node.key === `/1${path}`)
          this.#v2Known.set(key, node.value);
        judge(result.applied);
        asked.settle(
          'ok',
          error === undefined
            ? `${event?.action} index ${event?.etcdIndex} ${node?.value?.slice(0, 12)}`
            : error.message,
        );
      });
    const expectOnly = (asked: Asked, code: number | undefined, ...allowed: number[]): void => {
      if (code !== undefined && !allowed.includes(code))
        this.#world.report(
          'v2',
          `#${asked.operation.number} ${asked.operation.text} was answered with error ${code}`,
        );
    };
    switch (kind) {
      case 'v2Get': {
        const asked = begin(`v2 get ${path}`);
        const register: Operation['registers'][number] = { key, kind: 'read' };
        asked.operation.registers.push(register);
        return run(asked, v2('QGET', path, { quorum: true }), ({ event, error }) => {
          expectOnly(asked, error?.errorCode, 100);
          register.result = { ok: true, seen: event?.node.value };
        });
      }
      case 'v2Delete': {
        const asked = begin(`v2 delete ${path}`);
        const register: Operation['registers'][number] = { key, kind: 'remove' };
        asked.operation.registers.push(register);
        return run(asked, v2('DELETE', path), ({ error }) => {
          expectOnly(asked, error?.errorCode, 100);
          register.result = { ok: error === undefined };
        });
      }
      case 'v2Swap': {
        if (known === undefined) return;
        const asked = begin(`v2 swap ${path} ${known.slice(0, 12)} for ${value.slice(0, 12)}`);
        const register: Operation['registers'][number] = { key, kind: 'swap', value, expected: known };
        asked.operation.registers.push(register);
        return run(asked, v2('PUT', path, { val: value, prevValue: known }), ({ error }) => {
          expectOnly(asked, error?.errorCode, 100, 101);
          register.result =
            error?.errorCode === 100 ? { ok: false, seen: undefined } : { ok: error === undefined };
        });
      }
      case 'v2Create': {
        const asked = begin(`v2 create ${path}=${value.slice(0, 12)}`);
        const register: Operation['registers'][number] = { key, kind: 'create', value };
        asked.operation.registers.push(register);
        return run(asked, v2('PUT', path, { val: value, prevExist: false }), ({ error }) => {
          expectOnly(asked, error?.errorCode, 105);
          register.result = { ok: error === undefined };
        });
      }
      case 'v2Post': {
        const asked = begin(`v2 post ${value.slice(0, 12)}`);
        return run(asked, v2('POST', '/queue', { val: value }), ({ error }) => {
          expectOnly(asked, error?.errorCode);
          this.posted.push(value);
        });
      }
      case 'v2Ttl': {
        const asked = begin(`v2 put with ttl`);
        const expiration =
          BigInt(Math.floor(asked.node.clock.wallMs()) + draw.whole(1000, 8000)) * 1_000_000n;
        return run(asked, v2('PUT', `/ttl/k${draw.whole(0, 5)}`, { val: value, expiration }), ({ error }) =>
          expectOnly(asked, error?.errorCode),
        );
      }
      default: {
        const asked = begin(`v2 put ${path}=${value.slice(0, 12)}`);
        asked.operation.registers.push({ key, kind: 'write', value, result: { ok: true } });
        return run(asked, v2('PUT', path, { val: value }), ({ error }) =>
          expectOnly(asked, error?.errorCode),
        );
      }
    }
  }

  /** A write of the end of the run, to see whether a member serves. */
  probe(node: SimNode, number: number, done: () => void): void {
    const { member } = node;
    if (member === undefined) return;
    const life = node.clock.life;
    this.#world.onNode(node, () => {
      const request = op('put', put(`probe/${node.name}`, `probe${number}`));
      member.propose(
        { ...request, requester: member.auth.asRoot() },
        {
          cancelled: false,
          done: () => {
            if (node.clock.life === life && !node.disk.crashed) done();
          },
          failed: () => {},
        },
      );
    });
  }
}

function revisionOf({ header }: Response): number {
  return header?.revision ?? 0;
}
