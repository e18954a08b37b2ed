/** Receives the last name of a page. It may return a later name, and the listing may then skip to that name. */
export type Skip = (last: string) => string | undefined;

/** Where an archive lives. Names have the form `folder/file`. Every method rejects with ArchiveError UNAVAILABLE. */
export interface ObjectStore {
  /** Creates or replaces an object, atomically and durably. Once that has succeeded, the caller may reuse `bytes`. */
  put(name: string, bytes: Uint8Array): Promise<void>;
  /** Undefined if there is no such object. @param maxBytes a larger object is damaged, so it may be returned empty */
  get(name: string, maxBytes?: number): Promise<Uint8Array | undefined>;
  /**
   * The names in one folder or in all, in pages and in no particular order. Listed objects may be deleted meanwhile.
   * @param skip called between pages, and only by a store that lists in ascending order
   */
  list(folder?: string, skip?: Skip): AsyncIterable<readonly string[]>;
  /** Succeeds if there is no such object. */
  delete(name: string): Promise<void>;
  /** How many deletions may run at once. Default: 1. */
  readonly parallelDeletes?: number;
}
