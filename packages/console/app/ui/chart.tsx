// A live line chart with the latest values in its legend.

import { formatCount } from '@quorate/admin';
import type { VNode } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import uPlot from 'uplot';
import type { Point } from '../api/cluster.ts';
import { Card } from './layout.tsx';

interface ChartProps {
  readonly title: string;
  readonly unit: string;
  readonly points: readonly Point[];
  readonly series: readonly (readonly [field: keyof Point, label: string])[];
}

/** A canvas cannot use CSS variables. These colors are legible in both themes. */
const COLORS = ['#6d70f0', '#14a89a', '#d98a1c'];
const AXIS: uPlot.Axis = {
  stroke: '#7d8597',
  font: '11px Inter, sans-serif',
  ticks: { show: false },
  grid: { stroke: '#7d859722', width: 1 },
};
const HEIGHT_PIXELS = 180;
/** The possible distances between ticks on the time axis. They are whole seconds, because the labels show no fractions. */
const TICK_SECONDS = [1, 2, 5, 10, 15, 30, 60, 120, 300, 600, 1800, 3600, 4 * 3600, 86_400];

export function Chart({ title, unit, points, series }: ChartProps): VNode {
  const container = useRef<HTMLDivElement>(null);
  const [plot, setPlot] = useState<uPlot>();
  const [hovered, setHovered] = useState(-1);
  useEffect(() => {
    const element = container.current!;
    const size = (): { width: number; height: number } => ({
      width: element.clientWidth,
      height: HEIGHT_PIXELS,
    });
    const clock = (seconds: number): string => new Date(seconds * 1000).toLocaleTimeString('en-GB');
    const options: uPlot.Options = {
      ...size(),
      legend: { show: false },
      cursor: { y: false, drag: { x: false } },
      hooks: { setCursor: [({ cursor }) => setHovered(cursor.idx ?? -1)] },
      scales: {
        x: {
          range: ({ data: [times] }) => {
            const last = times.at(-1) ?? Date.now() / 1000;
            // The points so far fill the width.
            return [times.length > 1 ? times[0]! : last - 1, last];
          },
        },
        y: { range: (_, _min, max) => [0, 1.15 * (max || 1)] },
      },
      axes: [
        {
          ...AXIS,
          size: 28,
          space: 90,
          incrs: TICK_SECONDS,
          grid: { show: false },
          values: (_, ticks) => ticks.map(clock),
        },
        AXIS,
      ],
      series: [
        {},
        ...COLORS.slice(0, series.length).map((stroke) => ({
          stroke,
          fill: `${stroke}18`,
          width: 2,
          spanGaps: true,
          points: { show: false },
        })),
      ],
    };
    const created = new uPlot(options, undefined, element);
    const observer = new ResizeObserver(() => created.setSize(size()));
    observer.observe(element);
    setPlot(created);
    return () => {
      observer.disconnect();
      created.destroy();
    };
  }, [series.length]);
  useEffect(() => {
    if (plot?.series.length !== series.length + 1) return;
    plot.setData([
      points.map(({ timeSeconds }) => timeSeconds),
      ...series.map(([field]) => points.map((point) => point[field] ?? null)),
    ]);
  }, [plot, points]);
  const legend = series.map(([field, label], index) => {
    const value = points.at(hovered)?.[field];
    return (
      <span key={field} class="legend">
        <span class="dot" style={{ color: COLORS[index] }} />
        {label} <b>{value === undefined ? '–' : `${formatCount(value)}${unit}`}</b>
      </span>
    );
  });
  return (
    <Card title={title} actions={legend}>
      <div class="chart" ref={container} />
    </Card>
  );
}
