// A single member in this process, with WAL segments so small that a test can write enough to purge the first ones.
import assert from 'node:assert/strict';
import { closeSync, mkdtempSync, openSync, readdirSync, readFileSync, rmSync, writeSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type Disk, emptyBytes, type Random, systemClock, systemRandom } from '@quorate/base';
import { until } from '@quorate/base/testing';
import { nodeDisk } from '@quorate/host';
import {
  AuthRoleAddRequest,
  AuthUserAddRequest,
  CompactionRequest,
  Compare,
  DeleteRangeRequest,
  LeaseGrantRequest,
  LeaseRevokeRequest,
  PutRequest,
  RequestOp,
  TxnRequest,
  V2Request,
} from '@quorate/proto';
import { inspectMember, writeSnapshotFile } from '@quorate/recovery';
import { dataPaths, type Member, readHistory, silentLogger } from '@quorate/server/internal';
import { startBareMember } from '@quorate/server/testing';
import {
  decodeKeyValue,
  type History,
  isTombstoneKey,
  lineageMeta,
  lineageOf,
  mainOf,
  planStoreFile,
  StoreView,
  snapFileIndex,
  storeFilePath,
} from '@quorate/storage';
import { Flags } from '../../cli/flag-set.ts';
import { etcdutl } from '../command-tree.ts';
import { repairIfDamaged } from '../repair.ts';
import { terminal } from '../terminal.ts';

type Op = Parameters<Member['propose']>[0];

export async function withMember<T>(
  dataDir: string,
  work: (member: Member) => Promise<T> | T,
  tuning: {
    readonly snapshotCount?: number;
    readonly backendBatchIntervalMs?: number;
    readonly forceNewCluster?: boolean;
  } = {},
): Promise<T> {
  const keepAlive = setInterval(() => {}, 1000);
  let member: Member | undefined;
  try {
    member = await startBareMember({
      dataDir,
      clock: systemClock,
      random: systemRandom,
      disk: nodeDisk,
      logger: silentLogger,
      onFatal: assert.ifError,
      walSegmentBytes: 2 ** 15,
      snapshotCount: 100_000,
      maxWals: 0,
      unsafeNoFsync: true,
      ...tuning,
    });
    await new Promise<void>((resolve) => member?.onReady(resolve));
    return await work(member);
  } finally {
    await member?.stop();
    clearInterval(keepAlive);
  }
}

/** Saves a `.snap` file at the end of the member's log. */
export function takeSnapshot(dataDir: string, appliedIndex: number): Promise<void> {
  const { snapDir } = dataPaths(dataDir, undefined);
  const newest = (): number =>
    Math.max(
      0,
      ...readdirSync(snapDir)
        .filter((name) => name.endsWith('.snap'))
        .map(snapFileIndex),
    );
  const previous = newest();
  return withMember(dataDir, () => until(() => newest() > previous, 60_000), {
    snapshotCount: appliedIndex - previous,
  });
}

export function submit(member: Member, kind: Op['kind'], request: Op['request']): Promise<unknown> {
  const op = { kind, request, raw: undefined, requester: undefined } as Op;
  return new Promise((done, failed) => member.propose(op, { cancelled: false, done, failed }));
}

export const put = (member: Member, key: string, value: string): Promise<unknown> =>
  submit(member, 'put', PutRequest.create({ key: Buffer.from(key), value: Buffer.from(value) }));

/**
 * Makes random writes of every kind. Users change only in the first half, and a compaction runs after the first third.
 * @returns the keys just before that compaction
 */
export async function writeAtRandom(
  member: Member,
  random: Random,
  count: number,
): Promise<Contents['keys']> {
  let uncompacted: Contents['keys'] = new Map();
  const leases: bigint[] = [];
  const key = (): Buffer => Buffer.from(`key-${random.nextBelow(120)}`);
  const somePut = (): PutRequest => {
    const value = Buffer.from(
      String(random.nextUint32()).padEnd(random.nextBelow(25) === 0 ? 9000 : 400, '.'),
    );
    return PutRequest.create({ key: key(), value, lease: leases[random.nextBelow(12)] ?? 0n });
  };
  const ops = (length: number): RequestOp[] =>
    Array.from({ length }, () => RequestOp.create({ requestPut: somePut() }));
  for (let at = 1; at <= count; at++) {
    const [choice, name] = [random.nextBelow(16), `name-${random.nextUint32()}`];
    if (choice === 0) {
      const ID = BigInt(1 + random.nextUint32());
      leases.push(ID);
      await submit(member, 'leaseGrant', LeaseGrantRequest.create({ ID, TTL: 9000 }));
    } else if (choice === 1 && leases.length > 2)
      await submit(member, 'leaseRevoke', LeaseRevokeRequest.create({ ID: leases.shift() ?? 0n }));
    else if (choice === 2) await submit(member, 'deleteRange', DeleteRangeRequest.create({ key: key() }));
    else if (choice === 3)
      await submit(member, 'v2', V2Request.create({ method: 'PUT', path: `/1/${name}`, val: name }));
    else if (choice === 4 && at < count / 2) {
      await submit(member, 'authRoleAdd', AuthRoleAddRequest.create({ name }));
      await submit(member, 'authUserAdd', AuthUserAddRequest.create({ name, hashedPassword: 'aGFzaA==' }));
    } else if (choice === 5)
      await submit(
        member,
        'txn',
        TxnRequest.create({ compare: [Compare.create({ key: key() })], success: ops(3), failure: ops(1) }),
      );
    else await submit(member, 'put', somePut());
    if (at === Math.floor(count / 3)) {
      uncompacted = keysOf(member);
      await submit(
        member,
        'compaction',
        CompactionRequest.create({ revision: member.revision(), physical: true }),
      );
    }
    if (at % 20 === 10) await member.backend.forceCommit();
  }
  return uncompacted;
}

