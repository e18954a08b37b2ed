// Durations in the format of Go's time.Duration.

/** `1.856092ms`, `2s`, `1h0m0s`. */
export function formatDuration(ns: bigint): string {
  if (ns === 0n) return '0s';
  const sign = ns < 0n ? '-' : '';
  const size = ns < 0n ? -ns : ns;
  if (size < 1_000n) return `${sign}${size}ns`;
  if (size < 1_000_000n) return `${sign}${decimal(size, 3)}µs`;
  if (size < 1_000_000_000n) return `${sign}${decimal(size, 6)}ms`;
  const totalSeconds = size / 1_000_000_000n;
  const minutes = totalSeconds / 60n;
  const seconds = decimal(size - minutes * 60_000_000_000n, 9);
  if (minutes === 0n) return `${sign}${seconds}s`;
  const hours = minutes / 60n;
  const rest = `${minutes % 60n}m${seconds}s`;
  return hours === 0n ? `${sign}${rest}` : `${sign}${hours}h${rest}`;
}

/** value / 10^digits without trailing zeros. */
function decimal(value: bigint, digits: number): string {
  const text = value.toString().padStart(digits + 1, '0');
  const fraction = text.slice(-digits).replace(/0+$/, '');
  const whole = text.slice(0, -digits);
  return fraction === '' ? whole : `${whole}.${fraction}`;
}

/** The same format for milliseconds, rounded to nanoseconds. */
export function formatGoDuration(ms: number): string {
  return formatDuration(BigInt(Math.round(ms * 1e6)));
}
