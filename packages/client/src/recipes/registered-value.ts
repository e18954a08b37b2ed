/**
 * The value of `keepRegistered`: the last one given to an `update()`, even during an outage, unless it is refused.
 *
 * An update of the claim is a plain write, which is sent at once. The task writes only while none of those is running, and on
 * the condition that the key is unchanged. Its write therefore follows every earlier update, and cannot undo a later one.
 */
import { MAX_UNSTORED_VALUES } from '../common/limits.ts';
import { hasKind } from '../connection/request-error.ts';
import { isRecoverable } from './acquire.ts';
import { type Claim, ClaimLostError } from './claim.ts';

export interface Given<Input> {
  readonly value: Input;
}

interface Version<Input> extends Given<Input> {
  /** The position in the order of the calls. */
  readonly order: number;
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
  /** The last one that the cluster has taken, or else the first. */
  #accepted: Version<Input>;
  /** The later ones that have not been refused, oldest first. `isOwed`: the task must store this one or a later one. */
  #unstored: (Version<Input> & { isOwed: boolean })[] = [];
  #lastOrder = 0;
  /** The call of `set` that waits for the first attempt to write the latest value. */
  #caller: { resolve(isStored: boolean): void; reject(error: unknown): void } | undefined;
  /** The updates of the current claim. Those of an earlier claim cannot change the key. */
  #claimUpdates = { started: 0, ended: 0 };
  readonly #onRefused: (error: unknown) => void;
  readonly #onDue: () => void;

  /** @param onDue called if `isDue` is true at the end of an update of the claim */
  constructor(value: Input, onRefused: (error: unknown) => void, onDue: () => void) {
    this.#accepted = { value, order: 0 };
    this.#onRefused = onRefused;
    this.#onDue = onDue;
  }

  /** Whether the task should call `store` now. */
  get isDue(): boolean {
    const { started, ended } = this.#claimUpdates;
    return started === ended && this.#unstored.some(({ isOwed }) => isOwed);
  }

  get #latest(): Version<Input> {
    return this.#unstored.at(-1) ?? this.#accepted;
  }

  /** Replaces the value. Resolves true if the next `store` writes it, and false if that fails or does not happen. */
  set(value: Input): Promise<boolean> {
    this.#add(value, true);
    return new Promise((resolve, reject) => {
      this.#caller = { resolve, reject };
    });
  }

  /** Tells the caller of `set` that its value is not stored yet. */
  postpone(): void {
    this.#caller?.resolve(false);
    this.#caller = undefined;
  }

  /**
   * Calls `write` with the value. It resolves false if it gives up because an update of the claim has begun meanwhile.
   * Throws its error, unless the value was refused and has been dropped.
   */
  async store(write: (value: Input, isReplaced: () => boolean) => Promise<boolean>): Promise<void> {
    const given = this.#latest;
    const { started } = this.#claimUpdates;
    const caller = this.#caller;
    this.#caller = undefined;
    try {
      const isWritten = await write(given.value, () => this.#claimUpdates.started !== started);
      if (isWritten) this.#accept(given);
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
      this.#accept(given);
      // These were given during the write, to the task or to the lost claim.
      for (const version of this.#unstored) version.isOwed = true;
      return this.#follow(claim);
    } catch (error) {
      if (signal.aborted || given === this.#accepted || !isFinalRefusal(error)) throw error;
      this.#drop(given);
      this.#onRefused(error);
      return undefined;
    }
  }

  #add(value: Input, isOwed: boolean): Version<Input> {
    this.postpone();
    const version = { value, order: ++this.#lastOrder, isOwed };
    const forgotten = this.#unstored.push(version) > MAX_UNSTORED_VALUES ? this.#unstored.shift() : undefined;
    // Any of the later ones may yet be refused, so each takes over the duty.
    if (forgotten?.isOwed === true) for (const later of this.#unstored) later.isOwed = true;
    return version;
  }

  #accept(stored: Version<Input>): void {
    if (stored.order > this.#accepted.order) this.#accepted = stored;
    this.#unstored = this.#unstored.filter(({ order }) => order > stored.order);
  }

  #drop(refused: Version<Input>): void {
    this.#unstored = this.#unstored.filter((version) => version !== refused);
  }

  #follow(claim: Claim<Input>): Claim<Input> {
    const update = claim.update.bind(claim);
    const updates = { started: 0, ended: 0 };
    this.#claimUpdates = updates;
    claim.update = async (value, options) => {
      if (this.validation !== undefined) await this.validation;
      const given = this.#add(value, false);
      updates.started++;
      try {
        await update(value, options);
        this.#accept(given);
      } catch (error) {
        if (isRefusal(error)) this.#drop(given);
        throw error;
      } finally {
        updates.ended++;
        if (this.isDue) this.#onDue();
      }
    };
    return claim;
  }
}
