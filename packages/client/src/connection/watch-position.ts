/**
 * Detects that the cluster's history is no longer the one that a watch has followed, as after a restore or a wipe.
 * Servers accept a watch at any future revision, so it would otherwise stay silent or skip events.
 */
import { type KeyValue, RangeRequest, type ResponseHeader, services } from '@quorate/proto';
import { WITNESS_VALUE_BYTES } from '../common/limits.ts';
import { ZERO_KEY } from '../common/range.ts';
import type { Caller } from './caller.ts';
import { hasReason } from './request-error.ts';

/** What an observer knows to be part of the cluster's history. */
export interface WatchPosition {
  readonly clusterId: bigint;
  readonly revision: number;
  /** The last put that it saw. This exposes a rollback even when new writes have passed `revision` again. */
  readonly witness: Witness | undefined;
}

interface Witness {
  readonly key: Uint8Array;
  readonly modRevision: number;
  readonly digest: string;
}

/** The position after a response, in which `put` is the newest put. */
export function advance(
  position: WatchPosition | undefined,
  header: Pick<ResponseHeader, 'clusterId' | 'revision'>,
  put?: KeyValue,
): WatchPosition {
  return {
    clusterId: header.clusterId || (position?.clusterId ?? 0n),
    revision: Math.max(position?.revision ?? 0, header.revision),
    // A copy, because a view would keep the whole response in memory.
    witness: put
      ? { key: Buffer.from(put.key), modRevision: put.modRevision, digest: digestOf(put) }
      : position?.witness,
  };
}

function digestOf({ modRevision, version, value }: KeyValue): string {
  const start = Buffer.from(value.subarray(0, WITNESS_VALUE_BYTES)).toString('latin1');
  return `${modRevision} ${version} ${value.length} ${start}`;
}

/** `key` is one that the watch may read. Throws RequestError. */
export async function isRolledBack(
  caller: Pick<Caller, 'unary'>,
  position: WatchPosition,
  key: Uint8Array,
): Promise<boolean> {
  // Confirm with a linearizable read: a lagging member looks rolled back in a serializable one, but catches up before a
  // linearizable one.
  return (
    (await contradicts(caller, position, key, { serializable: true })) &&
    contradicts(caller, position, key, { serializable: false })
  );
}

async function contradicts(
  caller: Pick<Caller, 'unary'>,
  position: WatchPosition,
  key: Uint8Array,
  { serializable }: { readonly serializable: boolean },
): Promise<boolean> {
  const { clusterId, revision, witness } = position;
  const request = RangeRequest.create(
    witness === undefined
      ? { key: key.length === 0 ? ZERO_KEY : key, revision, countOnly: true, serializable }
      : { key: witness.key, revision: witness.modRevision, serializable },
  );
  try {
    const { header, kvs } = await caller.unary(services.KV.Range, request);
    if (header === undefined) return false;
    const isOtherCluster = clusterId !== 0n && header.clusterId !== 0n && header.clusterId !== clusterId;
    const lacksWitness = witness !== undefined && (kvs[0] && digestOf(kvs[0])) !== witness.digest;
    return isOtherCluster || header.revision < revision || lacksWitness;
  } catch (error) {
    if (hasReason(error, 'futureRevision')) return true;
    if (!hasReason(error, 'compacted')) throw error;
    // If the position itself is compacted, the server reports that to the watch.
    return (
      witness !== undefined && contradicts(caller, { ...position, witness: undefined }, key, { serializable })
    );
  }
}
