// The `.snap` files of a member: `%016x-%016x.snap` (term, index) in member/snap, as etcd keeps them.

import {
  assert,
  type Clock,
  coverageMark,
  type Disk,
  DiskError,
  type DiskSteps,
  FatalError,
  joinPath,
  makeDirectoryDurable,
  openStep,
  renameDurablySteps,
  runDiskSteps,
  systemClock,
} from '@quorate/base';
import { crc32c, writeFileDurably } from '@quorate/host';
import { RaftSnapshot, type SnapshotMetadata } from '@quorate/proto';
import { hex16 } from '../wal/names.ts';
import { findNewestSnapshot, SNAP_SUFFIX, type SnapPosition } from './find-snapshot.ts';
import { MIN_SNAPSHOTS_KEPT } from './limits.ts';
import { chunksOf, snapFileHead, snapshotParts } from './snap-file.ts';

const DATABASE_SUFFIX = '.snap.db';
const BROKEN_SUFFIX = '.broken';
const TEMPORARY_SUFFIX = '.snap.tmp';
/** Left behind by a defragmentation of Go etcd that was interrupted. */
const DEFRAG_PREFIX = 'db.tmp';

/** A message for the operator with its fields, as etcd logs it. */
export type SnapWarn = (message: string, fields: Readonly<Record<string, string | number>>) => void;

export interface SnapshotterOptions {
  readonly clock?: Clock;
  readonly warn?: SnapWarn;
  /** Receive the time that a snapshot took to encode and to sync, in milliseconds. */
  readonly onMarshalled?: (durationMs: number) => void;
  readonly onSynced?: (durationMs: number) => void;
}

/** Name of the file of a snapshot. */
export function snapFileName(position: SnapPosition): string {
  return `${hex16(position.term)}-${hex16(position.index)}${SNAP_SUFFIX}`;
}

/** Name of a v3 database received with a snapshot. */
export function snapDatabaseName(index: number): string {
  return `${hex16(index)}${DATABASE_SUFFIX}`;
}

/** Index in a name made by `snapFileName`; 0 for others. */
export function snapFileIndex(name: string): number {
  const match = /^[0-9a-f]{16}-([0-9a-f]{16})\.snap$/.exec(name);
  return match === null ? 0 : Number.parseInt(match[1] as string, 16);
}

export class Snapshotter {
  readonly directory: string;
  readonly #disk: Disk;
  readonly #clock: Clock;
  readonly #warn: SnapWarn;
  readonly #options: SnapshotterOptions;

  /** Uses (and creates, if missing) a directory. @throws FatalError */
  constructor(disk: Disk, directory: string, options: SnapshotterOptions = {}) {
    this.#disk = disk;
    this.directory = directory;
    this.#options = options;
    this.#clock = options.clock ?? systemClock;
    this.#warn = options.warn ?? (() => {});
    guard('cannot use the snapshot directory', () => makeDirectoryDurable(disk, directory));
  }

