/**
 * Classifies every error of a member or proxy. Texts decide before codes, because a canceled watch has no code.
 * `test/src/client/error-table.test.ts` fails if the server has an error that is missing here.
 */
import { errors, GRPC_CODE_NAMES } from '@quorate/base';
import { withoutAdvice } from './errors.ts';

export type ErrorKind =
  /** The member or the cluster cannot serve at the moment. */
  | 'outage'
  /** The member has no room for the request at the moment. Another member may have. */
  | 'overload'
  /** The member is sick, and asks the client to send the request to another. */
  | 'sentElsewhere'
  | 'learner'
  /** This kind and `prefixFull` last until someone frees space. */
  | 'storeFull'
  | 'prefixFull'
  /** A new login may help. */
  | 'staleToken'
  /** The reader must start again from the current state. */
  | 'historyLost'
  /** A message exceeds a size limit. A stream that resumes would fail on the same message again. */
  | 'tooLarge'
  /** A defect, or a failure of unknown cause. */
  | 'fault'
  /** The same request gets the same response from every member. */
  | 'permanent';

export interface Status {
  readonly code: number;
  readonly message: string;
}

interface Row {
  readonly kind: ErrorKind;
  /** Proves that the request was not applied. This selects the error's class, so it is part of the API. */
  readonly isRejection?: true;
}

interface TextRow extends Row {
  readonly reasons?: readonly (keyof typeof errors)[];
  /** The beginnings of messages, without `etcdserver: `. */
  readonly texts?: readonly (string | RegExp)[];
}

interface CodeRow extends Row {
  /** A stream that ends with this code is not opened again. */
  readonly endsStreams?: true;
}

/** The client's own error for a watch whose history the cluster no longer has. The proxy sends it too. */
export const ROLLED_BACK = 'the cluster was restored or replaced since the watch last saw it';

// biome-ignore format: one name on each line would hide the rows
export const ERROR_TABLE: readonly TextRow[] = [
  { kind: 'outage', isRejection: true, reasons: ['noLeader', 'unhealthy'] },
  {
    kind: 'outage',
    reasons: [
      'leaderChanged', 'stopped', 'timeout', 'timeoutDueToLeaderFail', 'timeoutDueToConnectionLost',
      'timeoutWaitAppliedIndex', 'deadlineExceeded', 'requestCanceled', 'watchCanceled',
    ],
    texts: [
      'member is sick: ', 'the audit log is blocked', 'context canceled', 'context deadline exceeded',
      'the range stream was read too slowly', 'the request was applied, but its response was dropped',
      'grpcproxy: the member has not reached revision', 'grpcproxy: cannot resume a watch',
      'the snapshot may lack acknowledged writes',
    ],
  },
  { kind: 'overload', isRejection: true, reasons: ['tooManyRequests'] },
  {
    kind: 'overload',
    texts: [
      'not enough memory for ', 'too many leases', 'response buffer limit exceeded', 'another space scan is running',
      'snapshot canceled because the disk is nearly full',
      'stalled snapshot download canceled', /^\S+ password checks are already waiting/,
      'grpc: connection holds too many incomplete messages', 'grpcproxy: response buffer limit exceeded',
    ],
  },
  { kind: 'sentElsewhere', texts: [/^there is no connection available$/] },
  // etcd 3.4 sends it as UNAVAILABLE.
  { kind: 'learner', isRejection: true, reasons: ['notSupportedForLearner'] },
  // Not marked as a rejection, because Go etcd can apply the write that crosses the quota and still report the error.
  { kind: 'storeFull', reasons: ['noSpace'] },
  { kind: 'prefixFull', isRejection: true, reasons: ['prefixQuotaExceeded'] },
  { kind: 'staleToken', reasons: ['invalidAuthToken', 'authOldRevision', 'userEmpty'], texts: ["the user's password has changed"] },
  { kind: 'historyLost', reasons: ['compacted'], texts: [ROLLED_BACK] },
  { kind: 'tooLarge', texts: [/^grpc: .*message .*larger than max/] },
  {
    kind: 'fault',
    reasons: ['corrupt'],
    texts: [
      'internal error', 'snapshot failed', 'the forwarded promotion failed', 'peer response is too large',
      'passwords are unavailable', 'token signing attempted with verify-only key',
      'EOF', 'unexpected EOF', 'malformed grpc-timeout', 'Received a HEADERS frame with :method',
      'grpc: error unmarshalling request', 'grpc: failed to unmarshal', 'grpc: failed to decompress',
      'grpc: no request message', 'grpc: more than one request message', 'grpc: compressed flag set',
      'grpc: received unexpected payload format', 'grpc: the message is split into too many frames',
    ],
  },
  { kind: 'permanent', isRejection: true, reasons: ['memberNotEnoughStarted'] },
  // Keys, watches, leases and elections.
  {
    kind: 'permanent',
    reasons: [
      'emptyKey', 'keyNotFound', 'valueProvided', 'leaseProvided', 'tooManyOps', 'duplicateKey', 'invalidSortOption',
      'requestTooLarge', 'futureRevision', 'leaseTtlTooLarge', 'leaseNotFound', 'leaseExists',
    ],
    texts: [
      'mvcc: watcher range is empty', 'mvcc: duplicate watch ID', 'RangeStream does not support',
      'the ranges in the txn cover too many keys', '"leader" field must be provided', 'election: no leader',
      'election: not leader', 'mutex: session is expired',
    ],
  },
  // Auth.
  {
    kind: 'permanent',
    reasons: [
      'permissionDenied', 'authFailed', 'authNotEnabled', 'invalidAuthManagement', 'rootUserNotExist',
      'rootRoleNotExist', 'userAlreadyExist', 'userNotFound', 'roleEmpty', 'roleAlreadyExist', 'roleNotFound',
      'roleNotGranted', 'permissionNotGiven', 'permissionNotGranted',
    ],
    texts: [
      'authentication failed, password was given', 'the v2 credentials are wrong', 'the snapshot would lack the v2 keys',
      'the grant would not replace',
      'name is not valid UTF-8', 'name is longer than', 'new password is empty', 'password is not valid UTF-8',
      'hashedPassword is not', 'hashedPassword needs', 'bcrypt: password length exceeds',
    ],
  },
  // Membership, maintenance and the protocol.
  {
    kind: 'permanent',
    reasons: [
      'memberBadUrls', 'memberNotFound', 'memberExists', 'peerUrlExists', 'memberNotLearner', 'learnerNotReady',
      'tooManyLearners', 'clusterIdMismatch', 'notLeader', 'notCapable', 'badLeaderTransferee',
      'wrongDowngradeVersionFormat', 'invalidDowngradeTargetVersion', 'clusterVersionUnavailable',
      'downgradeInProcess', 'noInflightDowngrade', 'invalidClientApiVersion',
    ],
    texts: [
      'unknown alarm action', 'an alarm needs a type', 'unknown downgrade action', 'invalid downgrade target version: ',
      'the prefix exceeds', 'unknown service', 'unknown method', 'malformed method name',
      'invalid gRPC request content-type', 'grpc: Decompressor is not installed', 'grpcproxy: metadata',
      'a proxy with --namespace does not serve',
    ],
  },
];

