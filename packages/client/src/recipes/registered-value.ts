/** The value of `keepRegistered`: the last one given to an `update()`, even during an outage, unless it is refused. */
import { hasKind } from '../connection/request-error.ts';
import { isRecoverable } from './acquire.ts';
import { type Claim, ClaimLostError } from './claim.ts';

export interface Given<Input> {
  readonly value: Input;
}

interface Version<Input> extends Given<Input> {
  /** It was given to `set`, so the task writes it. */
  readonly isOfTask?: boolean;
  /** What applies if this one is refused. Default: the accepted one. */
  fallback?: Version<Input> | undefined;
  /** The call of `set` that waits for the first attempt to write this value. */
  caller?: { resolve(isStored: boolean): void; reject(error: unknown): void } | undefined;
}

function isRefusal(error: unknown): boolean {
  return !isRecoverable(error) && !(error instanceof ClaimLostError);
}

/** A full prefix is waited out. */
function isFinalRefusal(error: unknown): boolean {
  return isRefusal(error) && !hasKind(error, 'prefixFull');
}

export class RegisteredValue<Input> {
  /** The validation of the task's last update. Later updates wait for it to keep their order, because a schema may be asynchronous. */
  validation: Promise<unknown> | undefined;
  #latest: Version<Input>;
  /** The last one that the cluster has taken, or else the first. */
  #accepted: Version<Input>;
  /** Counts of the claim's updates, from which `store` learns that one has overlapped its write. */
  #claimUpdatesStarted = 0;
  #claimUpdatesStored = 0;
  readonly #onRefused: (error: unknown) => void;
  readonly #onOverwritten: () => void;

  /** @param onOverwritten an update of the claim may have overwritten a later one of the task, which must be stored again */
  constructor(value: Input, onRefused: (error: unknown) => void, onOverwritten: () => void) {
    this.#latest = { value };
    this.#accepted = this.#latest;
    this.#onRefused = onRefused;
    this.#onOverwritten = onOverwritten;
  }

  get isStored(): boolean {
    return this.#latest === this.#accepted;
  }

  /** Replaces the value. Resolves true if the next `store` writes it, and false if that fails or does not happen. */
  set(value: Input): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const fallback = this.#latest;
      fallback.fallback = undefined;
      this.postpone();
      this.#latest = { value, isOfTask: true, fallback, caller: { resolve, reject } };
    });
  }

  /** Tells the caller of `set` that its value is not stored yet. */
  postpone(): void {
    this.#latest.caller?.resolve(false);
    this.#latest.caller = undefined;
  }

  /**
   * Calls `write` with the value. It resolves false if it gives up because an update of the claim has replaced the value.
   * Throws its error, unless the value was refused and has been dropped.
   */
  async store(write: (value: Input, isReplaced: () => boolean) => Promise<boolean>): Promise<void> {
    const given = this.#latest;
    const started = this.#claimUpdatesStarted;
    const stored = this.#claimUpdatesStored;
    const { caller } = given;
    given.caller = undefined;
    try {
      const isWritten = await write(
        given.value,
        () => this.#latest !== given && (!this.#latest.isOfTask || this.#claimUpdatesStarted !== started),
      );
      // An update of the claim that has succeeded meanwhile may have been applied after this write.
      if (isWritten && this.#claimUpdatesStored === stored) this.#accepted = given;
      caller?.resolve(isWritten);
    } catch (error) {
      if (!isFinalRefusal(error)) {
        caller?.resolve(false);
        throw error;
      }
      this.#drop(given);
      if (caller === undefined) this.#onRefused(error);
      else caller.reject(error);
    }
  }

  /**
   * Calls `register` with the value, and follows the updates of its claim. `register` calls `newer` just before its write, and
   * uses what that returns, if anything. Undefined: try again.
   */
  async publish(
    signal: AbortSignal,
    register: (value: Input, newer: () => Given<Input> | undefined) => Promise<Claim<Input> | undefined>,
  ): Promise<Claim<Input> | undefined> {
    let given = this.#latest;
    const newer = (): Given<Input> | undefined => {
      if (given === this.#latest) return undefined;
      given = this.#latest;
      return given;
    };
    try {
      const claim = await register(given.value, newer);
      if (claim === undefined) return undefined;
      this.#accepted = given;
      return this.#follow(claim);
    } catch (error) {
      if (signal.aborted || given === this.#accepted || !isFinalRefusal(error)) throw error;
      this.#drop(given);
      this.#onRefused(error);
      return undefined;
    }
  }

  #drop(refused: Version<Input>): void {
    if (this.#latest === refused) this.#latest = refused.fallback ?? this.#accepted;
    else if (this.#latest.fallback === refused) this.#latest.fallback = undefined;
  }

  #follow(claim: Claim<Input>): Claim<Input> {
    const update = claim.update.bind(claim);
    claim.update = async (value, options) => {
      if (this.validation !== undefined) await this.validation;
      const previous = this.#latest;
      const given = { value, fallback: previous.isOfTask ? previous : undefined };
      this.postpone();
      this.#latest = given;
      try {
        this.#claimUpdatesStarted++;
        await update(value, options);
        this.#claimUpdatesStored++;
        this.#accepted = given;
      } catch (error) {
        if (given === this.#latest && isRefusal(error)) this.#latest = previous;
        throw error;
      } finally {
        if (this.#latest.isOfTask) this.#onOverwritten();
      }
    };
    return claim;
  }
}
