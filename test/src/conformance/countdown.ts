// A TTL counts down, so two servers that are asked a moment apart may report different values. Each is checked against the clock
// instead.

/** When a command ran, in milliseconds of the wall clock. */
export interface Span {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** A TTL, and when it was set. */
export interface Countdown extends Span {
  readonly seconds: number;
}

/**
 * Replaces each `"ttl":N` in an output with a placeholder for the countdown, if N was its remaining time at some moment of
 * `read`. Other values stay.
 */
export function nameRemainder(output: string, countdown: Countdown, read: Span): string {
  const leftAfter = (elapsedMs: number): number =>
    Math.ceil(countdown.seconds - Math.max(elapsedMs, 0) / 1000);
  const least = leftAfter(read.untilMs - countdown.fromMs);
  const most = leftAfter(read.fromMs - countdown.untilMs);
  return output.replace(/"ttl":(\d+)/g, (told, ttl: string) =>
    Number(ttl) >= least && Number(ttl) <= most ? `"ttl":the rest of ${countdown.seconds}` : told,
  );
}
