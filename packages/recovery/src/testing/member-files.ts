// The files of a stopped member, written from a list of requests without running it.

import assert from 'node:assert/strict';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { emptyBytes, systemClock } from '@quorate/base';
import { testDirectory } from '@quorate/base/testing';
import { crc32c, nodeDisk } from '@quorate/host';
import {
  ConfChange,
  ConfState,
  DeleteRangeRequest,
  type Entry,
  EntryType,
  InternalRaftRequest,
  LeaseGrantRequest,
  PutRequest,
  V2Request,
  WalMetadata,
} from '@quorate/proto';
import { type ClusterMember, type DataPaths, dataPaths, updateRecord } from '@quorate/server/internal';
import {
  bucketNames,
  encodeMember,
  foundingEntries,
  type History,
  lineageMeta,
  MemoryBackend,
  planStoreFile,
  Snapshotter,
  StoreBuilder,
  StoreView,
  storeFilePath,
  v2Bucket,
  Wal,
  writeConsistentIndex,
} from '@quorate/storage';
import type { Observer } from '../observer.ts';
import { type MemberRemains, readRemains } from '../repair/member-remains.ts';
import { applyEntries, withState } from '../repair/scratch-store.ts';
import { writeSnapshotFile } from '../store/export-snapshot.ts';

type Request = Partial<InternalRaftRequest> | ConfChange | V2Request;

export const HISTORY = {
  kind: 'founded',
  origin: '1'.repeat(16),
  id: '1'.repeat(16),
  ancestors: [],
  beganMs: 1,
} as const;

/** Nothing listens at its URL. */
export function memberOf(id: number, isLearner = false): ClusterMember {
  return { id: BigInt(id), name: `m${id}`, peerURLs: [`http://127.0.0.1:${id}`], clientURLs: [], isLearner };
}

export const put = (key: string, value = `value of ${key}`, lease = 0n) => ({
  put: PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value), lease }),
});
export const remove = (key: string): Request => ({
  deleteRange: DeleteRangeRequest.create({ key: Buffer.from(key) }),
});
export const grant = (ID: bigint): Request => ({ leaseGrant: LeaseGrantRequest.create({ ID, TTL: 9000 }) });
export const putV2 = (key: string): Request =>
  V2Request.create({ ID: 1n, method: 'PUT', path: `/1/v2-${key}` });
export const change = (type: number, member: ClusterMember): Request =>
  ConfChange.create({ ID: 1n, type, nodeID: member.id, context: Buffer.from(encodeMember(member)) });

/** Member 1 founds cluster 9 at index 1. The requests follow in term 2. */
export function logOf(...requests: Request[]): Entry[] {
  const encode = (request: Request): Uint8Array => {
    if ('nodeID' in request) return ConfChange.encode(request);
    return 'method' in request
      ? V2Request.encode(request)
      : InternalRaftRequest.encode(InternalRaftRequest.create(request));
  };
  const entries = requests.map((request, at) => ({
    type: 'nodeID' in request ? EntryType.EntryConfChange : EntryType.EntryNormal,
    index: at + 2,
    term: 2,
    data: encode(request),
  }));
  return [...foundingEntries([memberOf(1)]), ...entries];
}

export function observerOf(lines: string[] = []): Observer {
  const report = (line: string): void => void lines.push(line);
  return {
    info() {},
    warn: report,
    report,
    progress: () => ({ update() {}, clear() {} }),
    onInterrupt: () => () => {},
  };
}

/** The result of the entries, in memory. */
export async function stateAfter(entries: readonly Entry[]) {
  const backend = new MemoryBackend({ clock: systemClock, onError: assert.ifError });
  const keepAlive = setInterval(() => {}, 1000);
  const state = await withState(backend, { clusterId: 9n, v2: undefined }, async (opened) => {
    await applyEntries(opened, entries, observerOf());
    return { cluster: opened.cluster, revision: opened.revision, v2: opened.v2.save() };
  }).finally(() => clearInterval(keepAlive));
  const { index = 0, term = 0 } = entries.at(-1) ?? {};
  writeConsistentIndex(backend, index, term);
  return { ...state, backend, position: { index, term } };
}

