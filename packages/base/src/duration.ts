// Durations in the format of Go's time.Duration.

const UNIT_NS: Readonly<Record<string, bigint>> = {
  ns: 1n,
  us: 1_000n,
  µs: 1_000n,
  μs: 1_000n,
  ms: 1_000_000n,
  s: 1_000_000_000n,
  m: 60_000_000_000n,
  h: 3_600_000_000_000n,
};

const MAX_NS = 2n ** 63n - 1n;

/** Parses `1h15m30.5s` into nanoseconds. Undefined if it is malformed or overflows 64 bits, as in Go. */
export function parseDuration(text: string): bigint | undefined {
  const ns = parseNanoseconds(text);
  return ns === undefined || ns > MAX_NS || ns < -MAX_NS ? undefined : ns;
}

/** The same syntax, in milliseconds. It has no upper limit, because the server's flags have always accepted any length. */
export function parseGoDuration(text: string): number | undefined {
  const ns = parseNanoseconds(text);
  // Split, so that whole milliseconds stay exact above 2^53 ns.
  return ns === undefined ? undefined : Number(ns / 1_000_000n) + Number(ns % 1_000_000n) / 1e6;
}

function parseNanoseconds(text: string): bigint | undefined {
  const match = /^([+-]?)(.*)$/s.exec(text);
  const body = match?.[2] ?? '';
  if (body === '0') return 0n;
  if (!/^(?:(?:\d+(?:\.\d*)?|\.\d+)(?:ns|us|\u00b5s|\u03bcs|ms|s|m|h))+$/.test(body)) return undefined;
  let total = 0n;
  for (const [, number, unit] of body.matchAll(/(\d+(?:\.\d*)?|\.\d+)(ns|us|\u00b5s|\u03bcs|ms|s|m|h)/g)) {
    const [whole = '', fraction = ''] = (number as string).split('.');
    const scale = UNIT_NS[unit as string] as bigint;
    total += BigInt(whole === '' ? '0' : whole) * scale;
    if (fraction !== '') total += (BigInt(fraction) * scale) / 10n ** BigInt(fraction.length);
  }
  return match?.[1] === '-' ? -total : total;
}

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
