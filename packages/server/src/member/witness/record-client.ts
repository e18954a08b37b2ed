// A member's calls to the witness's store, and what they have shown. The result of a call that has timed out is ignored.

import { hex64, utf8Bytes, utf8Text } from '@quorate/base';
import { historyHash } from '@quorate/storage';
import type { WitnessStore } from '../../contracts/witness-store.ts';
import { WITNESS_POLL_MS } from '../limits.ts';
import type { MemberContext } from '../member-parts.ts';
import { requestTimeoutMs } from '../timeouts.ts';
import { encodeRecord, parseRecord, recordNameOf, type WitnessRecord } from './record.ts';

type Context = Pick<MemberContext, 'clock' | 'random' | 'history' | 'node' | 'settings'>;

/** The record is missing if there is no version, and damaged if there is only a version. */
export interface Seen {
  readonly record: WitnessRecord | undefined;
  readonly version: string | undefined;
}

/** Calls must not overlap, and need the history's ID. They reject if the store fails or does not respond in time. */
export class RecordClient {
  /** The record as it was last read or written. */
  seen: Seen | undefined;
  /** Whether the record must be read before anything is decided from `seen`. */
  isStale = true;
  /** The contents of this member's probe, once the store has refused writes to it whose conditions do not hold. */
  probe: string | undefined;
  ignoresConditions = false;
  /** The peer's last probe that this member has looked for. */
  sought: { readonly probe: string; readonly isFound: boolean } | undefined;
  /** Why the last call failed, if it did. */
  error: string | undefined;
  /** Why the last write of the record failed, if it did. A read that succeeds says nothing about the right to write. */
  writeError: string | undefined;
  #writtenMs = Number.NEGATIVE_INFINITY;
  readonly #context: Context;
  readonly #store: WitnessStore;
  /** What the last write was conditional on, if it was refused. */
  #refused: Seen | undefined;
  /** The results of an unfinished proof's steps. */
  #proof: { stale?: string | undefined; probe?: string; acceptsStale?: boolean; acceptsExisting?: boolean } =
    {};

  constructor(context: Context, store: WitnessStore) {
    this.#context = context;
    this.#store = store;
  }

  get recordName(): string {
    return recordNameOf(this.#context.history.current?.id);
  }

  /** An object that exists only if the store has once created it in spite of a condition. */
  get absentName(): string {
    return `${this.#context.history.current?.id}.absent`;
  }

  /** Whether this member's last write of the record was applied, at the last poll or later (rule 11). */
  get hasWritten(): boolean {
    const { clock, settings } = this.#context;
    // A poll may have to wait for another call, and then to write, read and write again.
    const validMs = WITNESS_POLL_MS.healthy + 4 * requestTimeoutMs(settings);
    return this.writeError === undefined && clock.nowMs() - this.#writtenMs <= validMs;
  }

  randomId(): string {
    const { random, clock, node } = this.#context;
    return historyHash(random.nextUint32(), random.nextUint32(), node.id, clock.wallMs());
  }

  async read(): Promise<void> {
    const refused = this.#refused;
    this.#refused = undefined;
    // Clear it first, so that news of a change during this call causes another read.
    this.isStale = false;
    const stored = await this.#call(this.#store.read(this.recordName));
    this.seen = { record: stored && parseRecord(stored.bytes), version: stored?.version };
    if (refused !== undefined && refused.version === stored?.version) this.#refusedWrongly(this.recordName);
  }

  /** Replaces the version in `seen`. @returns whether this very write was applied */
  async write(record: WitnessRecord): Promise<boolean> {
    const bytes = encodeRecord(record, this.randomId());
    const version = await this.#call(this.#store.write(this.recordName, bytes, this.seen?.version)).catch(
      (error: Error) => {
        this.writeError = error.message;
        throw error;
      },
    );
    if (version === undefined) {
      [this.#refused, this.isStale] = [this.seen, true];
      return false;
    }
    this.seen = { record, version };
    this.writeError = undefined;
    this.#writtenMs = this.#context.clock.nowMs();
    return true;
  }

  /**
   * Tests both conditions on objects other than the record, because a store that ignores them would lose the record. After a
   * failure it continues where it was, since Cloudflare R2 accepts only one write a second to an object.
   */
  async prove(): Promise<void> {
    const name = this.#probeName(this.#context.node.id);
    const write = (version: string | undefined, text = this.randomId()): Promise<string | undefined> =>
      this.#call(this.#store.write(name, utf8Bytes(text), version));
    const proof = this.#proof;
    proof.stale ??= (await this.#call(this.#store.read(name)))?.version ?? (await write(undefined));
    if (proof.probe === undefined) {
      const probe = this.randomId();
      if (proof.stale === undefined || (await write(proof.stale, probe)) === undefined) {
        this.#proof = {};
        this.#refusedWrongly(name);
      }
      proof.probe = probe;
    }
    proof.acceptsStale ??= (await write(proof.stale)) !== undefined;
    proof.acceptsExisting ??= proof.acceptsStale || (await write(undefined)) !== undefined;
    this.ignoresConditions = proof.acceptsExisting || (await this.#createsOnCondition(proof.stale));
    this.probe = this.ignoresConditions ? undefined : proof.probe;
    this.#proof = {};
    if (this.ignoresConditions) this.#fail('the store ignores conditions');
  }

  async seek(peer: bigint, probe: string): Promise<void> {
    const stored = await this.#call(this.#store.read(this.#probeName(peer)));
    this.sought = { probe, isFound: stored !== undefined && utf8Text(stored.bytes) === probe };
  }

  /** Such a store would let a late write bring back a deleted record. */
  async #createsOnCondition(version: string | undefined): Promise<boolean> {
    const name = this.absentName;
    if ((await this.#call(this.#store.read(name))) !== undefined) return true;
    return (await this.#call(this.#store.write(name, utf8Bytes(this.randomId()), version))) !== undefined;
  }

  #probeName(member: bigint): string {
    return `${this.#context.history.current?.id}.${hex64(member)}.probe`;
  }

  #refusedWrongly(name: string): never {
    return this.#fail(`the store refused a write to ${name} although its condition held`);
  }

  #fail(message: string): never {
    this.error = message;
    this.isStale = true;
    throw new StoreFailure(message);
  }

  async #call<T>(call: Promise<T>): Promise<T> {
    const { clock, settings } = this.#context;
    const timeoutMs = requestTimeoutMs(settings);
    const limited = new Promise<T>((resolve, reject) => {
      const timer = clock.setTimer(timeoutMs, () => reject(new Error(`no response within ${timeoutMs} ms`)));
      void call.then(resolve, reject).finally(() => timer.cancel());
    });
    const result = await limited.catch((error: Error) => this.#fail(error.message));
    this.error = undefined;
    return result;
  }
}

export class StoreFailure extends Error {}
