import { seal } from '../format/envelope.ts';
import { ENCRYPTED } from '../format/names.ts';
import { OBJECT_BYTES, SEGMENT_BYTES } from '../limits.ts';
import type { ObjectStore } from '../stores/object-store.ts';
import type { ArchiveCounters } from './archived-member.ts';

const REUSED_BYTES = OBJECT_BYTES + 2 * SEGMENT_BYTES;

export type Encrypt = (plain: Uint8Array) => Promise<Uint8Array>;

/** Writes a log or base object. `body` is copied at once. @returns its full name */
export type WriteObject = (name: string, body: readonly Uint8Array[]) => Promise<string>;

export function objectWriter(
  store: ObjectStore,
  encrypt: Encrypt | undefined,
  counters: ArchiveCounters,
): WriteObject {
  // The memory of the last large object. New memory would cost more in page faults than the copy does.
  let spare: Buffer | undefined;
  return async (plainName, body) => {
    const name = encrypt === undefined ? plainName : plainName + ENCRYPTED;
    let memory: Buffer | undefined;
    const sealed = seal(name, body, (sizeBytes) => {
      if (sizeBytes < OBJECT_BYTES / 4 || sizeBytes > REUSED_BYTES) return Buffer.allocUnsafe(sizeBytes);
      [memory, spare] = [spare ?? Buffer.allocUnsafeSlow(REUSED_BYTES), undefined];
      return memory.subarray(0, sizeBytes);
    });
    const bytes = encrypt === undefined ? sealed : await encrypt(sealed);
    await store.put(name, bytes);
    spare ??= memory;
    counters.uploadedBytes += bytes.length;
    return name;
  };
}
