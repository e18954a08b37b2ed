/**
 * The value of `keepRegistered`: the last one passed to an `update()`, even during an outage, unless the cluster refuses it.
 *
 * A value has two possible writers. `Claim.update` ("an update of the claim") is a plain write, which is sent at once and never
 * retried. The background task, which handles `Registration.update`, writes only while no `Claim.update` is running, and on the
 * condition that the key is unchanged. Its write therefore follows every earlier update, and cannot undo a later one. It always
 * writes the newest value.
 */
import { MAX_UNSTORED_VALUES } from '../common/limits.ts';
import { hasKind } from '../connection/request-error.ts';
import { isRecoverable } from './acquire.ts';
import { type Claim, ClaimLostError } from './claim.ts';

type State =
  | 'unconfirmed' // From an update of the claim that is running or has failed. The next registration uses it, but it causes no write.
  | 'pending' // The task must write this value or a newer one.
  | 'stored' // The newest value that the cluster has accepted, or else the first. It applies if all newer ones are refused.
  | 'discarded';

type Event =
  | 'written' // The cluster has accepted it, and no newer value.
  | 'superseded' // The cluster has accepted a newer value.
  | 'refused'
  | 'evicted' // It is the oldest of more than MAX_UNSTORED_VALUES.
  | 'scheduled'; // The task takes over its write.

/** A state ignores the events that it does not list. A value that was discarded during its write can still be stored. */
// biome-ignore format: a table
const TRANSITIONS: Readonly<Record<State, Partial<Record<Event, State>>>> = {
  unconfirmed: { written: 'stored', superseded: 'discarded', refused: 'discarded', evicted: 'discarded', scheduled: 'pending' },
  pending:     { written: 'stored', superseded: 'discarded', refused: 'discarded', evicted: 'discarded' },
  stored:      {                    superseded: 'discarded' },
  discarded:   { written: 'stored' },
};

/** Wraps a value, which may itself be undefined. */
export interface Boxed<Input> {
  readonly value: Input;
}

interface Version<Input> extends Boxed<Input> {
  /** The position in the order of the updates. */
  readonly sequence: number;
  state: State;
}

/** The caller of `set`, which waits for the first attempt to write its value. */
interface Waiter {
  resolve(isStored: boolean): void;
  reject(error: unknown): void;
}

export class RegisteredValue<Input> {
  /** The stored version, and then the newer ones that have not been discarded, oldest first. */
  #versions: Version<Input>[];
  #lastSequence = 0;
  #waiter: Waiter | undefined;
  /** The validation of the task's last update. */
  #validation: Promise<unknown> | undefined;
  /** The updates of the current claim. Those of an earlier claim cannot change the key. */
  #claimUpdates = { started: 0, running: 0 };
  readonly #onRefused: (error: unknown) => void;
  readonly #onWriteNeeded: () => void;

  /**
   * @param onRefused called for a refusal that no caller waits for
   * @param onWriteNeeded called if `needsWrite` is true at the end of an update of the claim
   */
  constructor(value: Input, onRefused: (error: unknown) => void, onWriteNeeded: () => void) {
    this.#versions = [{ value, sequence: 0, state: 'stored' }];
    this.#onRefused = onRefused;
    this.#onWriteNeeded = onWriteNeeded;
  }

  /** Whether the task should call `store` now. */
  get needsWrite(): boolean {
    return this.#claimUpdates.running === 0 && this.#versions.some(({ state }) => state === 'pending');
  }

