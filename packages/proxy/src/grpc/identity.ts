// The request metadata that is forwarded to members. The cache and all shared streams are partitioned by it, so data
// that was fetched with one token is never delivered to the holder of another.
import { emptyBytes, GrpcCode } from '@quorate/base';
import { services } from '@quorate/proto';
import { type CallContext, GrpcError, type Metadata } from '@quorate/wire';
import { CONTROL_TIMEOUT_MS } from '../limits.ts';
import type { Upstream } from './upstream.ts';

export interface Identity {
  /** Equal for two calls if and only if their forwarded metadata is equal. */
  readonly key: string;
  readonly metadata: Metadata | undefined;
}

const FORWARDED = ['token', 'authorization', 'hasleader', 'v2-authorization', 'consistency'] as const;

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

export function hasToken({ metadata }: Identity): boolean {
  return (metadata?.['token'] ?? metadata?.['authorization']) !== undefined;
}

/** Whether a member accepts the token now. Any user may list the members, even without a quorum. Never rejects. */
export async function isAccepted(upstream: Upstream, { metadata }: Identity): Promise<boolean> {
  try {
    const channel = await upstream.channel();
    await channel.unary(services.Cluster.MemberList.path, emptyBytes, {
      metadata,
      timeoutMs: CONTROL_TIMEOUT_MS,
    });
    return true;
  } catch {
    return false;
  }
}
