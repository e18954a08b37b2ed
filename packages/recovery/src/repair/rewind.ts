/** Writes a salvaged store's lost revisions again, if the WAL still has their entries. See "Rewinding" in DESIGN.md. */
import { emptyBytes, StringMap } from '@quorate/base';
import {
  type Entry,
  EntryType,
  type InternalRaftRequest,
  Lease,
  type PutRequest,
  type TxnRequest,
} from '@quorate/proto';
import { decodeEntry, leaseKey } from '@quorate/server/internal';
import {
  type Backend,
  type BackendEntry,
  decodeKeyValue,
  historyHash,
  readMeta,
  recordCount,
  type Salvage,
  writeConsistentIndex,
} from '@quorate/storage';
import type { Workspace } from '../archive/workspace.ts';
import type { MemberRemains } from './member-remains.ts';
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
  { storeDirectory: directory, observer }: Workspace,
): Promise<void> {
  // Rewind and replay in separate sessions, because an open backend only appends above the highest revision that it has held.
  const { revision, keptRecords, requests, restore } = await withBackend(directory, async (backend) =>
    rewind(backend, remains, salvage),
  );
  await withBackend(directory, async (backend) => {
    await withState(backend, { clusterId: remains.clusterId, v2: undefined }, async (state) => {
      await applyEntries(state, numbered(requests), observer);
      let records = keptRecords;
      for (const { value } of revisionsFrom(backend, revision + 1))
        records += recordCount(value.length, remains.store);
      if (records !== salvage.expectedRecords || findConflict(remains.store, backend, state) !== undefined)
        throw new UnusableBase('the WAL does not reproduce the lost revisions');
    });
    restore(backend);
  });
}

interface Rewound {
  readonly revision: number;
  readonly keptRecords: number;
  /** The requests that lead from `revision` to the store's last revision. */
  readonly requests: Iterable<Uint8Array>;
  /** After the replay, restores the leases, alarms and consistent index that the store had before it was rewound. */
  restore(backend: Backend): void;
}

function rewind(
  backend: Backend,
  { log, store }: MemberRemains,
  { doubtful, foundRecords }: Salvage,
): Rewound {
  const { consistentIndex, term, scheduledCompact } = readMeta(backend);
  const since = log.gaps(0, consistentIndex).at(-1)?.last ?? 0;
  const firstLost = doubtful[0]?.first ?? 0;
  const anchor = findAnchor(
    backend,
    log.entries(since, consistentIndex),
    Math.max(1, scheduledCompact, firstLost - ANCHOR_REVISIONS),
    firstLost,
  );
  const leases = leasesOf(log.entries(anchor.index, consistentIndex));

  let keptRecords = foundRecords;
  for (const { main, sub, tombstone, value } of revisionsFrom(backend, anchor.revision + 1)) {
    backend.deleteRevision(main, sub, tombstone);
    keptRecords -= recordCount(value.length, store);
  }
  const stored = leasesAndAlarms(backend);
  for (const { bucket, key } of stored)
    if (bucket === 'alarm' || leases.get(Buffer.from(key).readBigInt64BE()) === 'granted')
      backend.delete(bucket, key);
  // Recreate the leases that the replay will revoke. Existing keys are attached to their leases only when the store opens.
  for (const [id, first] of leases) if (first === 'revoked') putLease(backend, id);
  writeConsistentIndex(backend, 0, 0);
  return {
    revision: anchor.revision,
    keptRecords,
    requests: writesOf(log.entries(anchor.index, consistentIndex)),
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
  entries: Iterable<Entry>,
  first: number,
  end: number,
): { index: number; revision: number } {
  const puts = new StringMap<{ revision: number; index: number; count: number }>();
  for (const { main, tombstone, value: record } of revisionsFrom(backend, first)) {
    if (main >= end) break;
    const { key, value } = decodeKeyValue(record);
    if (!tombstone) puts.set(historyHash(key, value), { revision: main, index: 0, count: 0 });
  }
  for (const entry of puts.size === 0 ? [] : entries) {
    for (const { key, value } of putsOf(entry)) {
      const found = puts.get(historyHash(key, value));
      if (found === undefined) continue;
      found.index = entry.index;
      found.count++;
    }
  }
  const anchor = [...puts.values()].findLast(({ count }) => count === 1);
  if (anchor === undefined)
    throw new UnusableBase('the lost revisions are older than the WAL or the last compaction');
  return anchor;
}

function* numbered(requests: Rewound['requests']): Generator<Entry> {
  let index = 0;
  for (const data of requests) yield { type: EntryType.EntryNormal, index: ++index, term: 1, data };
}

/** The requests that can create a revision, or affect whether a later request does. */
function* writesOf(entries: Iterable<Entry>): Generator<Uint8Array> {
  for (const entry of entries) {
    const { put, deleteRange, txn, leaseGrant, leaseRevoke, alarm } = requestOf(entry) ?? {};
    if (put ?? deleteRange ?? txn ?? leaseGrant ?? leaseRevoke ?? alarm) yield entry.data;
  }
}

/** For each lease that the entries grant or revoke, which came first. @throws UnusableBase if the entries change permissions */
function leasesOf(entries: Iterable<Entry>): Map<bigint, 'granted' | 'revoked'> {
  const leases = new Map<bigint, 'granted' | 'revoked'>();
  for (const entry of entries) {
    const request = requestOf(entry);
    if (request === undefined) continue;
    const { leaseGrant, leaseRevoke } = request;
    const lease = leaseGrant ?? leaseRevoke;
    if (lease && !leases.has(lease.ID)) leases.set(lease.ID, leaseGrant ? 'granted' : 'revoked');
    if (Object.entries(request).some(([name, value]) => value !== undefined && AUTH_CHANGE.test(name)))
      throw new UnusableBase('users or roles have changed since the lost revisions');
  }
  return leases;
}

function requestOf({ type, data, index }: Entry): InternalRaftRequest | undefined {
  return type === EntryType.EntryNormal && data.length > 0 ? decodeEntry(data, index).v3 : undefined;
}

/** The puts in an entry, including those in both branches of a transaction. */
export function putsOf(entry: Entry): PutRequest[] {
  const { put, txn } = requestOf(entry) ?? {};
  return put ? [put] : putsIn(txn);
}

function putsIn(txn: TxnRequest | undefined): PutRequest[] {
  return txn ? [...txn.success, ...txn.failure].flatMap((op) => op.requestPut ?? putsIn(op.requestTxn)) : [];
}

function putLease(backend: Backend, id: bigint): void {
  backend.put('lease', leaseKey(id), Lease.encode(Lease.create({ ID: id, TTL: 1 })));
}