  /** Validates an update of the task. A schema may be asynchronous, so all later updates wait for it to keep their order. */
  validate(check: () => Promise<unknown>): Promise<unknown> {
    const validation = (this.#validation ?? Promise.resolve()).then(check);
    this.#validation = validation.catch(() => {});
    return validation;
  }

  /** An update of the task. Resolves true if the next `store` writes the value, and false if that fails or does not happen. */
  set(value: Input): Promise<boolean> {
    this.#append(value, 'pending');
    return new Promise((resolve, reject) => {
      this.#waiter = { resolve, reject };
    });
  }

  /** Tells the caller of `set` that its value is not stored yet. */
  postpone(): void {
    this.#waiter?.resolve(false);
    this.#waiter = undefined;
  }

  /**
   * Calls `write` with the newest value. `write` resolves false if it gives up because an update of the claim has begun
   * meanwhile. Throws the error of `write`, unless the value was refused and has been discarded.
   */
  async store(write: (value: Input, isReplaced: () => boolean) => Promise<boolean>): Promise<void> {
    const version = this.#newest;
    const { started } = this.#claimUpdates;
    const waiter = this.#waiter;
    this.#waiter = undefined;
    try {
      const isWritten = await write(version.value, () => this.#claimUpdates.started !== started);
      if (isWritten) this.#markWritten(version);
      waiter?.resolve(isWritten);
    } catch (error) {
      if (!isFinalRefusal(error)) {
        waiter?.resolve(false);
        throw error;
      }
      this.#transition([version], 'refused');
      if (waiter === undefined) this.#onRefused(error);
      else waiter.reject(error);
    }
  }

  /**
   * Calls `register` with the newest value, and tracks the updates of its claim. `register` calls `newer` just before its write,
   * and uses the result if there is one.
   * @param capture converts the values that the application passes to the claim's `update`
   * @returns undefined if the caller should try again
   */
  async publish<Update>(
    signal: AbortSignal,
    capture: (value: Update) => Input,
    register: (value: Input, newer: () => Boxed<Input> | undefined) => Promise<Claim<Input> | undefined>,
  ): Promise<Claim<Update> | undefined> {
    let version = this.#newest;
    const newer = (): Boxed<Input> | undefined => {
      if (version === this.#newest) return undefined;
      version = this.#newest;
      return version;
    };
    try {
      const claim = await register(version.value, newer);
      if (claim === undefined) return undefined;
      this.#markWritten(version);
      // The task must write any values that arrived during the registration, because the lost claim cannot store them.
      this.#transition(this.#versions, 'scheduled');
      return this.#trackUpdates(claim, capture);
    } catch (error) {
      // If the stored value is refused, there is no older one to fall back to, so the error is thrown.
      if (signal.aborted || version.state === 'stored' || !isFinalRefusal(error)) throw error;
      this.#transition([version], 'refused');
      this.#onRefused(error);
      return undefined;
    }
  }

  #trackUpdates<Update>(claim: Claim<Input>, capture: (value: Update) => Input): Claim<Update> {
    const update = claim.update.bind(claim);
    const updates = { started: 0, running: 0 };
    this.#claimUpdates = updates;
    const exposed = claim as unknown as Claim<Update>;
    exposed.update = async (next, options) => {
      const value = capture(next);
      if (this.#validation !== undefined) await this.#validation;
      const version = this.#append(value, 'unconfirmed');
      updates.started++;
      updates.running++;
      try {
        await update(value, options);
        this.#markWritten(version);
      } catch (error) {
        if (isRefusal(error)) this.#transition([version], 'refused');
        throw error;
      } finally {
        updates.running--;
        if (this.needsWrite) this.#onWriteNeeded();
      }
    };
    return exposed;
  }

  get #newest(): Version<Input> {
    return this.#versions.at(-1) as Version<Input>;
  }

  #transition(versions: readonly Version<Input>[], event: Event): void {
    for (const version of versions) version.state = TRANSITIONS[version.state][event] ?? version.state;
    this.#versions = this.#versions.filter(({ state }) => state !== 'discarded');
  }

  #append(value: Input, state: 'unconfirmed' | 'pending'): Version<Input> {
    this.postpone();
    const version = { value, sequence: ++this.#lastSequence, state };
    this.#versions.push(version);
    const [, oldest, ...newer] = this.#versions;
    if (oldest !== undefined && newer.length >= MAX_UNSTORED_VALUES) {
      // The evicted value still needed a write. Schedule all the newer ones in its place, because any of them may yet be refused.
      if (oldest.state === 'pending') this.#transition(newer, 'scheduled');
      this.#transition([oldest], 'evicted');
    }
    return version;
  }

  /** Responses can arrive in any order, so a newer value may already be stored. */
  #markWritten(version: Version<Input>): void {
    const older = this.#versions.filter(({ sequence }) => sequence < version.sequence);
    if (older.length === 0) return;
    this.#transition(older, 'superseded');
    if (version.state === 'discarded') this.#versions.unshift(version);
    this.#transition([version], 'written');
  }
}

function isRefusal(error: unknown): boolean {
  return !isRecoverable(error) && !(error instanceof ClaimLostError);
}

/** A full prefix quota is not final, because the task waits until the prefix has room again. */
function isFinalRefusal(error: unknown): boolean {
  return isRefusal(error) && !hasKind(error, 'prefixFull');
}
