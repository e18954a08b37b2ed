// Carries the clients' requests to the members, with delays and deadlines, and records their outcomes in the history.

import { coverageMark, EtcdError, errors } from '@quorate/base';
import { type MethodInfo, services } from '@quorate/proto';
import { type Member, tryElsewhere } from '@quorate/server/internal';
import { toPlain } from '../drawn/messages.ts';
import type { Call } from '../model/model.ts';
import type { LeaseCheck } from './checkers/raft/reads.ts';
import type { Draw } from './draw.ts';
import { type Operation, writtenValues } from './history.ts';
import { LOGIN_ERRORS, type SimClient } from './sim-client.ts';
import type { SimNode } from './sim-node.ts';
import type { World } from './world.ts';

/** Errors that prove that the request was not applied and never will be. */
const REFUSALS: ReadonlySet<string> = new Set([
  errors.tooManyRequests.message,
  errors.requestTooLarge.message,
  errors.leaderChanged.message,
  errors.leaseNotFound.message,
  ...LOGIN_ERRORS.map(({ message }) => message),
  tryElsewhere.message,
  errors.compacted.message,
  errors.futureRevision.message,
  errors.notSupportedForLearner.message,
]);

const REPEATABLE: ReadonlySet<unknown> = new Set([
  services.KV.Range,
  services.Lease.LeaseTimeToLive,
  services.Lease.LeaseKeepAlive,
]);

/** The kinds of operation that are checked against the revision log, which costs less than the model. */
const JUDGED_ELSEWHERE: ReadonlySet<Operation['kind']> = new Set([
  'put',
  'get',
  'serializableGet',
  'range',
  'oldRange',
]);

export interface ClientCall {
  readonly operation: Operation;
  client: SimClient;
  /** The machine of the latest attempt. */
  node: SimNode;
  readonly deadlineMs: number;
  /** Ends the operation, unless it has already ended. */
  readonly settle: (outcome: 'ok' | 'refused' | 'unknown', answer: string) => void;
  /** `cancel` ends the call on the member once the client no longer waits. */
  readonly call: { cancel: (() => void) | undefined };
}

export class ClientCalls {
  readonly #world: World;
  readonly #inFlight = new Map<SimClient, number>();

  constructor(world: World) {
    this.#world = world;
  }

  inFlight(client: SimClient): number {
    return this.#inFlight.get(client) ?? 0;
  }

