// The fields of `member/record`. Their names and types are a stored format; see packages/storage/DESIGN.md.
import type { StoredHistory } from '@quorate/storage';
import type { SurvivorPosition } from '../contracts/healing.ts';
import type { RecoveryPoint, TermStart } from '../contracts/peer-report.ts';
import type { Floor, Holder, RecordAge, Registration } from '../contracts/witness.ts';
import type { WrongHistoryReason } from '../state/membership/wrong-history.ts';

interface Fields {
  readonly history: StoredHistory;
  /** A restored member has been started on a WAL in --wal-dir, although it may not have applied a request yet. */
  readonly hasRun: true;
  /** Where each term of that history began, as `packTermStarts` writes it. */
  readonly terms: { readonly historyId: string; readonly starts: string };
  /** Why the member has stopped, and must not start on this data. */
  readonly refusal: { readonly reason: WrongHistoryReason; readonly message: string };
  /** The WAL may lack acknowledged entries up to this index. 0 if the index is unknown, as after a torn tail. */
  readonly catchUp: number;
  /**
   * The identity of the directory in which the member last served, and its peer URLs there; with --self-heal, the last on which the cluster agreed. Both
   * are empty once an operator has cleared the field.
   */
  readonly home: { readonly directory: string; readonly peerURLs: readonly string[] };
  /** Set from a start with --force-new-cluster until the next start without it. */
  readonly forced: 'acted' | 'refused';
  /** Set while `etcdutl recover` changes the member. */
  readonly recovering: UnfinishedRecovery;
  readonly recoveredFrom: RecoveredFrom;
  /** Newest first. */
  readonly recoveryPoints: readonly RecoveryPoint[];
  /** The peer URLs to ask at the first start after `etcdutl recover`. */
  readonly formerPeers: readonly string[];
  /** The members whose keys differed from this one's while they ran Go etcd. */
  readonly goDisputes: readonly bigint[];
  readonly witness: WitnessFacts;
  /** The last entry before the member stopped, as the archive's `Point`. Without it, a restart may begin a new span. */
  readonly archivePoint: Readonly<Record<'index' | 'term' | 'revision' | 'fingerprint' | 'wallMs', number>>;
  /** Set from the decision to resync the store until the new store is in place. */
  readonly resync: ResyncOrder;
}

/** As a change, it replaces the fields that it names, and deletes those that it sets to undefined. */
export type MemberRecord = { readonly [Name in keyof Fields]?: Fields[Name] | undefined };

export interface UnfinishedRecovery {
  /** The directory in the data directory that holds the earlier files. */
  readonly copy: string;
  /** The ID of the history that is being replaced; empty if it had none. */
  readonly from: string;
  /** The bumped revision, once it is chosen. */
  readonly revision?: number;
}

/** Where the log stood when `etcdutl recover` began a history. */
export interface RecoveredFrom extends Omit<SurvivorPosition, 'hasStarted' | 'isUnchanged'> {
  /** The peer URLs of the cluster before the recovery. */
  readonly peers: readonly string[];
  /** A fingerprint of the keys, users and roles at the end of the recovery (`contentsOf`). */
  readonly contents?: string | undefined;
}

/** What a member with --witness-url must remember across a restart. */
export interface WitnessFacts {
  readonly history: string;
  /** How the file system identifies the directory that may use the witness's record. A copy has another identity. */
  readonly directory: string;
  /** A hash of the witness URL at which both members found each other's probes, unless one has since looked in vain. */
  readonly verifiedUrl: string | undefined;
  /**
   * The registration that was in force at `appliedIndex`. If the WAL starts after that index, because a snapshot was received
   * or was taken without the flag, the member cannot tell whether it still is.
   */
  readonly registration: Registration | undefined;
  readonly appliedIndex: number;
  /** Set while the peer holds the witness's record. `recover` uses it to say which writes are given up. */
  readonly peerAlone: { readonly holder: Holder; readonly floor: Floor } | undefined;
  /** The newest version of the witness's record that this member has seen. */
  readonly newest?: RecordAge | undefined;
}

export interface ResyncOrder {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  /** All other members. */
  readonly others: readonly OtherMember[];
  /** The store failed its own checks, so no majority is needed to prefer another store. */
  readonly isDamaged?: boolean;
}

export interface OtherMember {
  readonly id: bigint;
  readonly urls: readonly string[];
  /** Whether this peer holds the same data as the majority. */
  readonly isSource: boolean;
}

/** There may be 10 000 starts. As one string they take half the space, and cost the readers of other fields almost nothing. */
export function packTermStarts(starts: readonly TermStart[]): string {
  return starts.map(({ index, term, fingerprint }) => `${index},${term},${fingerprint ?? ''}`).join(' ');
}

export function unpackTermStarts(text: string): TermStart[] {
  return [...text.matchAll(/(\d+),(\d+),(\S*)/g)].map(([, index, term, fingerprint]) => ({
    index: Number(index),
    term: Number(term),
    ...(fingerprint !== '' && { fingerprint: Number(fingerprint) }),
  }));
}
