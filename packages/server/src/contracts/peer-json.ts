// The JSON of Quorate's own peer routes.
import { hex64 } from '@quorate/base';

/** IDs are written in hexadecimal, because JSON.parse would round them as numbers. */
export function toPeerJson(value: unknown): string {
  return JSON.stringify(value, (_key, field: unknown) => (typeof field === 'bigint' ? hex64(field) : field));
}
