/**
 * A temporary directory in which a base snapshot is loaded and the log is replayed. It holds decrypted data, so it is always
 * removed. Nothing in it is read after a crash, so its writes need no sync.
 */
import { mkdtempSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { systemClock } from '@quorate/base';
import { makeScratchDirectory, nodeDisk, rmSync } from '@quorate/host';
import {
  Playback as ArchivePlayback,
  type ArchiveReader,
  type BaseContents,
  type Mark,
  openReplayState,
  type ReadSpan,
  type ReplayState,
  type RestorePlan,
} from '@quorate/server/internal';
import { type Backend, LmdbBackend, readEtcdSnapshot } from '@quorate/storage';
import type { Observer } from '../observer.ts';
import { loadStore } from '../store/load.ts';

export interface LoadedState extends ReplayState {
  readonly backend: Backend;
}

export type Playback = ArchivePlayback<LoadedState>;
type Until = Parameters<Playback['advance']>[0];

export interface OpenArchive {
  readonly reader: ArchiveReader;
  /** The spans that the operator selected. Never empty. */
  readonly spans: readonly ReadSpan[];
}

/** Creates a scratch directory next to the destination, where there is room for a store, unless TMPDIR is set. */
export function scratchNear(destination: string): string {
  const prefix = '.etcdutl-archive-';
  try {
    if (!process.env['TMPDIR']) return mkdtempSync(join(dirname(resolve(destination)), prefix));
  } catch {
    // Fall back to the usual scratch locations. The destination may be a mount point in a read-only directory.
  }
  return makeScratchDirectory(prefix, ['.']);
}

export class Workspace {
  readonly storeDirectory: string;
  readonly observer: Observer;
  readonly #directory: string;
  readonly #withdrawCleanUp: () => void;
  /** The store's timers do not keep the process alive. */
  readonly #keepAlive = setInterval(() => {}, 60_000);
  #backend: Backend | undefined;
  #state: ReplayState | undefined;

  /** @param directory new and empty */
  constructor(directory: string, observer: Observer) {
    this.observer = observer;
    this.#directory = directory;
    this.storeDirectory = join(directory, 'store');
    this.#withdrawCleanUp = observer.onInterrupt(() => rmSync(directory, { recursive: true, force: true }));
  }

  path(name: string): string {
    return join(this.#directory, name);
  }

  /** Writes a file of the workspace, with a progress line. @throws DiskError (rejects) */
  async write(
    path: string,
    activity: string,
    chunks: Iterable<Uint8Array> | AsyncIterable<Uint8Array>,
    totalBytes: number,
  ): Promise<void> {
    const file = nodeDisk.open(path, 'replace');
    const progress = this.observer.progress(activity, 'bytes');
    try {
      let writtenBytes = 0;
      for await (const chunk of chunks) {
        file.write(chunk, 0, chunk.length, writtenBytes);
        writtenBytes += chunk.length;
        progress.update(writtenBytes, totalBytes);
      }
    } finally {
      progress.clear();
      file.close();
    }
  }

  /** Loads a base in place of the previous state. */
  open(reader: ArchiveReader, plan: Pick<RestorePlan, 'span' | 'bases'>): Promise<Playback> {
    return ArchivePlayback.open(reader, plan, {
      load: (base) => this.#load(base),
      onBadBase: ({ message }) => this.observer.warn('replaying from an earlier base', { reason: message }),
    });
  }

  /** `Playback.advance` with a progress line. */
  async replay(playback: Playback, until: Until, applied?: (mark: Mark) => void): Promise<void> {
    const progress = this.observer.progress('Replaying', 'entries');
    const first = playback.mark.index;
    try {
      await playback.advance(until, (mark) => {
        applied?.(mark);
        progress.update(mark.index - first, playback.span.end.index - first);
      });
    } finally {
      progress.clear();
    }
  }

  /** Leaves the store in `storeDirectory`. */
  async closeStore(): Promise<void> {
    const backend = this.#backend;
    this.#state?.kv.close();
    this.#state = this.#backend = undefined;
    await backend?.close();
  }

  async remove(): Promise<void> {
    await this.closeStore().catch(() => {}); // what it failed to write is removed anyway
    clearInterval(this.#keepAlive);
    rmSync(this.#directory, { recursive: true, force: true });
    this.#withdrawCleanUp();
  }

  async #load(base: BaseContents): Promise<LoadedState> {
    await this.closeStore();
    rmSync(this.storeDirectory, { recursive: true, force: true });
    const file = this.path('base.db');
    await this.write(file, 'Downloading the base', base.store, base.manifest.storeBytes);
    return this.loadFile(file, base).finally(() => rmSync(file));
  }

  /** Loads a snapshot file, without checking its hash. The workspace must have no store. */
  async loadFile(file: string, base: Parameters<typeof openReplayState>[0]): Promise<LoadedState> {
    const snapshot = readEtcdSnapshot(nodeDisk, file, { skipHash: true });
    await loadStore(snapshot, this.storeDirectory, this.observer, { isScratch: true }).finally(() =>
      snapshot.close(),
    );
    // A failed commit also fails the next forceCommit, which reports it.
    const backend = new LmdbBackend({
      directory: this.storeDirectory,
      clock: systemClock,
      unsafeNoSync: true,
      // This process has just written it from records that it checked, and an export verifies each checksum.
      isVerified: true,
      onError: () => {},
    });
    this.#backend = backend;
    this.#state = await openReplayState(base, backend, systemClock);
    return Object.assign(this.#state, { backend });
  }
}
