// What the uploader needs of a member, and what it reports.
import type { StoreFile } from '../../../peer/snapshot-files/store-source.ts';
import type { ApplySettings } from '../format/manifest.ts';

export interface ArchivedMember {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly settings: ApplySettings;
  /** Lower-case letters and digits. */
  history(): string;
  /** The histories that this one was restored or recovered from. */
  ancestors?(): readonly string[] | undefined;
  leaderId(): bigint;
  /** Whether a CORRUPT alarm casts doubt on this member's state. */
  isSuspect(): boolean;
  /** Resolves once everything that is committed now has been applied. */
  catchUp(): Promise<void>;
  /** The v2 store and the bbolt file at one index. `pinning` is called in the turn of each attempt; the last one counts. */
  openState(pinning: () => void): Promise<{ readonly v2: Uint8Array; readonly store: StoreFile }>;
}

export interface ArchiveCounters {
  /** The age of the oldest applied entry that cannot be restored yet, as far as this member knows. */
  lagMs: number;
  /** The age of the newest point that can be restored; infinite if there is none. */
  restorePointAgeMs?: number;
  /** How many other clusters have recently written to the archive. */
  otherClusters?: number;
  isUploading: boolean;
  failures: number;
  uploadedBytes: number;
}
