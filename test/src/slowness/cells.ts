// The cells of the simulator's slowness grid that also run on real processes.

/** Positions among three members, with the leader first. */
export const GROUPS = {
  'a follower': [1],
  'the leader': [0],
  'both followers': [1, 2],
  'the leader and a follower': [0, 1],
  all: [0, 1, 2],
} as const;

export const UNITS = {
  sync: 'ms',
  'CPU pause': 'ms',
  bandwidth: 'kB/s',
  'round trip': 'ms',
  DNS: 'ms',
} as const;

export type Cell = readonly [resource: keyof typeof UNITS, amount: number, group: keyof typeof GROUPS];

export const CELLS: readonly Cell[] = [
  ['sync', 300, 'all'],
  ['sync', 1100, 'all'],
  ['sync', 2000, 'all'],
  ['sync', 1100, 'a follower'],
  ['sync', 1100, 'the leader'],
  ['sync', 1100, 'the leader and a follower'],
  ['sync', 1800, 'both followers'],
  ['CPU pause', 400, 'all'],
  ['CPU pause', 1200, 'the leader'],
  ['CPU pause', 1200, 'all'],
  ['bandwidth', 8, 'the leader'],
  ['bandwidth', 16, 'all'],
  ['round trip', 600, 'all'],
  ['round trip', 1400, 'the leader'],
  ['DNS', 500, 'all'],
  ['DNS', 1500, 'all'],
];

export interface Outcome {
  readonly requests: number;
  readonly failed: number;
  readonly errors: readonly string[];
  readonly elections: number;
  /** Of the writes that succeeded. */
  readonly medianWriteMs: number;
}
