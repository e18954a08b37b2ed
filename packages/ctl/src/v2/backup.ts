/**
 * backup: a copy of a member's data without the cluster it belonged to, to be started with --force-new-cluster. The log is
 * rewritten without membership changes and, unless --with-v3, without v3 requests.
 */

import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import {
  type Entry,
  EntryType,
  type HardState,
  InternalRaftRequest,
  MAX_LOG_DEPTH,
  type RaftSnapshot,
  V2Request,
  WalMetadata,
} from '@quorate/proto';
import { keepOwnership, loadStore } from '@quorate/recovery';
import {
  type BucketName,
  bucketNames,
  checkStoreFile,
  consistentIndexKey,
  encodePositionNumber,
  readEtcdSnapshot,
  readMemberLog,
  Snapshotter,
  StoreBuilder,
  type StorePosition,
  StoreView,
  storeFilePath,
  termKey,
  Wal,
} from '@quorate/storage';
import { stderr } from '../cli/output.ts';
import { terminal } from '../etcdutl/terminal.ts';
import { plainFailure, type V2Context } from './context.ts';

const DIRECTORY_MODE = 0o700;
/** The v2 paths of member attributes. They are dropped from the log, because the new cluster has different members. */
const memberAttributes = /^\/0\/members\/[0-9a-fA-F]{1,16}\/attributes$/;

interface Directories {
  readonly wal: string;
  readonly snap: string;
}

export async function backup({ flags }: V2Context): Promise<void> {
  const source = directories(flags.string('data-dir'), flags.string('wal-dir'), 'data-dir');
  const target = directories(flags.string('backup-dir'), flags.string('backup-wal-dir'), 'backup-dir');
  const withV3 = flags.bool('with-v3');
  try {
    if (!Wal.exists(nodeDisk, source.wal)) throw new Error(`no WAL found in ${source.wal}`);
    const handOver = keepOwnership(flags.string('backup-dir'), target.wal, terminal);
    // The store must not change while it is copied. The log alone can be read while the member is running.
    const held = withV3 ? nodeDisk.lockDirectory(source.wal) : undefined;
    try {
      await copy(source, target, withV3);
    } finally {
      held?.release();
      handOver();
    }
  } catch (error) {
    throw plainFailure((error as Error).message);
  }
}

function directories(dataDir: string, walDir: string, flag: string): Directories {
  if (dataDir === '') throw plainFailure(`--${flag} is required`);
  return { wal: walDir || join(dataDir, 'member', 'wal'), snap: join(dataDir, 'member', 'snap') };
}

async function copy(source: Directories, target: Directories, withV3: boolean): Promise<void> {
  mkdirSync(target.snap, { recursive: true, mode: DIRECTORY_MODE });
  const { snapshot, contents, committed } = readMemberLog(nodeDisk, source.wal, source.snap, {
    ignoresTornTail: true,
  });
  if (snapshot !== undefined) new Snapshotter(nodeDisk, target.snap).save(snapshot);
  const { metadata, hardState } = contents;
  const kept = withoutCluster(contents.entries, withV3);
  // Entries that the store has applied are committed, even if the log's commit index is lower.
  const end = withV3 ? Math.max(committed, await copyStore(source, target, kept.removedUpTo)) : committed;
  const commit = end - kept.removedUpTo(end);
  if (!withV3) await makeEmptyStore(target, { index: commit, term: hardState.term });
  const { nodeID } = WalMetadata.decode(metadata);
  const entries = kept.entries.filter(({ index }) => index <= commit);
  writeLog(target, nodeID, { ...hardState, commit }, entries, snapshot);
}

interface KeptEntries {
  readonly entries: readonly Entry[];
  /** How many entries were left out, up to this index of the original log. */
  readonly removedUpTo: (index: number) => number;
}

/** Removes the entries that belong to the old cluster, and renumbers the rest consecutively. */
function withoutCluster(entries: readonly Entry[], withV3: boolean): KeptEntries {
  const kept: Entry[] = [];
  const removed: number[] = [];
  for (const entry of entries) {
    const reason = reasonToRemove(entry, withV3);
    if (reason === undefined) {
      kept.push({ ...entry, index: entry.index - removed.length });
    } else {
      stderr.write(`ignoring ${reason}\n`);
      removed.push(entry.index);
    }
  }
  return { entries: kept, removedUpTo: (index) => removed.filter((one) => one <= index).length };
}

