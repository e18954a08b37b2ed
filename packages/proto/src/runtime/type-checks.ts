/** Run-time type checks of the encoders. Without them, a value of the wrong type is encoded as a different request. */
import { isUint8Array } from 'node:util/types';

/** The error for a field or argument of the wrong type. It omits the value, which may be a secret. */
export function wrongType(name: string, expected: string, value: unknown): TypeError {
  const actual = value === null ? 'null' : typeof value === 'object' ? value.constructor?.name : typeof value;
  return new TypeError(`${name} must be ${expected}, got ${actual ?? 'object'}`);
}

/** Whether a bytes field accepts the value. `instanceof` is fast, but fails across realms, as under Jest. */
export function isBytes(value: unknown): value is Uint8Array | string {
  return value instanceof Uint8Array || typeof value === 'string' || isUint8Array(value);
}

/** Whether a message field accepts the value. */
export function isMessage(value: unknown): boolean {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