  begin(
    client: SimClient,
    number: number,
    kind: Operation['kind'],
    text: string,
    node: SimNode,
    timeoutMs: number,
  ): ClientCall {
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
    this.#inFlight.set(client, this.inFlight(client) + 1);
    const call: ClientCall['call'] = { cancel: undefined };
    const settle = (outcome: 'ok' | 'refused' | 'unknown', answer: string): void => {
      if (operation.outcome !== 'pending') return;
      operation.outcome = outcome;
      operation.answer = answer;
      operation.completed = history.nextOrder();
      operation.completedMs = scheduler.nowMs;
      call.cancel?.();
      this.#inFlight.set(client, this.inFlight(client) - 1);
      this.#world.count(`answer ${outcome}`);
      this.#world.trace(
        client.name,
        `#${number} ${text} on ${asked.node.name} since ${operation.invokedMs.toFixed(1)}: ${outcome} ${answer}`,
      );
    };
    if (Number.isFinite(timeoutMs)) scheduler.after(timeoutMs, () => settle('unknown', 'client gave up'));
    const asked = { operation, client, node, deadlineMs: scheduler.nowMs + timeoutMs, settle, call };
    return asked;
  }

  /** Carries a v2 request to the member: it may come too late, or never. */
  deliver(asked: ClientCall, draw: Draw, arrive: (member: Member) => void) {
    const { node } = asked;
    if (!node.isUp || node.router === undefined) return asked.settle('refused', 'connection refused');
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

  /** Whether a response can still reach the client: the process has not crashed or restarted, and the operation is pending. */
  isAlive(asked: ClientCall, life: number): boolean {
    return !asked.node.disk.crashed && asked.node.life === life && asked.operation.outcome === 'pending';
  }

  fail(asked: ClientCall, error: unknown): void {
    if (!(error instanceof EtcdError)) {
      this.#world.report(
        'exception',
        `#${asked.operation.number} ${asked.operation.text}: ${String((error as Error)?.stack ?? error)}`,
      );
      return;
    }
    this.#world.quota.failed(asked.operation, asked.node, error);
    const isOverQuota = error.message.startsWith(errors.prefixQuotaExceeded.message);
    if (isOverQuota) coverageMark('a prefix quota refuses a write');
    const isRefusal =
      REFUSALS.has(error.message) || isOverQuota || (error === errors.noSpace && !this.#isApplied(asked));
    asked.settle(isRefusal ? 'refused' : 'unknown', error.message);
  }

  /** A write that exceeds the quota is applied, although its client gets a no-space error. */
  #isApplied({ operation }: ClientCall): boolean {
    const { log } = this.#world;
    return writtenValues(operation).some((value) => log.putsOf(value).length > 0);
  }

  /** Sends a v3 request through the member's dispatcher. Every second request requires a leader. */
  call<Request, Result>(
    asked: ClientCall,
    method: MethodInfo<Request, Result>,
    request: Request,
    done: (response: Result) => void,
  ): void {
    this.dispatch(asked, method, request, (outcome) =>
      outcome instanceof EtcdError ? this.fail(asked, outcome) : done(outcome),
    );
  }

  /** Like `call`, for a request about a lease that only a confirmed leader may serve. */
  callLeader<Request extends { readonly ID: bigint }, Result extends { readonly TTL: number }>(
    asked: ClientCall,
    method: MethodInfo<Request, Result>,
    request: Request,
    done: (response: Result) => void,
  ): void {
    let check: LeaseCheck | undefined;
    const respond = (outcome: Result | EtcdError): void => {
      if (outcome instanceof EtcdError) this.fail(asked, outcome);
      else {
        check?.({ isRenewal: method.path === services.Lease.LeaseKeepAlive.path, isFound: outcome.TTL > 0 });
        done(outcome);
      }
    };
    this.dispatch(asked, method, request, respond, () => {
      check = this.#world.leaseRequestArrived(asked.node, request.ID);
    });
  }

  /** `arrived` runs when an attempt reaches `asked.node`. */
  dispatch<Request, Result>(
    asked: ClientCall,
    method: MethodInfo<Request, Result>,
    request: Request,
    respond: (outcome: Result | EtcdError) => void,
    arrived?: () => void,
  ): void {
    const { operation, client, node, deadlineMs } = asked;
    const { quota, order } = this.#world;
    const model = JUDGED_ELSEWHERE.has(operation.kind) ? undefined : this.#world.model;
    const exchange = model?.sent({
      method: method.path.split('/')[2],
      request: toPlain(request),
      user: client.kind.user ?? 'root',
    } as Call);
    let acknowledged: (() => void) | undefined;
    asked.call.cancel = client.request(method, request, {
      node,
      deadlineMs,
      requiresLeader: operation.number % 2 === 0,
      isRepeatable: REPEATABLE.has(method),
      arrived: (connection) => {
        asked.node = connection.node;
        if (exchange) exchange.arrivedIndex = asked.node.member?.appliedIndex() ?? 0;
        quota.measure(asked.node);
        if (operation.values.length > 0) acknowledged = order.arrived(connection, operation);
        arrived?.();
      },
      respond: (outcome) => {
        if (exchange) model?.responded(exchange, asked.node, outcome as object);
        if (exchange && outcome instanceof EtcdError && REFUSALS.has(outcome.message))
          model?.refused(exchange);
        respond(outcome);
        if (operation.outcome === 'ok' && operation.values.length > 0) acknowledged?.();
      },
    });
  }
}
