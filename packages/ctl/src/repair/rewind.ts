/** Writes a salvaged store's lost revisions again, if the WAL still has their entries. See "Rewinding" in DESIGN.md. */
import { emptyBytes } from '@quorate/base';
import {
  type Entry,
  EntryType,
  InternalRaftRequest,
  LeaseGrantRequest,
  type PutRequest,
  type TxnRequest,
} from '@quorate/proto';
import { decodeEntry } from '@quorate/server/internal';
import {
  type Backend,
  type BackendEntry,
  decodeKeyValue,
  historyHash,
  readMeta,
  type Salvage,
  writeConsistentIndex,
} from '@quorate/storage';
import { gapsIn, type MemberRemains } from './member-remains.ts';
import {
  applyEntries,
  findConflict,
  revisionsFrom,
  UnusableBase,
  withBackend,
  withState,
} from './scratch-store.ts';

/** How many revisions before the first lost one are searched for in the WAL. */
const ANCHOR_REVISIONS = 1000;
/** Requests that change whether later ones are permitted. */
const AUTH_CHANGE = /^auth(?!enticate$|Status$|.*Get$|.*List$)/;

/** @throws UnusableBase (rejects) unless the result has every readable revision, and as many records as the store had */
export async function rewriteLostRevisions(
  remains: MemberRemains,
  salvage: Salvage,
  directory: string,
): Promise<void> {
  // An open backend only appends above the highest revision that it has had.
  const { revision, keptRecords, requests, restore } = await withBackend(directory, async (backend) =>
    rewind(backend, remains.entries, salvage),
  );
  await withBackend(directory, async (backend) => {
    await withState(backend, { clusterId: remains.clusterId, v2: undefined }, async (state) => {
      await applyEntries(
        state,
        requests.map((data, at) => ({ type: EntryType.EntryNormal, index: at + 1, term: 1, data })),
      );
      let records = keptRecords;
      for (const _ of revisionsFrom(backend, revision + 1)) records++;
      if (records !== salvage.expectedRevisions || findConflict(remains.store, backend, state) !== undefined)
        throw new UnusableBase('the WAL does not reproduce the lost revisions');
    });
    restore(backend);
  });
}

interface Rewound {
  readonly revision: number;
  readonly keptRecords: number;
  /** They lead from that revision to the store's last one. */
  readonly requests: readonly Uint8Array[];
  /** Puts back everything but the revisions. */
  restore(backend: Backend): void;
}

function rewind(backend: Backend, entries: readonly Entry[], { doubtful, foundRevisions }: Salvage): Rewound {
  const { consistentIndex, term, scheduledCompact } = readMeta(backend);
  const since = gapsIn(entries, 0, consistentIndex).at(-1)?.last ?? 0;
  const applied = entries.filter(({ index }) => index > since && index <= consistentIndex);
  const firstLost = doubtful[0]?.first ?? 0;
  const anchor = findAnchor(
    backend,
    applied,
    Math.max(1, scheduledCompact, firstLost - ANCHOR_REVISIONS),
    firstLost,
  );
  const { writes, leases } = writesOf(applied.filter(({ index }) => index > anchor.index));

  let keptRecords = foundRevisions;
  for (const { main, sub, tombstone } of revisionsFrom(backend, anchor.revision + 1)) {
    backend.deleteRevision(main, sub, tombstone);
    keptRecords--;
  }
  const stored = leasesAndAlarms(backend);
  for (const { bucket, key } of stored)
    if (bucket === 'alarm' || leases.get(Buffer.from(key).readBigInt64BE()) === 'granted')
      backend.delete(bucket, key);
  writeConsistentIndex(backend, 0, 0);
  const grants = [...leases].flatMap(([id, first]) => (first === 'revoked' ? [grantOf(id)] : []));
  return {
    revision: anchor.revision,
    keptRecords,
    requests: [...grants, ...writes],
    restore(replayed) {
      for (const { bucket, key } of leasesAndAlarms(replayed)) replayed.delete(bucket, key);
      for (const { bucket, key, value } of stored) replayed.put(bucket, key, value);
      writeConsistentIndex(replayed, consistentIndex, term);
    },
  };
}

function leasesAndAlarms(backend: Backend): (BackendEntry & { bucket: 'lease' | 'alarm' })[] {
  return (['lease', 'alarm'] as const).flatMap((bucket) =>
    backend.range(bucket, emptyBytes, undefined, 0).map((record) => ({ bucket, ...record })),
  );
}

/** The newest revision in `[first, end)` that only one entry can have written. */
function findAnchor(
  backend: Backend,
  entries: readonly Entry[],
  first: number,
  end: number,
): { index: number; revision: number } {
  const puts = new Map<string, { revision: number; indexes: number[] }>();
  for (const { main, tombstone, value: record } of revisionsFrom(backend, first)) {
    if (main >= end) break;
    const { key, value } = decodeKeyValue(record);
    if (!tombstone) puts.set(historyHash(key, value), { revision: main, indexes: [] });
  }
  for (const entry of puts.size === 0 ? [] : entries) {
    const { put, txn } = requestOf(entry) ?? {};
    for (const { key, value } of put ? [put] : putsOf(txn))
      puts.get(historyHash(key, value))?.indexes.push(entry.index);
  }
  const anchor = [...puts.values()].findLast(({ indexes }) => indexes.length === 1);
  if (anchor === undefined)
    throw new UnusableBase('the lost revisions are older than the WAL or the last compaction');
  return { index: anchor.indexes[0] as number, revision: anchor.revision };
}

/** The requests that can lead to a revision, and what happened first to each lease that they grant or revoke. */
function writesOf(entries: readonly Entry[]): {
  writes: Uint8Array[];
  leases: Map<bigint, 'granted' | 'revoked'>;
} {
  const writes: Uint8Array[] = [];
  const leases = new Map<bigint, 'granted' | 'revoked'>();
  for (const entry of entries) {
    const request = requestOf(entry);
    if (request === undefined) continue;
    const { put, deleteRange, txn, leaseGrant, leaseRevoke, alarm } = request;
    const lease = leaseGrant ?? leaseRevoke;
    if (lease && !leases.has(lease.ID)) leases.set(lease.ID, leaseGrant ? 'granted' : 'revoked');
    if (put ?? deleteRange ?? txn ?? lease ?? alarm) writes.push(entry.data);
    if (Object.entries(request).some(([name, value]) => value !== undefined && AUTH_CHANGE.test(name)))
      throw new UnusableBase('users or roles have changed since the lost revisions');
  }
  return { writes, leases };
}

function requestOf({ type, data, index }: Entry): InternalRaftRequest | undefined {
  return type === EntryType.EntryNormal && data.length > 0 ? decodeEntry(data, index).v3 : undefined;
}

function putsOf(txn: TxnRequest | undefined): PutRequest[] {
  return txn ? [...txn.success, ...txn.failure].flatMap((op) => op.requestPut ?? putsOf(op.requestTxn)) : [];
}

function grantOf(id: bigint): Uint8Array {
  return InternalRaftRequest.encode(
    InternalRaftRequest.create({ leaseGrant: LeaseGrantRequest.create({ ID: id, TTL: 1 }) }),
  );
}
