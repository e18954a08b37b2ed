// Where the counters and clocks of a run start. In an aged run, each crosses 2^31 or 2^32 early on.
import { Draw } from './draw.ts';
import type { SimSettings } from './settings.ts';

export interface Age {
  readonly revision: number;
  readonly logIndex: number;
  readonly v2Index: number;
  /** The initial value of the monotonic clocks. */
  readonly uptimeMs: number;
  readonly wallMs: number;
}

export const NEW_CLUSTER: Age = {
  revision: 1,
  logIndex: 0,
  v2Index: 0,
  uptimeMs: 0,
  wallMs: 1_790_000_000_000,
};

export function ageOf({ seed, settings }: { readonly seed: number; readonly settings: SimSettings }): Age {
  const { startsBelow } = settings;
  if (startsBelow === 0) return NEW_CLUSTER;
  const draw = new Draw(seed, 'age');
  return {
    revision: startsBelow - draw.whole(1, 60),
    logIndex: startsBelow - draw.whole(1, 120),
    v2Index: startsBelow - draw.whole(1, 30),
    uptimeMs: startsBelow - draw.whole(1, 10_000),
    // Unix time is counted in seconds.
    wallMs: 1000 * startsBelow - draw.whole(1, 10_000),
  };
}
