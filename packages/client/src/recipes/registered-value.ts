/** The value with which `keepRegistered` comes back: the last one given to `update()`, even during an outage, unless it is refused. */
import { hasKind } from '../connection/request-error.ts';
import { isRecoverable } from './acquire.ts';
import { type Claim, ClaimLostError } from './claim.ts';

interface Given<Input> {
  readonly value: Input;
}

function isRefusal(error: unknown): boolean {
  return !isRecoverable(error) && !(error instanceof ClaimLostError);
}

export class RegisteredValue<Input> {
  #latest: Given<Input>;
  /** The last one that the cluster has taken, or else the first. */
  #accepted: Given<Input>;
  readonly #onRefused: (error: unknown) => void;

  constructor(value: Input, onRefused: (error: unknown) => void) {
    this.#latest = { value };
    this.#accepted = this.#latest;
    this.#onRefused = onRefused;
  }

  /** Calls `register` with the value, and follows the updates of its claim. Undefined: try again. */
  async publish(
    signal: AbortSignal,
    register: (value: Input) => Promise<Claim<Input> | undefined>,
  ): Promise<Claim<Input> | undefined> {
    const given = this.#latest;
    try {
      const claim = await register(given.value);
      if (claim === undefined) return undefined;
      this.#accepted = given;
      if (given === this.#latest) return this.follow(claim);
      // The lost claim was updated meanwhile.
      await claim.release();
    } catch (error) {
      if (signal.aborted || given === this.#accepted || !isRefusal(error) || hasKind(error, 'prefixFull'))
        throw error;
      if (given === this.#latest) this.#latest = this.#accepted;
      this.#onRefused(error);
    }
    return undefined;
  }

  follow(claim: Claim<Input>): Claim<Input> {
    const update = claim.update.bind(claim);
    claim.update = async (value, options) => {
      const previous = this.#latest;
      const given = { value };
      this.#latest = given;
      try {
        await update(value, options);
        this.#accepted = given;
      } catch (error) {
        if (given === this.#latest && isRefusal(error)) this.#latest = previous;
        throw error;
      }
    };
    return claim;
  }
}