export async function writeStore(directory: string, entries: readonly Entry[]): Promise<void> {
  const { backend } = await stateAfter(entries);
  const builder = new StoreBuilder(directory);
  for (const bucket of bucketNames)
    for (const { key, value } of backend.range(bucket, emptyBytes, undefined, 0))
      builder.put(bucket, key, value);
  await builder.finish();
}

/** @returns the path of a snapshot file */
export async function writeBackup(
  t: TestContext,
  entries: readonly Entry[],
  lineage: string[] = [HISTORY.id],
): Promise<string> {
  const directory = join(testDirectory(t), 'store');
  await writeStore(directory, entries);
  const view = new StoreView(directory);
  const v2 = v2Bucket((await stateAfter(entries)).v2, view.pin());
  writeSnapshotFile(`${directory}.db`, planStoreFile(view, lineageMeta(lineage), v2), observerOf());
  await view.close();
  return `${directory}.db`;
}

export interface MemberFiles {
  readonly log: readonly Entry[];
  /** What the store has applied: by default the log. Without entries there is no store. */
  readonly stored?: readonly Entry[];
  /** `snapshotAt` is the index of the `.snap` file. `purgedTo` is the last index that has been purged from the WAL. */
  readonly snapshotAt?: number;
  readonly purgedTo?: number;
  readonly history?: History;
  readonly memberId?: bigint;
  /** Texts that select the records to corrupt, in the store and in the WAL. */
  readonly inStore?: readonly string[];
  readonly inWal?: readonly string[];
}

export async function writeMember(t: TestContext, files: MemberFiles): Promise<DataPaths> {
  const { log, stored = log, purgedTo = 0, snapshotAt = purgedTo, history = HISTORY, memberId = 1n } = files;
  const paths = dataPaths(testDirectory(t), undefined);
  mkdirSync(paths.snapDir, { recursive: true });
  updateRecord(nodeDisk, paths, { history: { memberId, clusterId: 9n, history, originIndex: 0 } });
  const identity = WalMetadata.encode(WalMetadata.create({ nodeID: memberId, clusterID: 9n }));
  const wal = Wal.create(nodeDisk, paths.walDir, identity, { clock: systemClock, segmentBytes: 2 ** 15 });
  if (purgedTo > 0)
    wal.saveSnapshot({ index: purgedTo, term: 2, confState: ConfState.create({ voters: [1n] }) });
  wal.save({ term: 3, vote: 1n, commit: log.length }, log.slice(purgedTo));
  if (snapshotAt > 0) {
    const { v2, position, cluster } = await stateAfter(log.slice(0, snapshotAt));
    const metadata = {
      ...position,
      confState: ConfState.create({ voters: cluster.members().map(({ id }) => id) }),
    };
    new Snapshotter(nodeDisk, paths.snapDir).save({ data: v2, metadata });
    if (snapshotAt > purgedTo) wal.saveSnapshot(metadata);
  }
  wal.sync();
  wal.close();
  if (stored.length > 0) await writeStore(paths.backendDir, stored);
  for (const text of files.inStore ?? []) spoil(storeFilePath(paths.backendDir), text);
  for (const text of files.inWal ?? [])
    spoil(join(paths.walDir, readdirSync(paths.walDir).find((name) => name.endsWith('.wal'))!), text);
  return paths;
}

function spoil(path: string, text: string): void {
  const contents = readFileSync(path, 'latin1');
  assert.ok(contents.includes(text), `${path} holds ${text}`);
  writeFileSync(path, contents.replaceAll(text, `${text.slice(0, -1)}#`), 'latin1');
}

export async function remainsOf(t: TestContext, files: MemberFiles): Promise<MemberRemains> {
  const remains = readRemains(await writeMember(t, files));
  t.after(() => remains.store.close());
  return remains;
}

/** A checksum of each file that holds data. */
export function filesOf(dataDir: string): string[] {
  const member = join(dataDir, 'member');
  const names = readdirSync(member, { recursive: true, encoding: 'utf8' }).filter((name) =>
    /(\.wal|\.snap|data\.mdb|history)$/.test(name),
  );
  return names.sort().map((name) => `${name} ${crc32c(readFileSync(join(member, name)))}`);
}
