// The states of a server process and the transitions between them. The log, the metrics and /readyz all show this one value.
import { assert } from '@quorate/base';
import { withNamedPaths } from '@quorate/host';
import type { LifecycleStateName, LifecycleView } from '../contracts/lifecycle.ts';
import type { Logger } from '../contracts/logger.ts';

/** Any state can also end in `halted` or `stopped`. */
const TRANSITIONS: Readonly<Record<LifecycleStateName, readonly LifecycleStateName[]>> = {
  checking: ['waiting', 'joining', 'resyncing'],
  waiting: ['checking', 'founding', 'joining', 'resyncing', 'serving'],
  founding: ['waiting', 'resyncing', 'serving'],
  joining: ['waiting', 'resyncing', 'serving'],
  serving: ['waiting', 'resyncing'],
  resyncing: ['waiting', 'joining', 'serving'],
  halted: [],
  stopped: [],
};

export class LifecycleState implements LifecycleView {
  readonly #logger: Pick<Logger, 'info'>;
  #name: LifecycleStateName = 'checking';
  #reason = 'reading the data directory';
  #advice: string | undefined;

  constructor(logger: Pick<Logger, 'info'>) {
    this.#logger = logger;
  }

  get name(): LifecycleStateName {
    return this.#name;
  }

  get reason(): string {
    return withNamedPaths(this.#advice === undefined ? this.#reason : `${this.#reason}. ${this.#advice}`);
  }

  enter(name: LifecycleStateName, reason: string): void {
    const from = this.#name;
    // Work that was in flight may still end after the process has halted or stopped.
    if (from === 'stopped' || (from === 'halted' && name !== 'stopped')) return;
    const isEnd = name === 'halted' || name === 'stopped';
    assert(
      name === from || isEnd || TRANSITIONS[from].includes(name),
      `no transition from ${from} to ${name}`,
    );
    this.#name = name;
    this.#advice = undefined;
    this.explain(reason);
    // The caller reports a halt, at level fatal.
    if (name !== from)
      this.#logger.info('lifecycle state changed', { from, state: name, ...(isEnd ? {} : { reason }) });
  }

  /** Adds a sentence to the reason, until the next state is entered. */
  advise(advice: string | undefined): void {
    this.#advice = advice;
  }

  /** Changes only the reason. It is shown on one line, and may quote a peer. */
  explain(reason: string): void {
    this.#reason = reason.replace(/\p{Cc}+/gu, ' ');
  }
}
