/** A lock that admits several holders: the oldest keys of its queue. */
import type { Bytes } from '../common/range.ts';
import { positiveInteger, type Scope } from '../keyspace/scope.ts';
import type { ClaimOptions } from './acquire.ts';
import type { Claim } from './claim.ts';
import { campaign, holding, queueOf, tryLock } from './coordination.ts';

/** Fair, and not reentrant. Each caller applies its own `permits`, so all should use the same number. */
export class Semaphore {
  readonly #scope: Scope<unknown, Bytes>;
  readonly #name: Bytes;
  readonly #permits: number;

  constructor(scope: Scope<unknown, Bytes>, name: Bytes, permits: number) {
    queueOf(name);
    this.#scope = scope;
    this.#name = name;
    this.#permits = positiveInteger('permits', permits);
  }

  /** Waits for a permit. */
  acquire(options: ClaimOptions = {}): Promise<Claim> {
    return campaign(this.#scope, this.#name, '', options, { permits: this.#permits });
  }

  /** Takes a permit if one is free, and otherwise returns undefined. */
  tryAcquire(options: ClaimOptions = {}): Promise<Claim | undefined> {
    return tryLock(this.#scope, this.#name, options, this.#permits);
  }

  /** Runs `body` with a permit. Throws ClaimLostError if the permit is lost before `body` finishes. */
  async withPermit<Result>(
    body: (permit: Claim) => Result | Promise<Result>,
    options?: ClaimOptions,
  ): Promise<Result> {
    return holding(await this.acquire(options), body);
  }
}
