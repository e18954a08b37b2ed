// Carries the clients' requests to the members, with delays and deadlines, and records their outcomes in the history.
import { EtcdError, errors } from '@quorate/base';
import type { MethodInfo } from '@quorate/proto';
import type { Member } from '@quorate/server';
import type { Draw } from './draw.ts';
import { type Operation, writtenValues } from './history.ts';
import type { SimNode } from './sim-node.ts';
import type { World } from './world.ts';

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

export interface ClientCall {
  readonly operation: Operation;
  readonly node: SimNode;
  /** Ends the operation, unless that has happened. */
  readonly settle: (outcome: 'ok' | 'refused' | 'unknown', answer: string) => void;
  /** `cancel` ends the call on the member once the client no longer waits. */
  readonly call: { cancel: (() => void) | undefined };
}

export class ClientCalls {
  readonly #world: World;
  readonly #inFlight: number[] = [];

  constructor(world: World) {
    this.#world = world;
  }

  inFlight(client: number): number {
    return this.#inFlight[client] ?? 0;
  }

  begin(
    client: number,
    number: number,
    kind: Operation['kind'],
    text: string,
    node: SimNode,
    draw: Draw,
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
    this.#inFlight[client] = this.inFlight(client) + 1;
    const call: ClientCall['call'] = { cancel: undefined };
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

  /** An answer leaves the member; it says nothing if the power has gone meanwhile. */
  isAlive(asked: ClientCall, life: number): boolean {
    return (
      !asked.node.disk.crashed && asked.node.clock.life === life && asked.operation.outcome === 'pending'
    );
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
    const isRefusal = REFUSALS.has(error.message) || (error === errors.noSpace && !this.#isApplied(asked));
    asked.settle(isRefusal ? 'refused' : 'unknown', error.message);
  }

  /** A write that goes over the quota is applied, and its owner told all the same that there is no space. */
  #isApplied({ operation }: ClientCall): boolean {
    const { log } = this.#world;
    return writtenValues(operation).some((value) => log.putsOf(value).length > 0);
  }

  /** Sends a v3 request through the member's dispatcher. Every other one requires a leader. */
  call<Request, Result>(
    asked: ClientCall,
    method: MethodInfo<Request, Result>,
    request: Request,
    draw: Draw,
    done: (response: Result) => void,
  ): void {
    this.deliver(asked, draw, () =>
      this.dispatch(asked, method, request, (outcome) =>
        outcome instanceof EtcdError ? this.fail(asked, outcome) : done(outcome),
      ),
    );
  }

  dispatch<Request, Result>(
    asked: ClientCall,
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
}
