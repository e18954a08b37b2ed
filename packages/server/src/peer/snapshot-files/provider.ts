// Provides snapshots for peers: the whole state at one log index. The key-value store is sent as a file, and the v2 store and the
// configuration in the Raft message that precedes it.
import { type Clock, coverageMark } from '@quorate/base';
import type { ConfState, Snapshot } from '@quorate/raft';
import type { Backend, StorePosition } from '@quorate/storage';
import type { SaveJob, V2Store } from '@quorate/v2store';
import { confStateMeta } from './conf-state.ts';
import { MAX_PIN_TRIES, V2_NODES_PER_SLICE } from './limits.ts';
import { type StoreFile, storeSource } from './store-source.ts';

/** The member's current applied state. It must be used in the turn in which it is read. */
export interface AppliedState extends StorePosition {
  readonly confState: ConfState;
}

/** Everything that a member has applied, ready to be sent. All parts are at the same log index. */
export interface WholeState {
  /** The v2 store in etcd's JSON format, the configuration, and their log index and term. */
  readonly snapshot: Snapshot;
  /** The key-value store; its consistent_index is the index of `snapshot`. Close it. */
  readonly store: StoreFile;
  /** Whether `store` is pages and their CRC-32 (storage/pages), or a bbolt file. */
  readonly isPages: boolean;
}

export interface SnapshotProviderOptions {
  readonly backend: Backend;
  readonly v2: V2Store;
  readonly clock: Clock;
  readonly applied: () => AppliedState;
}

export class SnapshotProvider {
  readonly #options: SnapshotProviderOptions;

  constructor(options: SnapshotProviderOptions) {
    this.#options = options;
  }

  /**
   * Opens a snapshot of the current state. The caller must close it, because it holds a thread and pins pages of the store.
   *
   * @param takesPages whether the receiver accepts pages, which cost it much less than a bbolt file. If it is a promise, the
   * state is pinned while it is pending.
   * @throws Error (rejects) if the store fails, or if a commit interferes with every attempt to pin it
   */
  async open(takesPages: boolean | Promise<boolean>): Promise<WholeState> {
    const { backend, v2, applied } = this.#options;
    const source = storeSource(backend);
    try {
      await source.pin(); // starts the thread, so that the next pin is fast
      for (let tries = 0; tries < MAX_PIN_TRIES; tries++) {
        const state = applied();
        // The job captures the tree as it is now, and is not affected by later writes.
        const job = v2.beginSave();
        let position: StorePosition;
        try {
          position = await source.pin();
        } catch (error) {
          job.cancel();
          throw error;
        }
        if (position.index !== state.index) {
          job.cancel();
          continue;
        }
        const data = await encodeV2(job, this.#options.clock);
        const { index, term, confState } = state;
        const snapshot = { data, metadata: { confState, index, term } };
        if ((await takesPages) && source.planPages !== undefined) {
          return { snapshot, store: await source.planPages(), isPages: true };
        }
        return { snapshot, store: await source.plan(confStateMeta(confState)), isPages: false };
      }
      throw new Error(`the store changed during each of ${MAX_PIN_TRIES} snapshot attempts`);
    } catch (error) {
      source.close();
      throw error;
    }
  }
}

/** Finishes a save of the v2 store, in slices. */
export async function encodeV2(job: SaveJob, clock: Clock): Promise<Uint8Array> {
  while (!job.step(V2_NODES_PER_SLICE)) {
    coverageMark('real member: the v2 tree for a peer is encoded in a later turn');
    await new Promise<void>((resolve) => clock.defer(resolve));
  }
  return Buffer.concat(job.chunks);
}
