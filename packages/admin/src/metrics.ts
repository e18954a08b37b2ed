// Reads the Prometheus text format, and derives rates and percentiles from two scrapes.

export interface Sample {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

const unescaped = (text: string): string =>
  text.replace(/\\(.)/g, (_, next: string) => (next === 'n' ? '\n' : next));

export class Metrics {
  readonly text: string;
  readonly #lines = new Map<string, { readonly labels: string; readonly value: number }[]>();

  constructor(text: string) {
    this.text = text;
    for (const [, name = '', labels = '', value] of text.matchAll(/^(\w+)(?:\{(.*)\})? (\S+)$/gm)) {
      const lines = this.#lines.get(name) ?? [];
      lines.push({ labels, value: Number(value?.replace('Inf', 'Infinity')) });
      this.#lines.set(name, lines);
    }
  }

  samples(name: string): Sample[] {
    return (this.#lines.get(name) ?? []).map(({ labels, value }) => {
      const pairs = [...labels.matchAll(/(\w+)="((?:[^"\\]|\\.)*)"/g)];
      return {
        labels: Object.fromEntries(pairs.map(([, label, text = '']) => [label, unescaped(text)])),
        value,
      };
    });
  }

  /** 0 for a metric that is absent. */
  sum(name: string, matches: (labels: Sample['labels']) => boolean = () => true): number {
    return this.samples(name).reduce((total, { labels, value }) => total + (matches(labels) ? value : 0), 0);
  }

  /** A label of a gauge that describes the member, such as its version. */
  label(name: string, label: string): string | undefined {
    return this.samples(name).find(({ value }) => value > 0)?.labels[label];
  }
}

/** Two consecutive scrapes of one member. */
export type Interval = readonly [before: Metrics, after: Metrics];

/** The growth of a counter over all members. A member that restarted adds nothing. */
export function increase(intervals: readonly Interval[], read: (metrics: Metrics) => number): number {
  return intervals.reduce((total, [before, after]) => total + Math.max(0, read(after) - read(before)), 0);
}

/** A quantile of the intervals' observations, interpolated within its bucket; undefined if there were none. */
export function quantile(
  intervals: readonly Interval[],
  histogram: string,
  share: number,
  matches: (labels: Sample['labels']) => boolean = () => true,
): number | undefined {
  const counts = new Map<number, number>();
  const add = (metrics: Metrics, sign: number): void => {
    for (const { labels, value } of metrics.samples(`${histogram}_bucket`)) {
      const bound = Number(labels['le']?.replace('Inf', 'Infinity'));
      if (matches(labels)) counts.set(bound, (counts.get(bound) ?? 0) + sign * value);
    }
  };
  for (const [before, after] of intervals) {
    if (after.sum(`${histogram}_count`) < before.sum(`${histogram}_count`)) continue;
    add(after, 1);
    add(before, -1);
  }
  const rank = share * (counts.get(Number.POSITIVE_INFINITY) ?? 0);
  if (rank <= 0) return undefined;
  let [lower, below] = [0, 0];
  for (const [bound, count] of [...counts].sort(([a], [b]) => a - b).slice(0, -1)) {
    if (count >= rank) return lower + ((bound - lower) * (rank - below)) / (count - below);
    [lower, below] = [bound, count];
  }
  return lower;
}
