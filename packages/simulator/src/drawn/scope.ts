// The keys, users and values of drawn requests. There are few keys and users, so that requests often touch the same ones.
import type { Draw } from '../simulation/draw.ts';

/** These keys sort after those of the simulator's other clients, so a delete without an upper bound leaves the others' keys alone. */
export const KEYS: readonly string[] = [
  'x',
  'x\0',
  'x/a',
  'x/a/1',
  'x/b',
  'x/c',
  'x0',
  'y',
  'y\x80',
  'z',
  '\xff',
];
export const V2_DIRECTORY = '/x';
export const USERS: readonly string[] = ['ann', 'bob'];
export const ROLES: readonly string[] = ['first', 'second'];
export const PASSWORD = 'secret';

export interface Scope {
  /** Whether other clients use the cluster, whose keys must be left alone. */
  readonly isShared: boolean;
  /** The TTLs of leases and v2 keys, in seconds. */
  readonly ttls: readonly number[];
  readonly maxValueBytes: number;
}

/**
 * Random bytes, so that no part of one value can pass for a part of another. The sizes are spread about evenly over the powers of
 * two.
 */
export function drawValue(draw: Draw, { maxValueBytes }: Scope): Buffer {
  const size = draw.chance(0.03) ? 0 : Math.floor(6 * (maxValueBytes / 6) ** draw.between(0, 1));
  const words = new Uint32Array(Math.ceil(size / 4)).map(() => draw.between(0, 2 ** 32));
  return Buffer.from(words.buffer, 0, size);
}
