// The dispatcher's last step: what the audit log and the tracer learn about a request. It never includes values,
// passwords or tokens.
import type { EtcdError } from '@quorate/base';
import type { Caller } from './caller.ts';

/** `admin`: logins and operations on the cluster or on auth. `write`: changes to keys and leases. `read`: the rest. */
export type Category = 'admin' | 'write' | 'read';

export interface KeyRange {
  readonly key: Uint8Array | string;
  readonly rangeEnd?: Uint8Array;
}

export interface TxnOperation extends KeyRange {
  readonly op: 'compare' | 'range' | 'put' | 'delete';
  /** The branches that lead to it, such as `success.failure`; empty for the outermost comparisons. */
  readonly branch: string;
}

/** What a request acts on. */
export interface Subject extends Partial<KeyRange> {
  readonly operations?: readonly TxnOperation[];
  /** Users, roles, members and leases that the request names, and options that determine its effect. */
  readonly target?: Readonly<Record<string, string | number | boolean>>;
}

export interface Outcome {
  /** A gRPC status code, or an HTTP status for the v2 API. */
  readonly code: number;
  /** Undefined on success. */
  readonly error?: string | undefined;
  /** The revision in the response header, or the v2 index. */
  readonly revision?: number | undefined;
  /** Whether a txn took its success branch. */
  readonly succeeded?: boolean | undefined;
}

export interface ObservedRequest {
  readonly api: 'v2' | 'v3';
  /** `etcdserverpb.KV/Put`, `PUT /v2/keys`. */
  readonly method: string;
  readonly category: Category;
  /** Its identity is filled in by the time the request completes. */
  readonly caller: Caller;
  /** It carries a password that may have to be verified, which makes it a login whatever its category. */
  readonly mayLogIn?: boolean;
  header(name: string): string | undefined;
  subject(): Subject;
}

/** Called once for each request. If it returns a promise, which never rejects, the response must wait for that. */
export type Complete = (outcome: Outcome) => unknown;

export interface RequestObserver {
  /** Undefined if the observer ignores this request. Neither function throws. */
  begin(request: ObservedRequest): Complete | undefined;
  /** The error for new requests of this category, while the observer has no room for their outcomes. */
  refusal?(category: Category): EtcdError | undefined;
}

/** One observer that notifies all; undefined if there are none, so that requests pay nothing. */
export function combineObservers(observers: readonly RequestObserver[]): RequestObserver | undefined {
  if (observers.length <= 1) return observers[0];
  return {
    refusal: (category) => observers.map((observer) => observer.refusal?.(category)).find(Boolean),
    begin(request) {
      const completions = observers.flatMap((observer) => observer.begin(request) ?? []);
      if (completions.length === 0) return undefined;
      return (outcome) => {
        const waits = completions
          .map((complete) => complete(outcome))
          .filter((one) => one instanceof Promise);
        return waits.length === 0 ? undefined : Promise.all(waits);
      };
    },
  };
}
