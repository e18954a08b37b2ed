// Line icons on a 24-pixel grid.
import type { VNode } from 'preact';

const RING = 'M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18';
const PATHS = {
  cluster: 'M4 4h16v6H4zM4 14h16v6H4zM8 7h.1M8 17h.1',
  folder: 'M3 5h6l2 3h10v11H3z',
  key: 'M6 3h8l5 5v13H6zM14 3v5h5',
  clock: `${RING}M12 7v5l3 2`,
  lock: 'M5 11h14v10H5zM8 11V7a4 4 0 0 1 8 0v4',
  pulse: 'M3 12h4l3-7 4 14 3-7h4',
  user: 'M12 4a4 4 0 1 0 0 8 4 4 0 0 0 0-8M4 21c1-7 15-7 16 0',
  sliders: 'M4 7h16M4 17h16M9 4v6M15 14v6',
  bars: 'M5 20v-7M12 20V4M19 20V9',
  good: `${RING}M8 12l3 3 5-6`,
  warn: 'M12 3 2 20h20zM12 10v4M12 17h.1',
  bad: `${RING}M9 9l6 6M15 9l-6 6`,
  info: `${RING}M12 11v5M12 8h.1`,
  chevron: 'M10 7l5 5-5 5',
  search: 'M11 4a7 7 0 1 0 0 14 7 7 0 0 0 0-14M16 16l5 5',
  plus: 'M12 5v14M5 12h14',
  close: 'M7 7l10 10M17 7 7 17',
  theme: 'M20 14A8.5 8.5 0 1 1 10 4a7 7 0 0 0 10 10',
  exit: 'M10 4H5v16h5M10 12h10M16 8l4 4-4 4',
} as const;

export type IconName = keyof typeof PATHS;

export function Icon({ name }: { readonly name: IconName }): VNode {
  return (
    <svg class={`icon icon-${name}`} viewBox="0 0 24 24" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}
