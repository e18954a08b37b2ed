// Keeps the v2 tree within its quota. Writes are refused before they are proposed: whatever is in the log is applied by
// every member, so replicas stay identical whatever their limits.

import { type Clock, coverageMark, type EtcdError, refusedBy } from '@quorate/base';
import type { V2Request } from '@quorate/proto';
import { textBytes, type V2Store } from '@quorate/v2store';
import { V2SpaceError } from '../../contracts/memory.ts';
import { ROLES_PATH, USERS_PATH } from '../../state/auth/v2/records.ts';
import { KEYS_PATH } from '../../state/membership/cluster.ts';
import { MAX_V2_VALUE_BYTES } from '../limits.ts';

/** The parts of the tree that clients can grow. */
const CLIENT_PATHS = [KEYS_PATH, USERS_PATH, ROLES_PATH];

/** A placeholder of the same length as the name that a POST creates. */
const IN_ORDER_NAME = '0'.repeat(20);

export class V2Memory {
  readonly #store: V2Store;
  readonly #clock: Clock;
  readonly #quotaBytes: number;
  /** Growth of the writes that are admitted and not yet applied. */
  #reservedBytes = 0;
  #isSweeping = false;

  constructor(store: V2Store, clock: Clock, quotaBytes: number) {
    this.#store = store;
    this.#clock = clock;
    this.#quotaBytes = quotaBytes;
  }

  /**
   * @returns the bytes to release when the write has ended, or why it is refused. A write that does not grow the tree always
   * passes.
   */
  reserve(request: V2Request): number | EtcdError {
    const growth = this.#growthOf(request);
    if (growth <= 0) return 0;
    const refusal = this.#refusal(request, growth);
    if (refusal !== undefined) return refusedBy('v2-store', new V2SpaceError(refusal));
    this.#reservedBytes += growth;
    return growth;
  }

  release(bytes: number): void {
    this.#reservedBytes -= bytes;
  }

  /** Entries were applied: releases the directories that they deleted, a step per turn. */
  sweep(): void {
    if (this.#isSweeping || !this.#store.sweep()) return;
    coverageMark('deleted v2 directories are released in a later turn');
    this.#isSweeping = true;
    this.#clock.defer(() => {
      this.#isSweeping = false;
      this.sweep();
    });
  }

  #growthOf({ method, path, val, dir, refresh, prevExist }: V2Request): number {
    if (!CLIENT_PATHS.some((prefix) => path.startsWith(prefix))) return 0;
    if (method === 'POST') return this.#store.growthOf(`${path}/${IN_ORDER_NAME}`, dir ? '' : val);
    // A refresh keeps the value, but with prevExist=false it creates the key.
    if (method !== 'PUT' || (refresh === true && prevExist !== false)) return 0;
    return this.#store.growthOf(path, val);
  }

  #refusal({ val }: V2Request, growth: number): string | undefined {
    const valueBytes = textBytes(val);
    if (valueBytes > MAX_V2_VALUE_BYTES) {
      return `v2 value is too large: it takes ${valueBytes} bytes as JSON, and this member's memory allows ${MAX_V2_VALUE_BYTES}`;
    }
    const usedBytes = this.#store.sizeBytes + this.#reservedBytes;
    if (usedBytes + growth <= this.#quotaBytes) return undefined;
    return (
      `v2 store space exceeded: the write needs ${growth} bytes, and ${usedBytes} of ${this.#quotaBytes} are in use; ` +
      'delete v2 keys, or give the member more memory (see --quota-v2-bytes)'
    );
  }
}