function reasonToRemove(entry: Entry, withV3: boolean): string | undefined {
  if (entry.type !== EntryType.EntryNormal) return 'EntryConfChange raft entry';
  const { v2, isV3, publishes } = requestOf(entry);
  if (publishes) return 'member attribute update';
  if (v2 !== undefined) {
    const isAttributes = v2.method === 'PUT' && memberAttributes.test(v2.path);
    return isAttributes ? `member attribute update on ${v2.path}` : undefined;
  }
  return isV3 && !withV3 ? 'v3 raft entry' : undefined;
}

interface ReadRequest {
  readonly v2: V2Request | undefined;
  readonly isV3: boolean;
  /** Whether the request publishes a member's name and client URLs, in the format of etcd 3.5 and later. */
  readonly publishes: boolean;
}

/** Decodes an entry. It holds a wrapper around a v2 or v3 request or, in old logs, a bare v2 request. */
function requestOf({ data }: Entry): ReadRequest {
  let request: InternalRaftRequest;
  try {
    request = InternalRaftRequest.decode(data, 0, data.length, MAX_LOG_DEPTH);
  } catch {
    return { v2: V2Request.decode(data), isV3: false, publishes: false };
  }
  return {
    v2: request.v2,
    isV3: request.header !== undefined,
    publishes: request.clusterMemberAttrSet !== undefined,
  };
}

/** Creates an empty store that is marked as having applied the whole log, because the backup omits the v3 data. */
async function makeEmptyStore(target: Directories, position: StorePosition): Promise<void> {
  const builder = new StoreBuilder(join(target.snap, 'db.lmdb'));
  putPosition(builder, position);
  await builder.finish();
}

function putPosition(builder: StoreBuilder, { index, term }: StorePosition): void {
  builder.put('meta', consistentIndexKey, encodePositionNumber(index));
  builder.put('meta', termKey, encodePositionNumber(term));
}

const clusterBuckets: readonly BucketName[] = ['members', 'members_removed', 'cluster'];
const dataBuckets = bucketNames.filter((name) => !clusterBuckets.includes(name));

/** Copies a Quorate or Go etcd store without its membership. @returns the source store's applied index */
async function copyStore(
  source: Directories,
  target: Directories,
  removedUpTo: (index: number) => number,
): Promise<number> {
  const moved = ({ index, term }: StorePosition): StorePosition => ({
    index: index - removedUpTo(index),
    term,
  });
  const directory = join(target.snap, 'db.lmdb');
  const own = join(source.snap, 'db.lmdb');
  if (!existsSync(own)) {
    const file = readEtcdSnapshot(nodeDisk, join(source.snap, 'db'), { skipHash: true });
    try {
      const { position } = await loadStore(file, directory, terminal, {}, (builder, loaded) => {
        for (const bucket of clusterBuckets) {
          for (const [key] of file.entries(bucket)) builder.remove(bucket, key);
        }
        putPosition(builder, moved(loaded.position));
      });
      return position.index;
    } finally {
      file.close();
    }
  }
  checkStoreFile(storeFilePath(own));
  const view = new StoreView(own);
  const builder = new StoreBuilder(directory);
  try {
    const position = view.pin();
    for (const bucket of dataBuckets) {
      for (const [key, value] of view.entries(bucket))
        builder.append(bucket, Buffer.from(key), Buffer.from(value));
    }
    putPosition(builder, moved(position));
    await builder.finish();
    return position.index;
  } catch (error) {
    await builder.abandon();
    throw error;
  } finally {
    await view.close();
  }
}

/**
 * Writes the new log. It has a new cluster ID, so that members of the old cluster cannot talk to it. It keeps the member ID,
 * which the snapshot refers to.
 */
function writeLog(
  target: Directories,
  nodeID: bigint,
  hardState: HardState,
  entries: readonly Entry[],
  snapshot: RaftSnapshot | undefined,
): void {
  const clusterID = randomBytes(8).readBigUInt64BE() | 1n;
  const metadata = WalMetadata.create({ nodeID, clusterID });
  const wal = Wal.create(nodeDisk, target.wal, WalMetadata.encode(metadata), { clock: systemClock });
  try {
    if (snapshot !== undefined) {
      const { index, term, confState } = snapshot.metadata;
      wal.saveSnapshot({ index, term, confState });
    }
    wal.save(hardState, entries);
    wal.sync();
  } finally {
    wal.close();
  }
}
