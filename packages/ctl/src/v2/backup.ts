/**
 * backup: a copy of a member's data without the cluster it belonged to, to be started with --force-new-cluster. Its snapshot
 * holds the v2 store at the end of the log. With --with-v3, its log holds the v3 requests that the store has not applied yet.
 */

import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { systemClock } from '@quorate/base';
import { nodeDisk } from '@quorate/host';
import { ConfState, type Entry, type RaftSnapshot, WalMetadata } from '@quorate/proto';
import { isV3Request, keepOwnership, loadStore, v2StoreOf } from '@quorate/recovery';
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
    if (Wal.exists(nodeDisk, target.wal) || existsSync(join(target.snap, 'db.lmdb')))
      throw new Error('the backup directory already holds data; choose a new directory, or delete that one');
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
  const log = readMemberLog(nodeDisk, source.wal, source.snap, { ignoresTornTail: true });
  const { entries, metadata } = log.contents;
  // The whole log counts, because a member acknowledges a write before it saves the commit index.
  const last = entries.at(-1) ?? log.snapshot?.metadata;
  if (last === undefined) throw new Error(`the WAL in ${source.wal} has no entries; start the member first`);
  const position = { index: last.index, term: last.term };
  const data = await v2StoreOf(log, terminal);
  const snapshot = { data, metadata: { ...position, confState: ConfState.create() } };

  mkdirSync(target.snap, { recursive: true, mode: DIRECTORY_MODE });
  let unapplied: Entry[] = [];
  if (withV3) {
    const applied = await copyStore(source, target, position);
    unapplied = entries.filter((entry) => entry.index > applied && isV3Request(entry));
  } else {
    stderr.write('ignoring v3 data; --with-v3 includes it\n');
    await makeEmptyStore(target, position);
  }
  new Snapshotter(nodeDisk, target.snap).save(snapshot);
  writeLog(target, WalMetadata.decode(metadata).nodeID, snapshot, unapplied);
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
async function copyStore(source: Directories, target: Directories, position: StorePosition): Promise<number> {
  const directory = join(target.snap, 'db.lmdb');
  const own = join(source.snap, 'db.lmdb');
  if (!existsSync(own)) {
    const file = readEtcdSnapshot(nodeDisk, join(source.snap, 'db'), { skipHash: true });
    try {
      const loaded = await loadStore(file, directory, terminal, {}, (builder) => {
        for (const bucket of clusterBuckets) {
          for (const [key] of file.entries(bucket)) builder.remove(bucket, key);
        }
        putPosition(builder, position);
      });
      return loaded.position.index;
    } finally {
      file.close();
    }
  }
  checkStoreFile(storeFilePath(own));
  const view = new StoreView(own);
  const builder = new StoreBuilder(directory);
  try {
    const applied = view.pin().index;
    for (const bucket of dataBuckets) {
      for (const [key, value] of view.entries(bucket))
        builder.append(bucket, Buffer.from(key), Buffer.from(value));
    }
    putPosition(builder, position);
    await builder.finish();
    return applied;
  } catch (error) {
    await builder.abandon();
    throw error;
  } finally {
    await view.close();
  }
}

/** Writes the new log. It has a new cluster ID, so that members of the old cluster cannot talk to it. */
function writeLog(
  target: Directories,
  nodeID: bigint,
  snapshot: RaftSnapshot,
  entries: readonly Entry[],
): void {
  const clusterID = randomBytes(8).readBigUInt64BE() | 1n;
  const metadata = WalMetadata.create({ nodeID, clusterID });
  const wal = Wal.create(nodeDisk, target.wal, WalMetadata.encode(metadata), { clock: systemClock });
  try {
    const { index, term, confState } = snapshot.metadata;
    wal.saveSnapshot({ index, term, confState });
    const renumbered = entries.map((entry, at) => ({ ...entry, term, index: index + 1 + at }));
    wal.save({ term, vote: 0n, commit: index + entries.length }, renumbered);
    wal.sync();
  } finally {
    wal.close();
  }
}
