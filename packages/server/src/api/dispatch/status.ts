// Converts thrown or reported errors to gRPC status codes and messages. No other module does this.
//
// `errors` of @quorate/base has etcd's code and text for every error, including its quirks (`tooManyRequests` and
// `memberNotEnoughStarted` reach etcd's clients as Unknown). Any error other than an EtcdError is a bug. It is rethrown here, and
// the dispatcher passes it to `InternalErrors`.

import { EtcdError, errors, GrpcCode } from '@quorate/base';
import { DecodeError } from '@quorate/proto';
import { MvccError, MvccErrorKind, StoreDamageError } from '@quorate/storage';
import { PrefixQuotaError } from '../../contracts/prefix-quota.ts';

/** The part of a call that can be ended with a failure; unary calls and streams differ in the method's name only. */
export interface Failable {
  fail(code: number, message: string): void;
}

/** Fails a call with the code and message of `error`. */
export function failWith(call: Failable, error: EtcdError): void {
  call.fail(error.code, error.message);
}

/** Fails the call if `thrown` is a request error, and rethrows anything else. */
export function failWithThrown(call: Failable, thrown: unknown): void {
  const error = requestFailure(thrown);
  if (error === undefined) throw thrown;
  call.fail(error.code, error.message);
}

/** Converts `thrown` to an EtcdError. Returns undefined if it is not a request error. */
export function requestFailure(thrown: unknown): EtcdError | undefined {
  // The backend has reported the damage, and the member raises its alarm.
  if (thrown instanceof StoreDamageError) return errors.corrupt;
  if (thrown instanceof MvccError && thrown.kind === MvccErrorKind.closed) return errors.stopped;
  return thrown instanceof EtcdError ? thrown : undefined;
}

/** The error for a request that could not be decoded, in grpc-go's wording, which differs between unary calls and streams. */
export function undecodable(thrown: unknown, place: 'unary' | 'stream'): EtcdError {
  if (!(thrown instanceof DecodeError)) throw thrown;
  return new EtcdError(
    GrpcCode.Internal,
    place === 'unary'
      ? `grpc: error unmarshalling request: ${thrown.message}`
      : `grpc: failed to unmarshal the received message ${thrown.message}`,
  );
}

/**
 * Errors inside Lock and Election reach etcd's clients with the same text but the code Unknown, because etcd runs these services
 * through an internal client. Two errors keep their code: `stopped`, so that the client tries another member, and a prefix quota
 * error, which etcd does not have.
 */
export function asClientSide(error: EtcdError): EtcdError {
  if (error === errors.stopped || error instanceof PrefixQuotaError) return error;
  return new EtcdError(GrpcCode.Unknown, error.message);
}
