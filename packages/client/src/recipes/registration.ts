/** A key that is registered again after each loss, with its latest value. */
import { setTimeout as delay } from 'node:timers/promises';
import { CompareTarget, EventType } from '@quorate/proto';
import { onAbort } from '../common/abort.ts';
import { warnOfIgnoredOptions } from '../common/ignored-options.ts';
import { SILENT_ATTEMPTS } from '../common/limits.ts';
import type { Bytes } from '../common/range.ts';
import { labelOf, Reporter } from '../connection/reporter.ts';
import { revisionOf, type Scope } from '../keyspace/scope.ts';
import { stillHeld } from '../keyspace/transaction.ts';
import { waitForEvent } from '../keyspace/watcher.ts';
import { pauseAfter } from './acquire.ts';
import { TASK_OPTIONS, type TaskOptions } from './background-task.ts';
import { type CapturedValue, capture, capturedCodec } from './captured-value.ts';
import { type Claim, ClaimLostError } from './claim.ts';
import { register, registerIfUnchanged } from './coordination.ts';
import { readyOf } from './ready.ts';
import { RegisteredValue } from './registered-value.ts';
import { keepHolding, type StandingClaim } from './standing-claim.ts';

/** The task of `keepRegistered`. */
export interface Registration<Input> extends StandingClaim<Input> {
  /** Resolves when the key is first registered, and waits out an outage. Rejects if the task ends before that. */
  readonly ready: Promise<void>;
  /**
   * Replaces the value, for this and every later registration. Resolves true if it is stored now. Otherwise resolves false, and
   * a running task stores it later, unless a newer one replaces it. Rejects if the value is invalid or refused at once.
   */
  update(value: Input): Promise<boolean>;
}

export function keepRegistered<Input>(
  scope: Scope<unknown, Input>,
  relative: Bytes,
  value: Input,
  options: TaskOptions,
): Registration<Input> {
  const reporter = new Reporter(scope.client, labelOf('keepRegistered', relative), options.onError);
  warnOfIgnoredOptions(reporter.label, options, TASK_OPTIONS);
  const registrar = new Registrar(scope, relative, value, options.ttlSeconds, reporter);
  let onRegistered = (): void => {};
  let onEnded = (_reason: unknown): void => {};
  const ready = new Promise<void>((resolve, reject) => {
    onRegistered = resolve;
    onEnded = reject;
  });
  const standing = keepHolding(
    scope,
    options,
    reporter,
    (signal) => registrar.acquire(signal),
    (signal, claim) => {
      onRegistered();
      return registrar.storeUpdates(signal, claim);
    },
    onEnded,
  );
  return Object.assign(standing, {
    ready: readyOf(ready, standing.done),
    update: (next: Input) => registrar.update(next),
  });
}

class Registrar<Input> {
  readonly #scope: Scope<unknown, CapturedValue>;
  readonly #capture: (value: Input) => CapturedValue;
  readonly #relative: Bytes;
  readonly #key: Uint8Array;
  readonly #ttlSeconds: number | undefined;
  readonly #value: RegisteredValue<CapturedValue>;
  readonly #onObstacle: (error: unknown) => void;
  /** The lease of the latest claim. */
  #lease: bigint | undefined;
  /** The key's revision as last seen. */
  #modRevision = 0;
  /** Wakes the loop of `storeUpdates`. Undefined while that is not running. */
  #wake: (() => void) | undefined;

