// Applies the retention. What expires is decided from a complete listing before anything is deleted. The folders are then listed
// again, only to learn the names, so a failure from there on is an interrupted deletion, which the next run completes.
import type { Span } from '../catalog.ts';
import { HEADS, parseHeadName } from '../format/heads.ts';
import { firstIndexOf, folderEnd, isLogName, lastIndexOf, parseObjectName } from '../format/names.ts';
import { readOutline } from '../listing/outline.ts';
import type { ObjectStore } from '../stores/object-store.ts';
import { assertSafeToDelete, type Expired, interruptedBases, planExpiry } from './retention.ts';
import { type CutoffRule, UploadTimes } from './upload-times.ts';

const NO_CUTOFF = -1;

export class Expiry {
  readonly #store: ObjectStore;
  readonly #memberId: bigint;
  readonly #signal: AbortSignal;
  /** The times from the last complete listing. They decide only when another listing is worthwhile, never what to delete. */
  #times: UploadTimes | undefined;

  constructor(store: ObjectStore, memberId: bigint, signal: AbortSignal) {
    this.#store = store;
    this.#memberId = memberId;
    this.#signal = signal;
  }

  /**
   * @param spans an outline that was read while this member uploaded no base
   * @param cutoff undefined if nothing expires by its age
   * @returns the number of deleted objects
   */
  async run(spans: readonly Span[], live: Span, cutoff: CutoffRule | undefined): Promise<number> {
    let rule = { cutoffMs: NO_CUTOFF, live, interrupted: interruptedBases(spans, this.#memberId) };
    const extentAt = (cutoffMs: number): number => extentOf(planExpiry(spans, { ...rule, cutoffMs }));
    let listed = spans;
    // Finding the cutoff means listing every object for its date, so do that only if the cutoff could delete something more.
    if (cutoff !== undefined && extentAt(this.#latestCutoffMs(cutoff)) > extentAt(NO_CUTOFF)) {
      const times = new UploadTimes(cutoff);
      listed = await this.#listAll(live.clusterId, times);
      this.#times = times;
      rule = { ...rule, cutoffMs: times.cutoffMs(), live: spanIn(listed, live.folder) };
    }
    const plan = planExpiry(listed, rule);
    assertSafeToDelete(listed, plan, rule);
    let count = 0;
    for await (const names of expiredNames(this.#store, plan)) {
      await this.#delete(names);
      count += names.length;
    }
    return count;
  }

  #latestCutoffMs({ nowMs, retentionMs }: CutoffRule): number {
    return this.#times?.cutoffMs(nowMs) ?? nowMs - retentionMs;
  }

  async #listAll(clusterId: bigint, times: UploadTimes): Promise<Span[]> {
    const wants = (span: Pick<Span, 'clusterId'>): boolean => span.clusterId === clusterId;
    const { spans } = await readOutline(this.#store, {
      logs: 'newest',
      wants,
      onLog: ({ wallMs }) => times.add(wallMs),
    });
    const own = spans.filter(wants);
    for (const { bases } of own) for (const { wallMs } of bases) times.add(wallMs);
    return own;
  }

  async #delete(names: readonly string[]): Promise<void> {
    const { parallelDeletes = 1 } = this.#store;
    for (let at = 0; at < names.length; at += parallelDeletes) {
      this.#signal.throwIfAborted();
      await Promise.all(names.slice(at, at + parallelDeletes).map((name) => this.#store.delete(name)));
    }
  }
}

export function spanIn(spans: readonly Span[], folder: string): Span {
  const span = spans.find((candidate) => candidate.folder === folder);
  if (span === undefined) throw new Error(`span ${folder} is missing from the archive's listing`);
  return span;
}

/** A measure of how much a plan deletes. It is higher whenever a plan deletes more than the plan without a cutoff. */
const extentOf = (plan: readonly Expired[]): number =>
  plan.reduce(
    (sum, { heads, bases, logsThrough }) => sum + heads.length + bases.length + Number(logsThrough >= 0),
    0,
  );

/**
 * Yields the names to delete, in batches. Each batch must be deleted before the next. Manifests come before all base parts and
 * log objects, so the deletions can be interrupted anywhere: the rest are objects that no restore uses any more.
 */
export async function* expiredNames(
  store: ObjectStore,
  plan: readonly Expired[],
): AsyncGenerator<readonly string[]> {
  const heads = new Map(plan.filter((one) => one.heads.length > 0).map((one) => [one.span.folder, one]));
  const isExpiredHead = (name: string): boolean => {
    const { folder = '', generation = 0 } = parseHeadName(name) ?? {};
    const expired = heads.get(folder);
    if (expired === undefined || generation > (expired.heads.at(-1) as number)) return false;
    return expired.heads.includes(generation) || generation > (expired.span.headGenerations[0] as number);
  };
  if (heads.size > 0) for await (const page of store.list(HEADS)) yield page.filter(isExpiredHead);
  yield plan.flatMap(({ bases }) => bases.flatMap(({ manifest }) => manifest?.name ?? []));
  for (const expired of plan) yield* partsAndLogs(store, expired);
}

async function* partsAndLogs(
  store: ObjectStore,
  { span: { folder }, bases, logsThrough }: Expired,
): AsyncGenerator<readonly string[]> {
  if (bases.length === 0 && logsThrough < 0) return;
  const stems = new Set(bases.map(({ stem }) => stem));
  const skip = (last: string): string | undefined =>
    isLogName(last) && firstIndexOf(last) > logsThrough ? folderEnd(folder) : undefined;
  // Delete the last log objects last. They date the end of the span, which the next run needs to reach the same decision.
  const lastLogs: string[] = [];
  for await (const page of store.list(folder, skip)) {
    const names: string[] = [];
    for (const name of page) {
      const object = lastIndexOf(name) > logsThrough ? undefined : parseObjectName(name);
      if (object?.kind === 'part' && stems.has(object.stem)) names.push(name);
      else if (object?.kind === 'log') (object.index < logsThrough ? names : lastLogs).push(name);
    }
    yield names;
  }
  yield lastLogs;
}
