// The request metadata that is forwarded to members. The cache and all shared streams are partitioned by it, so data
// that was fetched with one token is never delivered to the holder of another.
import { GrpcCode } from '@quorate/base';
import { type CallContext, GrpcError, type Metadata } from '@quorate/wire';

export interface Identity {
  /** Equal for two calls if and only if their forwarded metadata is equal. */
  readonly key: string;
  readonly metadata: Metadata | undefined;
}

const FORWARDED = ['token', 'authorization', 'hasleader'] as const;

/** @throws GrpcError if a value cannot be forwarded */
export function identityOf(call: CallContext): Identity {
  let key = '';
  let metadata: Record<string, string> | undefined;
  for (const name of FORWARDED) {
    const value = call.header(name);
    if (value === undefined) continue;
    if (/[^\x20-\x7e]|^ | $/.test(value)) {
      throw new GrpcError(GrpcCode.InvalidArgument, `grpcproxy: metadata "${name}" must be printable ASCII`);
    }
    key += `${name}:${value}\n`;
    metadata ??= {};
    metadata[name] = value;
  }
  return { key, metadata };
}
