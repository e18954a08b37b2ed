// An object store for tests that lists names in pages. It either sorts them and honors `Skip`, like an S3 bucket, or shuffles
// them, like a directory.
import { emptyBytes, type Random } from '@quorate/base';
import { MemoryStore } from '../stores/memory-store.ts';
import type { Skip } from '../stores/object-store.ts';

export class PagedStore extends MemoryStore {
  readonly #pageNames: number;
  readonly #shuffle: Random | undefined;
  listedCount = 0;
  /** Called before each page and each deletion, which it may delay or fail. */
  before: (operation: 'list' | 'delete', name: string | undefined) => unknown = () => {};

  constructor(names: readonly string[], pageNames: number, shuffle?: Random) {
    super(new Map(names.map((name) => [name, emptyBytes])));
    this.#pageNames = pageNames;
    this.#shuffle = shuffle;
  }

  override async *list(folder?: string, skip?: Skip): AsyncGenerator<readonly string[]> {
    let names = [...this.objects.keys()].filter(
      (name) => folder === undefined || name.startsWith(`${folder}/`),
    );
    if (this.#shuffle === undefined) names.sort();
    for (let at = 1; this.#shuffle !== undefined && at < names.length; at++) {
      const other = this.#shuffle.nextBelow(at + 1);
      [names[at], names[other]] = [names[other] as string, names[at] as string];
    }
    while (names.length > 0) {
      await this.before('list', folder);
      const page = names.splice(0, this.#pageNames);
      this.listedCount += page.length;
      yield page;
      const target =
        this.#shuffle === undefined && names.length > 0 ? skip?.(page.at(-1) as string) : undefined;
      if (target !== undefined) names = names.filter((name) => name > target);
    }
  }

  override async delete(name: string): Promise<void> {
    await this.before('delete', name);
    this.objects.delete(name);
  }
}
