// The end of a member's log inside a snapshot file: a bucket that only the rescue of a member without its files has. That member's
// store may have failed, and it cannot apply an entry before it knows it to be committed. So it does not apply these entries itself.
// `etcdctl snapshot save` does, which leaves an ordinary snapshot.
//
// The record `manifest` is JSON, and a record `entry/INDEX/TERM` is the data of a normal entry.
import { type Entry, EntryType } from '@quorate/raft';
import {
  type EtcdSnapshot,
  type ExtraBucket,
  logBucketName,
  readPosition,
  StoreFormatError,
  type StorePosition,
  v2Bucket,
} from '@quorate/storage';
import type { MemberApi } from '../../contracts/member-api.ts';
import { concernsBackendOnly, type DecodedEntry, decodeEntry } from '../../state/apply/entry-decode.ts';
import { hasV2Keys, type V2Capture } from './pin-with-v2.ts';
import { encodeV2 } from './provider.ts';
import type { StoreSource } from './store-source.ts';

const FORMAT = 1;
const INDEX_DIGITS = 16;

interface Manifest extends StorePosition {
  readonly format: number;
  readonly clusterVersion: string | undefined;
  /** The time of the rescue. Every host that applies the entries uses it, so that all get the same state. */
  readonly wallMs: number;
  /** What the member had, but could not save. */
  readonly losses: readonly string[];
}

export interface RescuedLog extends Manifest {
  readonly entries: readonly Entry[];
}

/**
 * Pins what the store has committed, and captures the v2 store and the entries that either lacks.
 * @throws Error (rejects)
 */
export async function pinWithLog(
  source: StoreSource,
  { membership, agreement }: Pick<MemberApi, 'membership' | 'agreement'>,
  { member, clock, isAllowed }: V2Capture,
): Promise<ExtraBucket[]> {
  const { position, losses } = await source.salvage();
  const log = agreement.entriesAfter(position.index);
  const first = log[0]?.index ?? Math.max(position.index, member.appliedIndex()) + 1;
  if (first > position.index + 1)
    losses.push(`log entries ${position.index + 1} to ${first - 1} are missing`);
  const mayReadV2 = isAllowed();
  // The v2 store is in memory, so it has every applied entry.
  const v2Entries = mayReadV2 ? log.filter((one) => one.index > member.appliedIndex() && writesV2(one)) : [];
  const entries = [...log.filter(writesV3), ...v2Entries].sort((a, b) => a.index - b.index);
  const job = mayReadV2 && (hasV2Keys(member.v2) || v2Entries.length > 0) ? member.v2.beginSave() : undefined;
  const clusterVersion = membership.clusterVersion();
  const manifest = { ...position, format: FORMAT, clusterVersion, wallMs: clock.wallMs(), losses };
  const buckets = entries.length + losses.length > 0 ? [logBucket(manifest, entries)] : [];
  const v2 = mayReadV2 ? job && (await encodeV2(job, clock)) : 'withheld';
  return v2 === undefined ? buckets : [...buckets, v2Bucket(v2, position)];
}

const isRequest = ({ type, data }: Entry): boolean => type === EntryType.EntryNormal && data.length > 0;

/** Undefined for an entry that cannot be decoded. Whoever applies it reports that. */
function decoded({ data, index }: Entry): DecodedEntry | undefined {
  try {
    return decodeEntry(data, index);
  } catch {
    return undefined;
  }
}

/** A restore replaces the membership. A login changes nothing that is stored, and holds a valid token. */
function writesV3(entry: Entry): boolean {
  return (
    isRequest(entry) && concernsBackendOnly(entry.data) && decoded(entry)?.v3?.authenticate === undefined
  );
}

/** The membership is under /0. */
function writesV2(entry: Entry): boolean {
  return isRequest(entry) && decoded(entry)?.v2?.path.startsWith('/0') === false;
}

function logBucket(manifest: Manifest, entries: readonly Entry[]): ExtraBucket {
  const records = entries.map(({ index, term, data }): [Uint8Array, Uint8Array] => [
    Buffer.from(`entry/${String(index).padStart(INDEX_DIGITS, '0')}/${term}`),
    // A view would take its whole buffer to the worker thread.
    new Uint8Array(data),
  ]);
  return {
    name: logBucketName,
    records: [...records, [Buffer.from('manifest'), Buffer.from(JSON.stringify(manifest))]],
  };
}

/**
 * Undefined for an ordinary snapshot, and if Go etcd has carried the bucket along since it restored a rescue.
 * @throws BboltError, StoreFormatError
 */
export function readRescuedLog(snapshot: EtcdSnapshot): RescuedLog | undefined {
  const bucket = snapshot.file.bucket(logBucketName);
  if (bucket === undefined) return undefined;
  const manifest = JSON.parse(bucket.get(Buffer.from('manifest'))?.toString() ?? '{}') as Manifest;
  if (manifest.format !== FORMAT) {
    throw new StoreFormatError(
      `the log in the snapshot has format ${manifest.format}, and this version of Quorate reads format ${FORMAT}. Use the version that saved it`,
    );
  }
  const { index, term } = readPosition((key) => snapshot.get('meta', key));
  if (manifest.index !== index || manifest.term !== term) return undefined;
  const entries: Entry[] = [];
  for (const [key, value] of bucket.entries()) {
    const [kind, index, term] = key.toString().split('/');
    if (kind === 'entry' && value instanceof Uint8Array)
      entries.push({
        index: Number(index),
        term: Number(term),
        type: EntryType.EntryNormal,
        data: Buffer.from(value),
      });
  }
  return { ...manifest, entries };
}
