// The columns of the method table.

import type { EtcdError } from '@quorate/base';
import type { MethodInfo } from '@quorate/proto';
import type { MvccStore } from '@quorate/storage';
import type { Authorizer, Who } from './caller.ts';
import type { Category, Subject } from './completion.ts';

/** A constant, or a function of the request. */
export type Column<Request, Value> = Value | ((request: Request) => Value);

export type Permission<Request> = (auth: Authorizer, who: Who, request: Request) => EtcdError | undefined;

/**
 * When a call waits for a read index before it is authorized and handled.
 * - `always`: a linearizable read.
 * - `with-auth`: while auth is enabled, because apply does not check this permission again.
 * - `if-denied`: apply checks the permission again, but a denial may only mean that this member lags behind a grant.
 * - `never`: the call must work without a quorum, so local state decides.
 */
export type Barrier = 'always' | 'with-auth' | 'if-denied' | 'never';

export interface ValidationContext {
  readonly maxTxnOps: number;
}

export interface Method<Request> {
  readonly codec: Omit<MethodInfo<Request, unknown>, 'response'>;
  /** Checked while auth is enabled. A public method also ignores invalid credentials. */
  readonly permission: Permission<Request> | 'public';
  readonly category: Column<Request, Category>;
  /** Default `with-auth`. */
  readonly barrier: Column<Request, Barrier>;
  /** Removes irrelevant data from a public request, right after decoding. */
  readonly trim: ((request: Request) => Request) | undefined;
  /** Runs before authorization, so it sees no stored data: its error would reveal that data to anybody. */
  readonly validate: ((request: Request, context: ValidationContext) => EtcdError | undefined) | undefined;
  /** A limit that depends on the stored keys. Runs after authorization. */
  readonly limit: ((request: Request, keys: MvccStore) => EtcdError | undefined) | undefined;
  /** How many keys it reads or deletes, for `etcdctl top`. */
  readonly scans: ((request: Request, keys: MvccStore) => number) | undefined;
  /** Whether a learner serves it. Default false. */
  readonly onLearner: Column<Request, boolean>;
  /** Whether it responds from local keys or leases, which a quarantined member must not do. Default false. */
  readonly readsData: Column<Request, boolean>;
  /** Whether it waits in the read queue when the member is saturated. Default false: it goes first, or is queued as a write. */
  readonly isQueuedRead: Column<Request, boolean>;
  /** A health probe: admitted unless it asks for a missing leader, and not counted, audited or traced. */
  readonly isProbe: boolean;
  /** A server stream that may have no response for a long time, so observers are told when it is authorized. Default false. */
  readonly isOpenEnded: boolean;
  /** It waits for other clients by design, so it is never one of the slowest requests. Default false. */
  readonly mayWait: boolean;
  readonly subject: ((request: Request) => Subject) | undefined;
}

export type Columns<Request> = Pick<Method<Request>, 'permission' | 'category'> &
  Partial<Omit<Method<Request>, 'codec'>>;

/** Fills in the defaults. All rows get one object shape, which keeps the dispatcher's property loads monomorphic. */
export function row<Request>(
  codec: Method<Request>['codec'],
  columns: Columns<NoInfer<Request>>,
): Method<Request> {
  return {
    codec,
    permission: columns.permission,
    category: columns.category,
    barrier: columns.barrier ?? 'with-auth',
    trim: columns.trim,
    validate: columns.validate,
    limit: columns.limit,
    scans: columns.scans,
    onLearner: columns.onLearner ?? false,
    readsData: columns.readsData ?? false,
    isQueuedRead: columns.isQueuedRead ?? false,
    isProbe: columns.isProbe ?? false,
    isOpenEnded: columns.isOpenEnded ?? false,
    mayWait: columns.mayWait ?? false,
    subject: columns.subject,
  };
}

/**
 * Whether a call is a write that must stay in order with the other writes of its connection. Without a request: whether it may be
 * one.
 */
export function isOrdered<Request>({ category, mayWait }: Method<Request>, request?: Request): boolean {
  if (typeof category === 'string') return category === 'write' && !mayWait;
  return request === undefined || category(request) === 'write';
}

/** @throws DecodeError */
export function decodeRequest<Request>({ codec, trim }: Method<Request>, bytes: Uint8Array): Request {
  const request = codec.request.decode(bytes);
  return trim === undefined ? request : trim(request);
}