/** The rows by gRPC code. Their kind applies to unknown error texts: those of transports, other servers and later releases. */
const BY_CODE: Readonly<Record<string, CodeRow>> = {
  Unavailable: { kind: 'outage' },
  DeadlineExceeded: { kind: 'outage' },
  Canceled: { kind: 'outage' },
  ResourceExhausted: { kind: 'overload' },
  NotFound: { kind: 'permanent', isRejection: true },
  AlreadyExists: { kind: 'permanent', isRejection: true },
  FailedPrecondition: { kind: 'permanent', isRejection: true },
  OutOfRange: { kind: 'permanent', isRejection: true },
  InvalidArgument: { kind: 'permanent', isRejection: true, endsStreams: true },
  PermissionDenied: { kind: 'permanent', isRejection: true, endsStreams: true },
  Unauthenticated: { kind: 'permanent', isRejection: true, endsStreams: true },
  Unimplemented: { kind: 'permanent', isRejection: true, endsStreams: true },
};

/** A canceled watch can carry its status as text, in the format of grpc-go. */
const STATUS_AS_TEXT = /^rpc error: code = (\w+) desc = /;

/** The message as `errors` has it. */
export function canonicalText(message: string): string {
  return (
    withoutAdvice(message)
      .replace(STATUS_AS_TEXT, '')
      // The maintenance service of etcd 3.4 returns the auth store's internal errors.
      .replace(/^auth: revision in header is old$/, errors.authOldRevision.message)
      .replace(/^auth: /, 'etcdserver: ')
  );
}

export function rowOf(message: string): Row | undefined {
  const whole = canonicalText(message);
  const text = whole.replace(/^etcdserver: /, '');
  return ERROR_TABLE.find(
    ({ reasons, texts }) =>
      reasons?.some((reason) => errors[reason].message === whole) ||
      texts?.some((start) => (typeof start === 'string' ? text.startsWith(start) : start.test(text))),
  );
}

export function classify({ code, message }: Status): {
  readonly kind: ErrorKind;
  readonly isRejection: boolean;
  readonly endsStreams: boolean;
} {
  const byText = rowOf(message);
  const byCode = BY_CODE[GRPC_CODE_NAMES[code] ?? ''];
  const kind = (byText ?? BY_CODE[STATUS_AS_TEXT.exec(message)?.[1] ?? ''] ?? byCode)?.kind ?? 'fault';
  return {
    kind,
    isRejection: byText?.isRejection ?? byCode?.isRejection ?? false,
    endsStreams: byCode?.endsStreams ?? kind === 'tooLarge',
  };
}
