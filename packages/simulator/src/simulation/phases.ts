// When clients and faults are active: in bursts, with long, nearly idle rests between them. Rests are cheap to simulate, and
// leases, checkpoints, compactions and clock drift need them to have an effect.

/** The rate of clients and faults during a rest, relative to a burst. */
const REST_PACE = 0.002;

export interface PhaseSettings {
  readonly burstMs: number;
  /** 0: no rests. */
  readonly restMs: number;
}

/** World time at which `busyMs` of activity have passed after `nowMs`. Time begins with a burst. */
export function afterActivity({ burstMs, restMs }: PhaseSettings, nowMs: number, busyMs: number): number {
  if (restMs === 0) return nowMs + busyMs;
  const periodMs = burstMs + restMs;
  const worthMs = burstMs + restMs * REST_PACE;
  const periods = Math.floor(busyMs / worthMs);
  let left = busyMs - periods * worthMs;
  let at = nowMs + periods * periodMs;
  for (;;) {
    const place = at % periodMs;
    const pace = place < burstMs ? 1 : REST_PACE;
    const toNextMs = place < burstMs ? burstMs - place : periodMs - place;
    if (left <= toNextMs * pace) return at + left / pace;
    left -= toNextMs * pace;
    at += toNextMs;
  }
}
