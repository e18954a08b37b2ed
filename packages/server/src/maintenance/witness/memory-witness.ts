// A witness in memory, for tests and the simulator. A call takes effect before it returns its promise.
import type { StoredObject, WitnessStore } from '../../contracts/witness-store.ts';
import { MAX_WITNESS_OBJECT_BYTES } from './limits.ts';

export class MemoryWitness implements WitnessStore {
  readonly objects: Map<string, StoredObject>;
  #isClosed = false;

  /** @param objects shared by the stores of all members that use the same witness */
  constructor(objects = new Map<string, StoredObject>()) {
    this.objects = objects;
  }

  async read(name: string): Promise<StoredObject | undefined> {
    this.#checkOpen();
    const found = this.objects.get(name);
    if (found === undefined) return undefined;
    const isTooLarge = found.bytes.length > MAX_WITNESS_OBJECT_BYTES;
    return { bytes: isTooLarge ? Buffer.alloc(0) : Buffer.from(found.bytes), version: found.version };
  }

  async write(name: string, bytes: Uint8Array, version: string | undefined): Promise<string | undefined> {
    this.#checkOpen();
    if (this.objects.get(name)?.version !== version) return undefined;
    // As with an ETag, the version follows from the bytes, so a caller that repeats them meets the same ABA problem.
    const stored = { bytes: Buffer.from(bytes), version: `v${Buffer.from(bytes).toString('base64')}` };
    this.objects.set(name, stored);
    return stored.version;
  }

  close(): void {
    this.#isClosed = true;
  }

  #checkOpen(): void {
    if (this.#isClosed) throw new Error('the witness store is closed');
  }
}
