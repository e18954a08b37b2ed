/** Formats failed calls as etcd's Go client does: etcd's own errors by their text, and others with their gRPC code. */
import { errors, GRPC_CODE_NAMES, GrpcCode, isError } from '@quorate/base';
import { GrpcError } from '@quorate/wire';

/** etcd's errors are identified by their text, which is part of its API. */
const etcdTexts: ReadonlySet<string> = new Set(Object.values(errors).map((error) => error.message));
const CONTEXT_TEXTS: Readonly<Record<number, string>> = {
  [GrpcCode.DeadlineExceeded]: 'context deadline exceeded',
  [GrpcCode.Canceled]: 'context canceled',
};

export function withNoSpaceAdvice(error: unknown, advice: string | undefined): unknown {
  if (advice === undefined || !(error instanceof GrpcError) || error.message !== errors.noSpace.message)
    return error;
  return new GrpcError(error.code, `${error.message} (${advice})`, error.metadata);
}

/** The fixed text by which an error is known, without the client's advice or the details of a prefix quota. */
export function withoutAdvice(message: string): string {
  for (const error of [errors.prefixQuotaExceeded, errors.permissionDenied])
    if (message.startsWith(`${error.message}: `)) return error.message;
  return message.startsWith(`${errors.noSpace.message} (`) ? errors.noSpace.message : message;
}

/** True if the error is one of etcd's (not of the transport). */
export function isEtcdError(error: unknown): error is GrpcError {
  return error instanceof GrpcError && etcdTexts.has(withoutAdvice(error.message));
}

/** True if the error is a gRPC error with exactly this text. */
export function hasMessage(error: unknown, expected: { readonly message: string }): boolean {
  return error instanceof GrpcError && withoutAdvice(error.message) === expected.message;
}

/** True if the error is a gRPC error of this code. */
export function hasCode(error: unknown, code: number): boolean {
  return error instanceof GrpcError && error.code === code;
}

/** The text shown to a person. */
export function describeError(error: unknown): string {
  if (!(error instanceof GrpcError)) return isError(error) ? error.message : String(error);
  if (etcdTexts.has(withoutAdvice(error.message))) return error.message;
  const context = CONTEXT_TEXTS[error.code];
  if (context !== undefined) return context;
  return `rpc error: code = ${GRPC_CODE_NAMES[error.code] ?? `Code(${error.code})`} desc = ${error.message}`;
}
