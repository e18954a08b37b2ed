// Plots the latency of each request as a number of round trips between the members.
import * as Plot from '@observablehq/plot';
import type { Series } from '../results.ts';
import { median } from '../statistics.ts';
import { noteOnFewRounds } from '../tables.ts';
import type { Picture } from './picture.ts';
import { COLORS, drawSvg } from './svg.ts';

function draw(series: readonly Series[]): string {
  const bars = series.flatMap((one) => {
    const [link, request] = one.row.split(', ');
    return (['quorate', 'go'] as const).map((system) => ({
      link,
      request,
      system,
      trips: median(one[system]),
      color: COLORS[system],
    }));
  });
  const place = { x: 'trips', y: 'system', fx: 'link', fy: 'request' };
  return drawSvg(
    [
      ['Quorate', COLORS.quorate],
      ['Go etcd', COLORS.go],
    ],
    [
      'Latency divided by the round trip between the members, as the median of the rounds.',
      ...noteOnFewRounds(series),
    ],
    {
      height: 400,
      marginTop: 76,
      marginBottom: 44,
      marginLeft: 150,
      marginRight: 40,
      x: { label: 'Round trips', labelOffset: 36, grid: true },
      y: { axis: null, domain: ['quorate', 'go'] },
      fx: { label: null, padding: 0.12 },
      fy: { label: null, padding: 0.2, domain: bars.map(({ request }) => request) },
      marks: [
        Plot.barX(bars, { ...place, fill: 'color' }),
        Plot.text(bars, { ...place, text: ({ trips }) => trips.toFixed(1), textAnchor: 'start', dx: 4 }),
      ],
    },
  );
}

export function roundTrips(series: readonly Series[]): Picture[] {
  return series.length === 0 ? [] : [{ title: 'Round trips', draw: () => draw(series) }];
}
