// Draws what happens to a store over several compactions. A seed gives the same requests in the same order on every system.
import { type Random, seededRandom } from '@quorate/base';

/** Values whose sizes are spread evenly on a logarithmic scale. */
interface Band {
  readonly fromBytes: number;
  readonly toBytes: number;
  /** Its share of the writes, relative to the other bands. */
  readonly weight: number;
}

/** A job that rewrites its large values all at once. */
interface Burst {
  readonly valueBytes: number;
  /** Their total size, as a share of the other live data. */
  readonly share: number;
  /** The share of the period's other writes that come before it. At 0, it follows the compaction directly. */
  readonly at: number;
  readonly everyPeriods: number;
}

export interface History {
  readonly name: string;
  readonly seed: number;
  readonly bands: readonly Band[];
  /** They replace `bands` after the second compaction. */
  readonly laterBands?: readonly Band[];
  /** The share of the writes that go to a few busy keys. */
  readonly busyShare: number;
  /** The share that creates keys with a lease, which ends a period later. */
  readonly leasedShare: number;
  /** Whether each period begins with the deletion of one of the prefixes. */
  readonly deletesPrefixes: boolean;
  /** What a period writes, as a share of the live data. */
  readonly churn: number;
  readonly burst?: Burst;
  /** Whether a snapshot download stalls in the third period, beside a low rate of writes. */
  readonly hasReader?: boolean;
}

export interface Write {
  readonly key: string;
  /** Undefined for a deletion. */
  readonly valueBytes: number | undefined;
  readonly isLeased?: true;
}

const [MIN_VALUE_BYTES, BUSY_KEYS, PREFIXES] = [100, 200, 16];
const MAX_VALUE_BYTES = 102_400;
export const MAX_BURST_VALUE_BYTES = 300_000;

const band = (fromBytes: number, toBytes: number, weight = 1): Band => ({ fromBytes, toBytes, weight });

function logUniform(random: Random, from: number, to: number): number {
  return Math.round(from * (to / from) ** random.nextFloat());
}

function drawBands(random: Random): Band[] {
  // The first band has no tiny values, so that a gigabyte has at most a million keys or so.
  return Array.from({ length: 1 + random.nextBelow(3) }, (_, at) => {
    const from = logUniform(random, at === 0 ? 1000 : MIN_VALUE_BYTES, MAX_VALUE_BYTES / 2);
    const to = Math.min(MAX_VALUE_BYTES, logUniform(random, from, 8 * from));
    return band(from, to, at === 0 ? 1 : random.nextFloat());
  });
}

function drawBurst(random: Random): Burst {
  return {
    valueBytes: logUniform(random, 10_000, MAX_BURST_VALUE_BYTES),
    share: 0.05 + 0.25 * random.nextFloat(),
    at: random.nextBelow(3) / 2,
    everyPeriods: 1 + random.nextBelow(2),
  };
}

function drawHistory(seed: number): History {
  const random = seededRandom(seed);
  const sometimes = (most: number): number => random.nextBelow(2) * most * random.nextFloat();
  return {
    name: `seed ${seed}`,
    seed,
    bands: drawBands(random),
    ...(random.nextBelow(3) === 0 && { laterBands: drawBands(random) }),
    busyShare: sometimes(0.6),
    leasedShare: sometimes(0.3),
    deletesPrefixes: random.nextBelow(2) === 0,
    churn: 0.1 + 0.25 * random.nextFloat(),
    ...(random.nextBelow(2) === 0 && { burst: drawBurst(random) }),
    hasReader: random.nextBelow(3) === 0,
  };
}

const RANDOM_UPDATES = { seed: 1, busyShare: 0, leasedShare: 0, deletesPrefixes: false, churn: 0.3 };
const SINGLE_PAGES = { ...RANDOM_UPDATES, bands: [band(2200, 3900)], churn: 0.5 };
const BURST: Burst = { valueBytes: MAX_BURST_VALUE_BYTES, share: 0.3, at: 0, everyPeriods: 1 };
const NAMED: readonly History[] = [
  // Each survivor of a compaction could keep a leaf to itself.
  { ...RANDOM_UPDATES, name: 'survivors', bands: [band(1100, 1100)], busyShare: 0.5 },
  // Many records share a leaf, and a merge has to move them. A gigabyte would take very long.
  { ...RANDOM_UPDATES, name: 'small', bands: [band(MIN_VALUE_BYTES, 300)] },
  // Runs of a few pages are split again and again, which leaves single free pages.
  {
    ...RANDOM_UPDATES,
    name: 'objects',
    bands: [band(300, 1500, 60), band(2000, 14_000, 37), band(20_000, MAX_VALUE_BYTES, 3)],
  },
  // No freed page fits the later values.
  { ...RANDOM_UPDATES, name: 'growing', bands: [band(2100, 2500)], laterBands: [band(60_000, 60_000)] },
  // The runs that a burst needs lie beneath the single pages that the same compaction has freed, or a later one.
  { ...SINGLE_PAGES, name: 'burst', burst: BURST },
  { ...SINGLE_PAGES, name: 'late-burst', burst: { ...BURST, at: 1 } },
  { ...SINGLE_PAGES, name: 'rare-burst', burst: { ...BURST, everyPeriods: 2 } },
  // No page that is freed during the download can be reused.
  { ...RANDOM_UPDATES, name: 'reader', bands: [band(300, 1500)], churn: 0.05, hasReader: true },
];

