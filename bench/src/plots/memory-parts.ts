// Plots a member's resident memory as one bar for each system and state, divided into its parts.
import * as Plot from '@observablehq/plot';
import type { Series } from '../results.ts';
import { median } from '../statistics.ts';
import { noteOnFewRounds } from '../tables.ts';
import type { Picture } from './picture.ts';
import { COLORS, drawSvg } from './svg.ts';

const SYSTEMS = { quorate: 'Quorate', go: 'Go etcd' } as const;
type System = keyof typeof SYSTEMS;

/** For each system, the rows of these parts add up to its RSS. */
const PARTS: readonly { label: string; color: string; rows: RegExp; only?: System }[] = [
  { label: 'Main heap', color: COLORS.quorate, rows: /^main heap/, only: 'quorate' },
  { label: "Threads' heaps", color: '#a371f7', rows: /^heap of/, only: 'quorate' },
  { label: 'Native memory', color: '#1b9e9e', rows: /^buffers/, only: 'quorate' },
  { label: "Go etcd's private memory", color: COLORS.go, rows: /^private memory/, only: 'go' },
  { label: 'Mapped code', color: COLORS.neither, rows: /^mapped: executable/ },
  { label: 'Mapped store', color: '#a8924a', rows: /^mapped: the store/ },
];
const MIN_LABELLED_MIB = 5;

function draw(series: readonly Series[]): string {
  const states = [...new Set(series.map(({ name }) => name))];
  const bars = states.flatMap((state) =>
    (['quorate', 'go'] as const).flatMap((system) =>
      PARTS.filter(({ only = system }) => only === system).map(({ color, rows }) => ({
        state,
        system: SYSTEMS[system],
        color,
        sizeMib: series
          .filter(({ row, name }) => name === state && rows.test(row))
          .reduce((total, one) => total + median(one[system]), 0),
      })),
    ),
  );
  const place = { x: 'sizeMib', y: 'system', fy: 'state' };
  const text = bars.map(({ sizeMib }) => (sizeMib < MIN_LABELLED_MIB ? '' : sizeMib.toFixed(0)));
  return drawSvg(
    PARTS.map(({ label, color }) => [label, color]),
    [['Each part is the median of the rounds.', ...noteOnFewRounds(series)].join(' ')],
    {
      height: 300,
      marginTop: 54,
      marginBottom: 44,
      marginLeft: 76,
      marginRight: 84,
      x: { label: 'Resident memory (MiB)', labelOffset: 36, grid: true },
      y: { label: null, tickSize: 0, domain: Object.values(SYSTEMS) },
      fy: { label: null, padding: 0.2, domain: states },
      marks: [
        Plot.barX(bars, { ...place, fill: 'color', insetRight: 1 }),
        Plot.text(bars, Plot.stackX({ ...place, text, fill: '#000' })),
      ],
    },
  );
}

export function memoryParts(series: readonly Series[]): Picture[] {
  return series.length === 0 ? [] : [{ title: 'What the memory consists of', draw: () => draw(series) }];
}
