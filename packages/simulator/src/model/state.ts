// Everything that a cluster stores. A state never changes, so a request can be tried on any earlier one.
import type { KeyValue, Permission } from '@quorate/proto';
import type { Expected, Plain } from './expected.ts';

export type Kv = Readonly<Plain<KeyValue>>;

/** The whole key space at one revision. */
export interface Keys {
  readonly revision: number;
  /** Sorted by key. */
  readonly kvs: readonly Kv[];
  /** What this revision wrote, in order. A deletion has version 0. */
  readonly changes: readonly Kv[];
  readonly previous: Keys | undefined;
}

export interface AuthState {
  readonly enabled: boolean;
  readonly revision: number;
  /** The roles of each user. */
  readonly users: ReadonlyMap<string, readonly string[]>;
  readonly roles: ReadonlyMap<string, readonly Plain<Permission>[]>;
}

export interface V2Node {
  /** Empty for the root. */
  readonly key: string;
  /** Undefined for a directory. */
  readonly value: string | undefined;
  readonly createdIndex: number;
  readonly modifiedIndex: number;
  /** Unix nanoseconds, or 0. */
  readonly expiration: bigint;
}

export interface V2Change {
  readonly index: number;
  readonly key: string;
  readonly event: Expected;
  readonly isRefresh: boolean;
  readonly removed: readonly V2Node[];
  readonly previous: V2Change | undefined;
}

export interface V2State {
  readonly index: number;
  readonly nodes: readonly V2Node[];
  readonly lastChange: V2Change | undefined;
}

export interface State {
  readonly keys: Keys;
  readonly compacted: number;
  /** The TTL that was requested for each lease. */
  readonly leases: ReadonlyMap<bigint, number>;
  /** Whether a NOSPACE alarm is active. */
  readonly isFull: boolean;
  /** The most leases that a new leader lets expire in one second. */
  readonly expiriesPerSecond: number;
  readonly auth: AuthState;
  readonly v2: V2State;
}

/** The outcome of one request. `state` is the same object as before if the request changed nothing. */
export interface Step {
  readonly state: State;
  readonly response: Expected;
}

export const EMPTY_STATE: State = {
  keys: { revision: 1, kvs: [], changes: [], previous: undefined },
  compacted: -1,
  leases: new Map(),
  isFull: false,
  expiriesPerSecond: Number.POSITIVE_INFINITY,
  auth: { enabled: false, revision: 1, users: new Map(), roles: new Map() },
  v2: {
    index: 0,
    nodes: [{ key: '', value: undefined, createdIndex: 0, modifiedIndex: 0, expiration: 0n }],
    lastChange: undefined,
  },
};

export interface KeyRange {
  readonly key: string;
  readonly rangeEnd?: string;
}

export function contains({ key, rangeEnd = '' }: KeyRange, candidate: string): boolean {
  if (rangeEnd === '') return candidate === key;
  return candidate >= key && (rangeEnd === '\0' || candidate < rangeEnd);
}

export function order<T>(a: T, b: T): number {
  return a < b ? -1 : a > b ? 1 : 0;
}

export function without<K, V>(map: ReadonlyMap<K, V>, key: K): Map<K, V> {
  const rest = new Map(map);
  rest.delete(key);
  return rest;
}
