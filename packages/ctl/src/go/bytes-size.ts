/** Formats sizes as etcdctl prints them, in powers of 1000: `512 B`, `1.2 MB`, `20 kB`. */

const PREFIXES = 'kMGTPE';

/** A number of bytes with its unit. Amounts below ten units have one decimal. */
export function humanBytes(bytes: number): string {
  const digits = String(Math.round(bytes));
  const groups = Math.min(Math.floor((digits.length - 1) / 3), PREFIXES.length);
  if (groups === 0) return `${digits} B`;

  const unit = `${PREFIXES[groups - 1]}B`;
  const tenths = Math.round(bytes / 10 ** (3 * groups - 1));
  const whole = Math.floor(tenths / 10);
  const decimal = tenths % 10;
  if (whole < 10) return `${whole}.${decimal} ${unit}`;
  // etcdctl prints 20.5 kB as 20 kB and 21.5 kB as 22 kB.
  const roundsUp = decimal > 5 || (decimal === 5 && whole % 2 === 1);
  return `${roundsUp ? whole + 1 : whole} ${unit}`;
}
