// The `Healer` that 0.3 exported, on top of the supervisor.
import type { FatalError } from '@quorate/base';
import type { MemberOrigin } from '../contracts/healing.ts';
import { silentLogger } from '../contracts/logger.ts';
import type { MembershipApi } from '../contracts/member-api.ts';
import { HealRoute } from './join/heal-route.ts';
import type { HealParts } from './parts.ts';
import type { Instance, Learner } from './route.ts';
import { LifecycleState } from './state.ts';
import { Supervisor } from './supervisor.ts';

export interface Started extends Learner {
  /**
   * Read it again after each wait. The type is spelled out, because a program cannot name the server's own `MemberApi`.
   * `Pick` lets a subclass override its members with getters, which a plain object type forbids.
   */
  readonly member: Pick<
    {
      readonly memberId: bigint;
      readonly clusterId: bigint;
      readonly membership: MembershipApi;
      isLearner(): boolean;
    },
    'memberId' | 'clusterId' | 'membership' | 'isLearner'
  >;
  stop(): Promise<void>;
}

export interface HealerOptions<S extends Started> {
  /** Resolves when the member is ready. `signal` ends the attempt, which then rejects with its reason. */
  start(origin: MemberOrigin, signal: AbortSignal, onFatal: (error: FatalError) => void): Promise<S>;
  /** Called for a failure after `run` has resolved. */
  onFatal(error: FatalError): void;
  readonly whenRemoved: 'wait' | 'fail';
}

export class Healer<S extends Started> {
  readonly #supervisor: Supervisor<Instance>;
  #current: S | undefined;

  constructor(parts: Omit<HealParts, 'state'>, options: HealerOptions<S>) {
    const state = new LifecycleState(silentLogger);
    this.#supervisor = new Supervisor({
      state,
      route: new HealRoute({ ...parts, state }, options.whenRemoved),
      onFatal: (error) => options.onFatal(error),
      host: {
        open: async ({ origin }, { signal, onFatal }) => {
          const started = await options.start(origin as MemberOrigin, signal, onFatal);
          this.#current = started;
          return {
            get member() {
              return started.member;
            },
            wasDialledBy: (id) => started.wasDialledBy(id),
            serve: async () => true,
            stop: () => started.stop(),
          };
        },
      },
    });
  }

  /** The server that was started last. It has stopped if `isHealing`. */
  get current(): S {
    return this.#current as S;
  }

  get isHealing(): boolean {
    return this.#current !== undefined && this.#supervisor.isBetweenMembers;
  }

  run(signal?: AbortSignal): Promise<void> {
    return this.#supervisor.run(signal);
  }

  stop(): Promise<void> {
    return this.#supervisor.stop();
  }
}