  /** Makes a snapshot durable before it returns. @throws FatalError */
  save(snapshot: RaftSnapshot): void {
    const { path, temporary } = this.#pathsOf(snapshot.metadata);
    const payload = this.#marshal(() => RaftSnapshot.encode(snapshot));
    const head = snapFileHead(crc32c(payload), payload.length);
    guard('cannot save a snapshot', () => writeFileDurably(this.#disk, path, [head, payload], { temporary }));
  }

  /** `save` in small steps off the event loop, for data in parts, which are not copied. `done` runs once, in a later turn. */
  savePartsAsync(
    data: readonly Uint8Array[],
    metadata: SnapshotMetadata,
    done: (error: FatalError | undefined) => void,
  ): void {
    const payload = this.#marshal(() => snapshotParts(data, metadata));
    runDiskSteps(this.#writeSteps(metadata, payload), (error) => {
      const failure = error && new FatalError(`cannot save a snapshot: ${error.message}`, { cause: error });
      this.#clock.defer(() => done(failure));
    });
  }

  *#writeSteps(place: SnapPosition, payload: readonly Uint8Array[]): DiskSteps {
    const { path, temporary } = this.#pathsOf(place);
    const totalBytes = payload.reduce((sum, { length }) => sum + length, 0);
    let crc = 0;
    for (const chunk of chunksOf(payload, totalBytes)) {
      if (chunk.length < totalBytes) coverageMark('a snapshot file is checksummed over several turns');
      yield (done) => this.#clock.defer(() => done(undefined));
      crc = crc32c(chunk, crc);
    }
    const file = yield* openStep(this.#disk, temporary, 'replace');
    try {
      const head = snapFileHead(crc, totalBytes);
      yield (done) => file.writeAsync(head, 0, head.length, 0, done);
      let position = head.length;
      for (const chunk of chunksOf(payload, totalBytes)) {
        yield (done) => file.writeAsync(chunk, 0, chunk.length, position, done);
        position += chunk.length;
      }
      const began = this.#clock.nowMs();
      yield (done) => file.dataSyncAsync(done);
      this.#options.onSynced?.(this.#clock.nowMs() - began);
    } finally {
      file.close();
    }
    yield* renameDurablySteps(this.#disk, temporary, path);
  }

  /**
   * The newest usable snapshot, limited to the given log positions if there are any. Files that are damaged get the suffix
   * `.broken`, and leftovers of interrupted saves are removed. For the member that owns the directory; others use
   * `findNewestSnapshot`. @throws FatalError
   */
  loadNewest(positions?: readonly SnapPosition[]): RaftSnapshot | undefined {
    return guard('cannot read the snapshots', () => {
      this.#removeLeftovers();
      return findNewestSnapshot(this.#disk, this.directory, positions, (path, error) => {
        this.#warn('skipping an unreadable snapshot file', { path, error: error.message });
        this.#setAside(path);
      });
    });
  }

  /**
   * Renames the snapshots after `index` to `.broken`, because the log does not show them as committed. They would become valid
   * once the log passed their index, although the store was not built from them. @throws FatalError
   */
  setAsideAfter(index: number): void {
    guard('cannot rename a damaged snapshot file', () => {
      this.#removeLeftovers();
      const names = this.#disk.list(this.directory).filter((name) => snapFileIndex(name) > index);
      for (const name of names) this.#setAside(joinPath(this.directory, name));
      if (names.length > 0) this.#disk.syncDirectory(this.directory);
    });
  }

  /**
   * Removes the oldest snapshot files while there are more than `maxSnapshots` (`--max-snapshots`; 0: keep all), off the event
   * loop, and does the same for the databases that were received with snapshots. @returns the names being removed
   */
  purge(maxSnapshots: number): string[] {
    if (maxSnapshots <= 0) return [];
    const keep = Math.max(maxSnapshots, MIN_SNAPSHOTS_KEPT);
    const names = guard('cannot list the snapshots', () => this.#disk.list(this.directory));
    const excess = (suffix: string): string[] => {
      const matching = names.filter((name) => name.endsWith(suffix));
      return matching.slice(0, Math.max(0, matching.length - keep));
    };
    const gone = [...excess(SNAP_SUFFIX), ...excess(DATABASE_SUFFIX)];
    for (const name of gone) this.#removeLater(name, 'could not purge a snapshot file');
    return gone;
  }

  #pathsOf(place: SnapPosition | undefined): { path: string; temporary: string } {
    assert(place !== undefined && place.index > 0, 'an empty snapshot is not saved');
    const name = snapFileName(place);
    const temporary = `${name.slice(0, -SNAP_SUFFIX.length)}${TEMPORARY_SUFFIX}`;
    return { path: joinPath(this.directory, name), temporary: joinPath(this.directory, temporary) };
  }

  #marshal<T>(encode: () => T): T {
    const began = this.#clock.nowMs();
    const payload = encode();
    this.#options.onMarshalled?.(this.#clock.nowMs() - began);
    return payload;
  }

  #setAside(path: string): void {
    this.#disk.rename(path, `${path}${BROKEN_SUFFIX}`);
    this.#warn('set the unreadable snapshot file aside', { path, 'broken-path': `${path}${BROKEN_SUFFIX}` });
  }

  #removeLeftovers(): void {
    for (const name of this.#disk.list(this.directory)) {
      if (!name.startsWith(DEFRAG_PREFIX) && !name.endsWith(TEMPORARY_SUFFIX)) continue;
      this.#warn('found a leftover of an interrupted operation; deleting', { path: name });
      this.#disk.remove(joinPath(this.directory, name));
    }
  }

  #removeLater(name: string, problem: string): void {
    const path = joinPath(this.directory, name);
    this.#disk.removeAsync(path, (error) => {
      if (error !== undefined) this.#warn(problem, { path, error: error.message });
    });
  }
}

/** Turns a failed disk operation into a FatalError. */
function guard<T>(what: string, action: () => T): T {
  try {
    return action();
  } catch (error) {
    if (error instanceof DiskError) throw new FatalError(`${what}: ${error.message}`, { cause: error });
    throw error;
  }
}
