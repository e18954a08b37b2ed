// Tells whether the JavaScript heap can take more long-lived objects. Running out of it cannot be caught. V8's figures include
// garbage, so a heap that looks full is collected first.
import { performance } from 'node:perf_hooks';
import { getHeapSpaceStatistics, getHeapStatistics } from 'node:v8';
import * as vm from 'node:vm';
import { resourceLimits } from 'node:worker_threads';
import { withoutWarnings } from './host-process.ts';
import { loadCollector } from './memory-tuning.ts';

const MIB = 2 ** 20;

/**
 * The share of the heap at which it counts as full. Above 80 %, V8 aborts the process if its collections take most of the time.
 */
const FULL_SHARE = 0.77;
/** Usage may exceed FULL_SHARE by this share of the heap, until the next collection shows how much of it is garbage. */
const UNVERIFIED_SHARE = 0.03;
/**
 * The largest heap that is collected synchronously. That pause could cost a leader its term with a larger heap, which is
 * therefore collected in the background, and may exceed FULL_SHARE by `BACKGROUND_UNVERIFIED_SHARE`.
 */
const MAX_PAUSED_HEAP_BYTES = 256 * MIB;
const BACKGROUND_UNVERIFIED_SHARE = 0.1;
/** A heap that was full is collected again after this time, and at least this multiple of the collection's duration. */
const RECHECK_MS = 1000;
const RECHECK_DURATIONS = 10;
/** By default, the young generation takes up to this share of the limit that V8 reports. */
const YOUNG_SHARE = 0.09;

/**
 * The size of a V8 heap page. V8's limit counts whole pages, and objects that share a page can leave up to the size of one object
 * unused in it, but at most a third of the page.
 */
const PAGE_BYTES = 256 * 1024;
const MAX_UNUSED_SHARE = 1 / 3;

/** The value of `--max-old-space-size` or `--max-semi-space-size` in bytes, or 0. */
export function spaceFlagBytes(space: 'old' | 'semi'): number {
  const flags = [process.env['NODE_OPTIONS'] ?? '', ...process.execArgv].join(' ');
  const pattern = new RegExp(`--max[-_]${space}[-_]space[-_]size=(\\d+)`, 'g');
  return Number([...flags.matchAll(pattern)].at(-1)?.[1] ?? 0) * MIB;
}

/** The heap that can hold long-lived objects. V8's limit also counts the young generation, whose size depends on the machine. */
export function oldGenerationLimitBytes(): number {
  const total = getHeapStatistics().heap_size_limit;
  const given = spaceFlagBytes('old') || (resourceLimits.maxOldGenerationSizeMb ?? 0) * MIB;
  return Math.min(total, given || total - (3 * spaceFlagBytes('semi') || YOUNG_SHARE * total));
}

export class HeapRoom {
  /** Bun and Deno imitate V8's figures, or have no collector to call. */
  readonly #heapBytes =
    'bun' in process.versions || 'deno' in process.versions
      ? Number.POSITIVE_INFINITY
      : oldGenerationLimitBytes();
  /** The usage above which the heap counts as full. */
  readonly limitBytes = Math.floor(FULL_SHARE * this.#heapBytes);
  /** The lowest usage seen since the last full collection. */
  #liveBytes = 0;
  #recheckAtMs = 0;

  /** The old generation, including its garbage. */
  get usedBytes(): number {
    if (!Number.isFinite(this.limitBytes)) return 0;
    const old = getHeapSpaceStatistics().filter(({ space_name }) => !space_name.startsWith('new_'));
    return old.reduce((sum, { space_used_size }) => sum + space_used_size, 0);
  }

  /** Whether an object of this size fits with `spareBytes` left over, given that the heap may hold many more of the same size. */
  fitsObject(bytes: number, spareBytes = 0): boolean {
    if (!Number.isFinite(this.limitBytes)) return true;
    const unusedShare = Math.min(bytes / PAGE_BYTES, MAX_UNUSED_SHARE);
    if (this.fits(bytes + spareBytes + this.limitBytes * unusedShare)) return true;
    // That check assumed the worst-case waste on every page. The actual page usage may still show that there is room.
    let pageBytes = bytes + spareBytes;
    for (const { space_name, space_size, space_used_size } of getHeapSpaceStatistics())
      pageBytes += space_name === 'new_space' ? space_used_size / (1 - unusedShare) : space_size;
    return pageBytes <= this.limitBytes;
  }

  /** Whether small objects of this total size fit. */
  fits(bytes: number): boolean {
    const allowedBytes = this.limitBytes - bytes;
    if (allowedBytes < 0) return false;
    if (!Number.isFinite(allowedBytes) || this.#measure() <= allowedBytes) return true;
    const collect = this.#heapBytes <= MAX_PAUSED_HEAP_BYTES ? loadCollector() : undefined;
    if (collect === undefined) return this.#fitsWithoutPause(allowedBytes);
    if (this.#liveBytes <= allowedBytes) {
      if (this.#measure() <= allowedBytes + UNVERIFIED_SHARE * this.#heapBytes) return true;
      collect({ type: 'minor' });
      if (this.#measure() <= allowedBytes) return true;
    } else if (performance.now() < this.#recheckAtMs) return false;
    const startMs = performance.now();
    collect();
    this.#collected(startMs, getHeapStatistics().used_heap_size);
    return this.#liveBytes <= allowedBytes;
  }

  #fitsWithoutPause(allowedBytes: number): boolean {
    const oldBytes = this.usedBytes;
    // Count only the old generation, because the young one is mostly garbage. Once the old one fills half of the heap, many
    // objects evidently survive, so count both.
    const bytes = oldBytes > this.#heapBytes / 2 ? this.#measure() : oldBytes;
    if (Math.max(bytes, this.#liveBytes) > allowedBytes) this.#collectInBackground();
    return (
      this.#liveBytes <= allowedBytes && bytes <= allowedBytes + BACKGROUND_UNVERIFIED_SHARE * this.#heapBytes
    );
  }

  /** Includes the young generation, whose survivors could overflow a small heap at once. */
  #measure(): number {
    const bytes = getHeapStatistics().used_heap_size;
    this.#liveBytes = Math.min(this.#liveBytes, bytes);
    return bytes;
  }

  #collectInBackground(): void {
    const startMs = performance.now();
    if (startMs < this.#recheckAtMs) return;
    this.#recheckAtMs = Number.POSITIVE_INFINITY;
    const done = (): void => this.#collected(startMs, this.usedBytes);
    withoutWarnings(() => vm.measureMemory({ execution: 'eager' })).then(done, done);
  }

  #collected(startMs: number, liveBytes: number): void {
    const nowMs = performance.now();
    this.#liveBytes = liveBytes;
    this.#recheckAtMs = nowMs + Math.max(RECHECK_MS, RECHECK_DURATIONS * (nowMs - startMs));
  }
}
