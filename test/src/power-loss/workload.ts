// The process whose writes are recorded: random work on a small store through the product's own backend. Commits of few and of many
// revisions, compactions, defragmentations with commits beside them, snapshots that keep old pages for a while.
// A fragmented store has values of several pages, is never defragmented, and lets lmdb load only a little of its free list.
//   node workload.js DIRECTORY SEED COMMITS [fragmented]
import { appendFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Random, seededRandom, systemClock, withProbes } from '@quorate/base';
import { type BackendSnapshot, encodeRevisionKey, LmdbBackend } from '@quorate/storage';
import { encodeNumber, metaKeys, recordSum } from './ledger.ts';

class Workload {
  private readonly random: Random;
  private readonly directory: string;
  private readonly backend: LmdbBackend;
  private readonly liveTarget: number;
  private readonly maxValueBytes: number;
  private readonly isFragmented: boolean;
  /** The sum of each revision that is there. */
  private readonly revisions = new Map<number, number>();
  private readonly leases = new Map<number, number>();
  private toRemove: number[] = [];
  private nextRevision = 1;
  private sum = 0;
  private index = 0;
  private snapshot: BackendSnapshot | undefined;
  private defragmenting: Promise<void> | undefined;

  constructor(directory: string, seed: number, { isFragmented = false }) {
    this.isFragmented = isFragmented;
    this.random = seededRandom(seed);
    this.directory = directory;
    this.liveTarget = 50 + this.random.nextBelow(700);
    this.maxValueBytes = isFragmented ? 6000 : this.random.nextBelow(3) === 0 ? 1500 : 150;
    this.backend = new LmdbBackend({
      clock: systemClock,
      directory: join(directory, 'db.lmdb'),
      commitIntervalMs: 1,
      commitRecords: 1,
      defragmentSpareBytes: 0,
      onError: (error) => {
        throw error;
      },
    });
    this.backend.setBeforeCommit(() => {
      this.backend.put('meta', metaKeys.index, encodeNumber(++this.index));
      this.backend.put('meta', metaKeys.sum, encodeNumber(this.sum));
    });
  }

  async run(commits: number): Promise<void> {
    const alive = setInterval(() => {}, 1000); // the backend's timers do not keep the process
    let untilDefragmentation = this.isFragmented ? Number.POSITIVE_INFINITY : 20;
    while (this.index < commits) {
      this.write();
      if (this.random.nextBelow(4) === 0) await this.force();
      else await sleep(1);
      if (this.random.nextBelow(20) === 0) await this.toggleSnapshot();
      if (--untilDefragmentation === 0) {
        this.defragmenting = this.backend.defragment();
        untilDefragmentation = 20 + this.random.nextBelow(60);
      }
    }
    this.snapshot?.close();
    await this.defragmenting;
    await this.backend.close();
    clearInterval(alive);
  }

  /** One commit's work. */
  private write(): void {
    const { random } = this;
    const count = random.nextBelow(random.nextBelow(10) === 0 ? 300 : 15);
    for (let left = count; left > 0; left--) this.append();
    for (const revision of this.toRemove.splice(0, random.nextBelow(2) === 0 ? 1000 : 100)) {
      this.add(-(this.revisions.get(revision) as number));
      this.revisions.delete(revision);
      this.backend.deleteRevision(revision, 0, false);
    }
    if (this.toRemove.length === 0 && this.revisions.size > this.liveTarget) this.compact();
    this.changeLease();
  }

  private append(): void {
    const { random } = this;
    const revision = this.nextRevision++;
    const length =
      random.nextBelow(200) === 0 ? random.nextBelow(40_000) : random.nextBelow(this.maxValueBytes);
    const value = Buffer.alloc(length, `${revision} `);
    const sum = recordSum(encodeRevisionKey(revision, 0, false), value);
    this.revisions.set(revision, sum);
    this.add(sum);
    this.backend.appendRevision(revision, 0, false, value, 0, length);
  }

  /** Removes all revisions up to some point, or most of them, or about half, as different key patterns would. */
  private compact(): void {
    const { random } = this;
    const share = this.isFragmented ? 0.5 : ([1, 0.95, 0.5][random.nextBelow(3)] as number);
    const until = this.nextRevision - random.nextBelow(this.liveTarget);
    this.toRemove = [...this.revisions.keys()].filter(
      (revision) => revision < until && random.nextFloat() < share,
    );
  }

  private changeLease(): void {
    const { random } = this;
    const id = random.nextBelow(200);
    const key = encodeNumber(id);
    this.add(-(this.leases.get(id) ?? 0));
    if (this.leases.delete(id)) {
      this.backend.delete('lease', key);
    } else {
      const value = Buffer.alloc(random.nextBelow(60), 'l');
      this.leases.set(id, recordSum(key, value));
      this.add(recordSum(key, value));
      this.backend.put('lease', key, value);
    }
  }

  private add(sum: number): void {
    this.sum = (this.sum + sum) >>> 0;
  }

  /**
   * After this, the log would be released up to the commit, so the commit must survive. A file write records this in the journal.
   */
  private async force(): Promise<void> {
    const done = this.backend.forceCommit();
    const { index } = this;
    await done;
    appendFileSync(join(this.directory, 'forced'), encodeNumber(index));
  }

  private async toggleSnapshot(): Promise<void> {
    if (this.snapshot === undefined) {
      this.snapshot = await this.backend.snapshot();
    } else {
      this.snapshot.close();
      this.snapshot = undefined;
    }
  }
}

const [, , directory, seed, commits, kind] = process.argv;
const isFragmented = kind === 'fragmented';
const limits = isFragmented ? { maxLoadedFreeEntries: 20 } : {};
await withProbes(
  { limits, marks: new Set() },
  () => new Workload(directory as string, Number(seed), { isFragmented }),
).run(Number(commits));
