// Plots the mixed loads as heat maps over the share of reads and the delay of a sync.
import * as Plot from '@observablehq/plot';
import type { Series } from '../results.ts';
import { advantageOf, noteOnFewRounds } from '../tables.ts';
import type { Picture } from './picture.ts';
import { COLORS, drawSvg } from './svg.ts';

const MIX = /^(\d members?), syncs \+(\d+) ms, (\d+) % reads$/;

function draw(series: readonly Series[]): string {
  const cells = series.map((one) => {
    const [, members, delayMs, readPercent] = MIX.exec(one.row) ?? [];
    const { middle } = advantageOf(one);
    return {
      members,
      delayMs: Number(delayMs),
      readPercent: Number(readPercent),
      figure: one.name,
      factor: Math.max(middle, 1 / middle),
      color: middle > 1 ? COLORS.quorate : COLORS.go,
    };
  });
  const place = { x: 'readPercent', y: 'delayMs', fx: 'figure', fy: 'members' };
  const caption = [
    'A cell says how many times lower the latency was, as the median of the rounds.',
    ...noteOnFewRounds(series),
  ];
  return drawSvg(
    [
      ['Go etcd is faster', COLORS.go],
      ['Quorate is faster', COLORS.quorate],
    ],
    caption,
    {
      height: 350,
      marginTop: 76,
      marginBottom: 44,
      marginLeft: 64,
      marginRight: 84,
      x: { label: 'Share of reads (%)', labelOffset: 36, tickSize: 0, padding: 0.04 },
      y: { label: 'Delay added to each sync (ms)', labelOffset: 48, tickSize: 0, padding: 0.04 },
      fx: { label: null },
      fy: { label: null },
      opacity: { type: 'log', domain: [1, 10], range: [0.12, 0.85], clamp: true },
      marks: [
        Plot.cell(cells, { ...place, fill: 'color', fillOpacity: 'factor' }),
        Plot.text(cells, { ...place, text: ({ factor }) => `${factor.toFixed(factor < 10 ? 1 : 0)}×` }),
      ],
    },
  );
}

export function mixGrid(series: readonly Series[]): Picture[] {
  const mixes = series.filter(({ row }) => MIX.test(row));
  return mixes.length === 0 ? [] : [{ title: 'Mixed loads', draw: () => draw(mixes) }];
}
