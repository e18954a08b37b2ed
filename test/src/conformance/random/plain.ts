// Messages as they are compared and shown.
import { crc32c } from '@quorate/host';
import { clusterSpecificHeaderFields } from '@quorate/proto';

/** Longer values are shown as a length and a checksum. */
const LONGEST_TEXT = 100;
const IGNORED = new Set(clusterSpecificHeaderFields().map(({ property }) => property));

/** A message without cluster-specific header fields, without empty fields, and with bytes as text. */
export function plain(value: unknown): unknown {
  if (value instanceof Uint8Array) {
    if (value.length > LONGEST_TEXT) return `${value.length} bytes, ${crc32c(value)}`;
    return Buffer.from(value).toString('latin1');
  }
  if (typeof value === 'bigint') return String(value);
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== 'object' || value === null) return value;
  const fields = Object.entries(value).flatMap(([name, content]) => {
    if (IGNORED.has(name)) return [];
    const text = plain(content);
    return text === undefined || text === '' || text === '0' || text === 0 || text === false
      ? []
      : [[name, text]];
  });
  return Object.fromEntries(fields);
}