  constructor(
    scope: Scope<unknown, Input>,
    relative: Bytes,
    value: Input,
    ttlSeconds: number | undefined,
    reporter: Reporter,
  ) {
    this.#scope = scope.derive(capturedCodec, '');
    this.#capture = (input) => capture(scope.codec, input, this.#key);
    this.#relative = relative;
    this.#key = scope.key(relative);
    this.#ttlSeconds = ttlSeconds;
    this.#value = new RegisteredValue(
      this.#capture(value),
      (error) => reporter.failure(`${reporter.label} returns to its previous value`, error),
      () => this.#wake?.(),
    );
    this.#onObstacle = (error) => reporter.obstacle(error);
  }

  async update(input: Input): Promise<boolean> {
    const value = this.#capture(input);
    await this.#value.validate(value);
    const outcome = this.#value.set(value);
    if (this.#wake === undefined) this.#value.postpone();
    else this.#wake();
    return outcome;
  }

  async acquire(signal: AbortSignal): Promise<Claim<Input>> {
    const scope = this.#scope;
    const options = { ttlSeconds: this.#ttlSeconds, signal };
    const onObstacle = this.#onObstacle;
    for (;;) {
      const modRevision = this.#lease === undefined ? undefined : await this.#waitUntilFree(signal);
      const claim = await this.#value.publish(signal, this.#capture, (value, newer) =>
        modRevision === undefined
          ? register(scope, this.#relative, value, options, { onObstacle, newer })
          : registerIfUnchanged(scope, this.#key, value, modRevision, options, { onObstacle, newer }),
      );
      if (claim === undefined) continue;
      this.#lease = claim.lease;
      this.#modRevision = claim.token;
      return claim;
    }
  }

  /**
   * Waits until no other process holds the key, and returns its `modRevision`. Taking the key back from a successor would make
   * the two replace each other forever.
   */
  async #waitUntilFree(signal: AbortSignal): Promise<number> {
    const { client } = this.#scope;
    const key = this.#key;
    for (;;) {
      // Do not use `keysOnly`, with which etcd 3.7 omits the lease.
      const response = await client.kv.range({ key }, { signal });
      const { lease = this.#lease, modRevision = 0 } = response.kvs[0] ?? {};
      if (lease === this.#lease) return modRevision;
      this.#onObstacle(new Error('another process has written the key; waiting until it is deleted'));
      await waitForEvent(
        client,
        { key },
        revisionOf(response),
        signal,
        ({ type }) => type === EventType.DELETE,
        this.#onObstacle,
      );
    }
  }

  /** Writes the latest value whenever that is needed, until the signal aborts. */
  async storeUpdates(signal: AbortSignal, claim: Claim<Input>): Promise<void> {
    this.#wake = () => {};
    const unsubscribe = onAbort([signal], () => this.#wake?.());
    for (let failures = 0; !signal.aborted;) {
      if (!this.#value.needsWrite) {
        failures = 0;
        await new Promise<void>((resolve) => {
          this.#wake = resolve;
        });
        continue;
      }
      try {
        await this.#value.store((value, isReplaced) => this.#write(claim, value, isReplaced, signal));
      } catch (error) {
        if (++failures > SILENT_ATTEMPTS && !signal.aborted) this.#onObstacle(error);
        await delay(pauseAfter(error), undefined, { signal }).catch(() => {});
      }
    }
    unsubscribe();
    this.#wake = undefined;
    this.#value.postpone();
  }

  /** The condition on the revision keeps a write whose outcome was unknown from replacing a later value. */
  async #write(
    claim: Claim<Input>,
    captured: CapturedValue,
    isReplaced: () => boolean,
    signal: AbortSignal,
  ): Promise<boolean> {
    const { client } = this.#scope;
    const { key, lease } = claim;
    const value = await captured();
    for (;;) {
      const response = await client.kv
        .txn(
          {
            compare: [stillHeld(claim), { key, target: CompareTarget.MOD, modRevision: this.#modRevision }],
            success: [{ requestPut: { key, value, lease } }],
            failure: [{ requestRange: { key } }],
          },
          { signal, idempotent: true },
        )
        .catch((cause: unknown) => {
          // Report an abort as a lost claim, so that it is not mistaken for a refusal of the value.
          throw signal.aborted ? new ClaimLostError(key, 'it ended during an update', { cause }) : cause;
        });
      if (response.succeeded) {
        this.#modRevision = revisionOf(response);
        return true;
      }
      const stored = response.responses[0]?.responseRange?.kvs[0];
      if (stored?.lease !== lease) throw new ClaimLostError(key, 'the key was deleted or overwritten');
      this.#modRevision = stored.modRevision;
      if (Buffer.compare(stored.value, value) === 0) return true;
      if (isReplaced()) return false;
    }
  }
}