/** @param name that of a fixed history, or a seed */
export function historyNamed(name: string): History {
  const history = /^\d+$/.test(name) ? drawHistory(Number(name)) : NAMED.find((one) => one.name === name);
  if (history === undefined) throw new Error(`unknown history "${name}"`);
  return history;
}

export function describeHistory(history: History): string {
  const sizes = (bands: readonly Band[]): string =>
    bands.map(({ fromBytes, toBytes }) => [...new Set([fromBytes, toBytes])].join('–')).join(', ');
  const percent = (share: number): string => `${Math.round(100 * share)} %`;
  const { burst } = history;
  return [
    `values of ${sizes(history.bands)} B`,
    history.laterBands && `later ${sizes(history.laterBands)} B`,
    `${percent(history.churn)} rewritten in a period`,
    history.busyShare > 0 && `${percent(history.busyShare)} to busy keys`,
    history.leasedShare > 0 && `${percent(history.leasedShare)} leased`,
    history.deletesPrefixes && 'deleted prefixes',
    burst &&
      `a burst of ${percent(burst.share)} in values of ${burst.valueBytes} B, after ${percent(burst.at)} of ${burst.everyPeriods === 1 ? 'each' : 'every other'} period`,
    history.hasReader && 'a stalled snapshot download',
  ]
    .filter(Boolean)
    .join('; ');
}

/** The objects of a history. Once they have reached their total size, it stays the same. */
export class Objects {
  readonly #history: History;
  readonly #targetBytes: number;
  readonly #random: Random;
  #bands: readonly Band[];
  #live: { readonly key: string; bytes: number }[] = [];
  #liveBytes = 0;
  #created = 0;

  constructor(history: History, targetBytes: number) {
    this.#history = history;
    this.#targetBytes = targetBytes;
    this.#random = seededRandom(history.seed);
    this.#bands = history.bands;
  }

  get isFull(): boolean {
    return this.#liveBytes >= this.#targetBytes;
  }

  /** @returns the prefix to delete, if any */
  beginPeriod(period: number): string | undefined {
    if (period === 2) this.#bands = this.#history.laterBands ?? this.#bands;
    if (!this.#history.deletesPrefixes) return undefined;
    const prefix = `/objects/${this.#random.nextBelow(PREFIXES)}/`;
    this.#live = this.#live.filter(({ key }) => !key.startsWith(prefix));
    this.#liveBytes = this.#live.reduce((sum, { bytes }) => sum + bytes, 0);
    return prefix;
  }

  /** The writes of the burst in this period, if it has one. */
  burst(period: number): Write[] {
    const { burst } = this.#history;
    if (burst === undefined || period % burst.everyPeriods !== 0) return [];
    const { share, valueBytes } = burst;
    const length = Math.ceil((share * this.#targetBytes) / valueBytes);
    return Array.from({ length }, (_, at) => ({ key: `/burst/${at}`, valueBytes }));
  }

  create(): Write {
    const key = `/objects/${this.#random.nextBelow(PREFIXES)}/${this.#created++}`;
    const bytes = this.#drawBytes();
    this.#live.push({ key, bytes });
    this.#liveBytes += bytes;
    return { key, valueBytes: bytes };
  }

  next(): Write {
    const random = this.#random;
    const { busyShare, leasedShare } = this.#history;
    const kind = random.nextFloat();
    if (kind < busyShare)
      return { key: `/busy/${random.nextBelow(BUSY_KEYS)}`, valueBytes: this.#drawBytes() };
    if (kind < busyShare + leasedShare)
      return { key: `/events/${this.#created++}`, valueBytes: this.#drawBytes(), isLeased: true };
    if (this.#liveBytes < 0.99 * this.#targetBytes) return this.create();
    const at = random.nextBelow(this.#live.length);
    const object = this.#live[at] as { readonly key: string; bytes: number };
    this.#liveBytes -= object.bytes;
    if (this.#liveBytes > this.#targetBytes) {
      this.#live[at] = this.#live.at(-1) as typeof object;
      this.#live.pop();
      return { key: object.key, valueBytes: undefined };
    }
    object.bytes = this.#drawBytes();
    this.#liveBytes += object.bytes;
    return { key: object.key, valueBytes: object.bytes };
  }

  #drawBytes(): number {
    let rest = this.#random.nextFloat() * this.#bands.reduce((sum, { weight }) => sum + weight, 0);
    for (const { fromBytes, toBytes, weight } of this.#bands) {
      rest -= weight;
      if (rest < 0) return logUniform(this.#random, fromBytes, toBytes);
    }
    return MIN_VALUE_BYTES;
  }
}
