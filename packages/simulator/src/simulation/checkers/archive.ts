// The archive: every member runs the product's uploader against one store that is slow and sometimes fails. In the end the
// archive must reach the last entry, and a restore to any index must equal what the members were at that index.
import { type Clock, sleep, systemClock } from '@quorate/base';
import {
  ArchiveError,
  ArchiveReader,
  type BaseContents,
  MemoryStore,
  openReplayState,
  Playback,
  restorableRanges,
} from '@quorate/server/internal';
import {
  bucketNames,
  isTombstoneKey,
  MemoryBackend,
  mainOf,
  readEtcdSnapshot,
  subOf,
} from '@quorate/storage';
import { SimDisk } from '../../sim-disk.ts';
import { Draw } from '../draw.ts';
import type { Report } from '../violation.ts';
import { dataMarkOf, type StateChecker } from './states.ts';
import { StoredHash } from './stored-hash.ts';
import { TreeHash } from './tree-hash.ts';

const RESTORES_PER_RANGE = 4;
const FAILURE_CHANCE = 0.03;
const MEAN_LATENCY_MS = 30;

export class ArchiveChecker {
  readonly #objects = new Map<string, Uint8Array>();
  readonly #draw: Draw;
  readonly #states: StateChecker;
  readonly #report: Report;
  /** From now on the store does not fail. */
  isCalm = false;
  compared = 0;

  constructor(seed: number, states: StateChecker, report: Report) {
    this.#draw = new Draw(seed, 'archive');
    this.#states = states;
    this.#report = report;
  }

  openStore(clock: Clock): MemoryStore {
    return new MemoryStore(this.#objects, async () => {
      await sleep(clock, this.#draw.exponential(MEAN_LATENCY_MS));
      if (!this.isCalm && this.#draw.chance(FAILURE_CHANCE))
        throw new ArchiveError('UNAVAILABLE', 'injected');
    });
  }

  /** @param lastIndex must have been archived @returns a function that checks the restores, once they have had time to finish */
  conclude(lastIndex: number, clock: Clock): () => void {
    let isDone = false;
    void this.#restore(lastIndex, clock)
      .catch((error: Error) => this.#report('archive', `a restore failed: ${error.message}`))
      .finally(() => {
        isDone = true;
      });
    return () => {
      if (!isDone) this.#report('archive', 'the restores did not finish');
    };
  }

  async #restore(lastIndex: number, clock: Clock): Promise<void> {
    const reader = await ArchiveReader.open(new MemoryStore(new Map(this.#objects)), undefined, {
      logs: 'all',
    });
    let reached = 0;
    for (const span of reader.spans) {
      for (const { first, last } of restorableRanges(span)) {
        reached = Math.max(reached, last.index);
        for (let round = 0; round < RESTORES_PER_RANGE; round++) {
          const index = round === 0 ? last.index : this.#draw.whole(first.index, last.index);
          const base = this.#draw.pick(
            span.bases.filter((one) => one.manifest && one.index >= first.index && one.index <= index),
          );
          const playback = await Playback.open(
            reader,
            { span, bases: [base] },
            { load: (contents) => load(contents, clock), onBadBase: () => {} },
          );
          await playback.advance({ isReached: (mark) => mark.index === index, isBeyond: () => false });
          this.#compare(index, playback.state.mark());
          playback.state.kv.close();
        }
      }
    }
    if (reached < lastIndex) this.#report('archive', `the archive ends at index ${reached} of ${lastIndex}`);
  }

  #compare(index: number, restored: string): void {
    const original = this.#states.markAt(index);
    if (original === undefined) return;
    this.compared++;
    if (!original.includes(restored)) {
      this.#report(
        'archive',
        `at index ${index} the members were "${original}", the restore is "${restored}"`,
      );
    }
  }
}

async function load(base: BaseContents, clock: Clock) {
  const disk = new SimDisk({ random: new Draw(0, 'base').random, clock: systemClock });
  const file = disk.open('/base', 'replace');
  let sizeBytes = 0;
  for await (const part of base.store) {
    file.write(part, 0, part.length, sizeBytes);
    sizeBytes += part.length;
  }
  const snapshot = readEtcdSnapshot(disk, '/base', { skipHash: true });
  const backend = new MemoryBackend({ clock, onError: () => {} });
  for (const bucket of bucketNames) {
    for (const [key, value] of snapshot.entries(bucket)) {
      if (bucket !== 'key') backend.put(bucket, key, value);
      else backend.appendRevision(mainOf(key), subOf(key), isTombstoneKey(key), value, 0, value.length);
    }
  }
  await backend.forceCommit();
  const state = await openReplayState(base, backend, clock);
  const mark = (): string =>
    dataMarkOf(
      state,
      new StoredHash(backend),
      new TreeHash(state.v2),
      backend.range('lease', Buffer.alloc(1), undefined, 0).length,
    );
  return Object.assign(state, { mark });
}