export interface Contents {
  readonly revision: number;
  /** The last change of each key. A deleted one has no record. */
  readonly keys: Map<string, { readonly revision: number; readonly record: string | undefined }>;
  readonly history: number;
  readonly leases: string[];
  readonly users: string[];
  readonly members: string[];
  readonly v2: string[];
}

const hex = (bytes: Uint8Array): string => Buffer.from(bytes).toString('hex');

function lastChanges(records: Iterable<readonly [key: Uint8Array, value: Uint8Array]>): Contents['keys'] {
  const keys: Contents['keys'] = new Map();
  for (const [key, value] of records) {
    const name = Buffer.from(decodeKeyValue(value).key).toString();
    if (name !== '')
      keys.set(name, { revision: mainOf(key), record: isTombstoneKey(key) ? undefined : hex(value) });
  }
  return keys;
}

const keysOf = ({ backend }: Member): Contents['keys'] =>
  lastChanges(backend.range('key', emptyBytes, undefined, 0).map(({ key, value }) => [key, value]));

/** The keys of a stopped member. It is read without a start, which after an incomplete repair would compact the tombstones. */
export async function storedKeysOf(dataDir: string): Promise<Contents['keys']> {
  const view = new StoreView(dirname(storeOf(dataDir)));
  try {
    view.pin();
    return lastChanges(view.entries('key'));
  } finally {
    await view.close();
  }
}

export async function contentsOf(member: Member): Promise<Contents> {
  const { backend, kv, v2 } = member;
  await until(() => !kv.compacting, 60_000);
  const records = (...buckets: Parameters<typeof backend.range>[0][]): string[] =>
    buckets.flatMap((bucket) =>
      backend.range(bucket, emptyBytes, undefined, 0).map(({ key, value }) => `${hex(key)} ${hex(value)}`),
    );
  return {
    revision: kv.revision,
    keys: keysOf(member),
    history: await backend.hashRevisions({
      revision: kv.revision,
      compactRevision: 0,
      skip: new Float64Array(),
    }),
    // Keep only the lease IDs, because a checkpoint changes the rest of the record.
    leases: records('lease').map((record) => record.slice(0, 16)),
    users: records('auth', 'authRoles', 'authUsers'),
    members: records('members', 'members_removed', 'alarm'),
    v2: [
      ...new Set(
        Buffer.from(v2.save())
          .toString()
          .match(/name-\d+/g),
      ),
    ].sort(),
  };
}

export const storeOf = (dataDir: string): string => storeFilePath(dataPaths(dataDir, undefined).backendDir);

export const historyOf = (dataDir: string): History | undefined =>
  readHistory(nodeDisk, join(dataDir, 'member'))?.history;

/** Saves a stopped member's store beside its data directory. @returns the flag that names the file */
export async function backUp(
  dataDir: string,
  lineage: string[] = lineageOf(historyOf(dataDir)),
): Promise<string> {
  const path = join(mkdtempSync(`${dataDir}-backup-`), 'backup.db');
  const view = new StoreView(dirname(storeOf(dataDir)));
  view.pin();
  writeSnapshotFile(path, planStoreFile(view, lineageMeta(lineage)), terminal);
  await view.close();
  return `--backup=${path}`;
}

export function segmentsOf(dataDir: string): string[] {
  const { walDir } = dataPaths(dataDir, undefined);
  return readdirSync(walDir).flatMap((name) => (name.endsWith('.wal') ? join(walDir, name) : []));
}

/** Removes the oldest segments, as a member does once snapshots cover them. */
export function purge(dataDir: string, segments: number): void {
  for (const path of segmentsOf(dataDir).slice(0, segments)) rmSync(path);
}

export function overwrite(path: string, position: number, bytes: Uint8Array): void {
  const file = openSync(path, 'r+');
  writeSync(file, bytes, 0, bytes.length, position);
  closeSync(file);
}

/** Damages every occurrence of a text in a file. */
export function spoil(path: string, text: string | Buffer): void {
  const bytes = readFileSync(path);
  assert.ok(bytes.includes(text), `${path} holds ${text}`);
  for (let at = bytes.indexOf(text); at >= 0; at = bytes.indexOf(text, at + 1))
    overwrite(path, at + text.length - 1, Buffer.from('#'));
}

export function flagsOf(command: string, args: readonly string[]): Flags {
  const flags = new Flags([...(etcdutl.commands?.find(({ name }) => name === command)?.flags ?? [])]);
  flags.parse(args);
  return flags;
}

/** @returns the report, which is empty if nothing is damaged */
export async function repair(
  dataDir: string,
  args: readonly string[] = [],
  disk: Disk = nodeDisk,
): Promise<string> {
  const lines: string[] = [];
  const inspection = await inspectMember(dataDir, dataPaths(dataDir, undefined).walDir);
  await repairIfDamaged(inspection, { releaseWal: () => {} }, [], flagsOf('recover', ['--yes', ...args]), {
    disk,
    print: (line) => lines.push(line),
  });
  return lines.join('\n');
}
