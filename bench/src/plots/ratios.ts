// Plots each ratio to Go etcd with its range on a logarithmic axis. Quorate's wins are always on the right.
import * as Plot from '@observablehq/plot';
import type { Series } from '../results.ts';
import { advantageOf, isPaired, markOfFewRounds, noteOnFewRounds, outcomeOf } from '../tables.ts';
import type { Picture } from './picture.ts';
import { COLORS, drawSvg, type Legend } from './svg.ts';

interface Line {
  readonly series: Series;
  readonly label: string;
  /** Lines with the same label stand side by side, under these headings. */
  readonly column?: string;
}

/** The axis ends here, because a system without any failure is infinitely better. */
const MAX_FACTOR = 30;
const LINE_HEIGHT_PX = 22;
const CHARACTER_WIDTH_PX = 6.1;

const OUTCOME_LEGEND: Legend = [
  ['Go etcd won every round', COLORS.go],
  ['Neither did', COLORS.neither],
  ['Quorate won every round', COLORS.quorate],
];

function outcomeColor(series: Series): string {
  const outcome = outcomeOf(series);
  if (outcome === 'better') return COLORS.quorate;
  return outcome === 'worse' ? COLORS.go : COLORS.neither;
}

function ticksUpTo(limit: number, columns: number): number[] {
  const roomy = limit > 10 ? [3, 10, 30] : [2, 4, 10];
  const factors = (columns > 2 ? [Math.min(limit, 10)] : roomy).filter((factor) => factor <= limit);
  return [...factors.map((factor) => 1 / factor), 1, ...factors];
}

function draw(lines: readonly Line[]): string {
  const points = lines.map(({ series, label, column = '' }) => ({
    ...advantageOf(series),
    label: label.replaceAll('`', '') + markOfFewRounds([series]),
    column,
    color: outcomeColor(series),
  }));
  const labels = [...new Set(points.map(({ label }) => label))];
  const columns = [...new Set(points.map(({ column }) => column))];
  const widest = Math.max(...points.flatMap(({ low, high }) => [1 / low, high]));
  const limit = [2, 4, 10].find((factor) => factor >= widest) ?? MAX_FACTOR;
  const clipping = widest > limit ? ` The axis ends at ${limit}×; an arrowhead is a median beyond it.` : '';
  const caption = [
    `A dot is the median, and a line the range of the rounds.${clipping}`,
    ...noteOnFewRounds(lines.map(({ series }) => series)),
  ];
  const [marginTop, marginBottom] = [columns.length > 1 ? 76 : 54, 48];
  const ticks = ticksUpTo(limit, columns.length);
  const place = { y: 'label', fx: 'column' };
  return drawSvg(OUTCOME_LEGEND, caption, {
    height: marginTop + labels.length * LINE_HEIGHT_PX + marginBottom,
    marginTop,
    marginBottom,
    marginLeft: 30 + Math.round(CHARACTER_WIDTH_PX * Math.max(...labels.map(({ length }) => length))),
    x: {
      type: 'log',
      domain: [1 / limit, limit],
      clamp: true,
      inset: 10,
    },
    y: { domain: labels, label: null, tickSize: 0, grid: true },
    fx: { domain: columns, label: null, padding: 0.06 },
    marks: [
      Plot.gridX(ticks),
      Plot.axisX(ticks, {
        text: (factor: number) => `${Math.round(Math.max(factor, 1 / factor))}×`,
        label: '← Go etcd is better  |  Quorate is better →',
        labelAnchor: 'center',
        labelArrow: false,
        labelOffset: 38,
      }),
      Plot.frame({ strokeOpacity: 0.25 }),
      Plot.ruleX([1], { strokeOpacity: 0.6 }),
      Plot.ruleY(points, { ...place, x1: 'low', x2: 'high', stroke: 'color', strokeWidth: 2 }),
      Plot.dot(points, {
        ...place,
        x: 'middle',
        r: 4,
        fill: 'color',
        symbol: points.map(({ middle }) => (middle > limit || middle < 1 / limit ? 'triangle' : 'circle')),
        rotate: ({ middle }) => (middle > 1 ? 90 : -90),
      }),
    ],
  });
}

/** @returns nothing if Go etcd has none of the figures */
export function ratioPlot(title: string, lines: readonly Line[]): Picture[] {
  const paired = lines.filter(({ series }) => isPaired(series));
  return paired.length === 0 ? [] : [{ title, draw: () => draw(paired) }];
}
