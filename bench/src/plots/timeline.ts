// Plots the share of failed requests in each second of one incident.
import * as Plot from '@observablehq/plot';
import type { Series } from '../results.ts';
import { median } from '../statistics.ts';
import { noteOnFewRounds } from '../tables.ts';
import type { Picture } from './picture.ts';
import { COLORS, drawSvg } from './svg.ts';

function draw(seconds: readonly Series[]): string {
  const marks = (['go', 'quorate'] as const).flatMap((system) => {
    const points = seconds.map(({ [system]: rounds }, at) => ({
      time: at + 0.5,
      low: Math.min(...rounds),
      middle: median(rounds),
      high: Math.max(...rounds),
    }));
    return [
      Plot.areaY(points, { x: 'time', y1: 'low', y2: 'high', fill: COLORS[system], fillOpacity: 0.25 }),
      Plot.line(points, { x: 'time', y: 'middle', stroke: COLORS[system], strokeWidth: 2 }),
      // A line's own markers would get new IDs each time that the plot is drawn.
      Plot.dot(points, { x: 'time', y: 'middle', fill: COLORS[system] }),
    ];
  });
  const caption = [
    `From second 0, ${seconds[0]?.row}. A line is the median, and a band the range of the rounds.`,
    ...noteOnFewRounds(seconds),
  ];
  return drawSvg(
    [
      ['Go etcd', COLORS.go],
      ['Quorate', COLORS.quorate],
    ],
    caption,
    {
      height: 320,
      marginTop: 60,
      marginBottom: 48,
      marginLeft: 64,
      x: {
        domain: [0, seconds.length],
        label: 'When the request was sent (s)',
        labelAnchor: 'center',
        labelArrow: false,
        labelOffset: 38,
      },
      y: {
        zero: true,
        nice: true,
        grid: true,
        label: 'Failed requests (%)',
        labelAnchor: 'center',
        labelArrow: false,
        labelOffset: 48,
      },
      marks,
    },
  );
}

/** @param seconds a figure for each second, in order */
export function timeline(seconds: readonly Series[]): Picture[] {
  return seconds.length === 0 ? [] : [{ title: 'Failed requests over time', draw: () => draw(seconds) }];
}
