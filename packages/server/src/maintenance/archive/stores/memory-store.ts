// An archive in memory, for tests and the simulator.
import type { ObjectStore } from './object-store.ts';

type Operation = 'put' | 'get' | 'list' | 'delete';

export class MemoryStore implements ObjectStore {
  readonly objects: Map<string, Uint8Array>;
  readonly #before: (operation: Operation, name: string) => Promise<void> | void;

  /** @param before may delay an operation, or fail it by throwing */
  constructor(
    objects = new Map<string, Uint8Array>(),
    before: (operation: Operation, name: string) => Promise<void> | void = () => {},
  ) {
    this.objects = objects;
    this.#before = before;
  }

  async put(name: string, bytes: Uint8Array): Promise<void> {
    await this.#before('put', name);
    this.objects.set(name, Buffer.from(bytes));
  }

  async get(name: string): Promise<Uint8Array | undefined> {
    await this.#before('get', name);
    return this.objects.get(name);
  }

  async *list(folder?: string): AsyncGenerator<readonly string[]> {
    await this.#before('list', folder ?? '');
    yield [...this.objects.keys()].filter((name) => folder === undefined || name.startsWith(`${folder}/`));
  }

  async delete(name: string): Promise<void> {
    await this.#before('delete', name);
    this.objects.delete(name);
  }
}
