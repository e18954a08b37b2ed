// Parses the JSON of the witness's record. The `member/witness` of 0.10 has the same parts.
import { parseHex64 } from '@quorate/base';
import { parsePosition } from '../contracts/peer-report.ts';
import type { Floor, Holder, Registration } from '../contracts/witness.ts';

type Fields<T> = Partial<Record<keyof T, unknown>>;

const fieldsOf = <T>(value: unknown): Fields<T> => ({ ...(value as object) });
export const isCount = (value: unknown): value is number =>
  Number.isSafeInteger(value) && (value as number) >= 0;

/** No fields if the text is not JSON. */
export function jsonFields<T>(text: string): Fields<T> {
  try {
    return fieldsOf(JSON.parse(text));
  } catch {
    return {};
  }
}

export function parseRegistration(value: unknown): Registration | undefined {
  const { id, index, pair } = fieldsOf<Registration>(value);
  const ids = Array.isArray(pair) ? pair.flatMap((one) => parseHex64(one) ?? []) : [];
  return typeof id === 'string' && isCount(index) && ids.length === 2 ? { id, index, pair: ids } : undefined;
}

export function parseHolder(value: unknown): Holder | undefined {
  const { id: text, sinceMs } = fieldsOf<Holder>(value);
  const id = parseHex64(text);
  return id !== undefined && typeof sinceMs === 'number' && !Number.isNaN(new Date(sinceMs).getTime())
    ? { id, sinceMs }
    : undefined;
}

export function parseFloor(value: unknown): Floor | undefined {
  const [position, { revision }] = [parsePosition(value), fieldsOf<Floor>(value)];
  return position !== undefined && isCount(revision) ? { ...position, revision } : undefined;
}
