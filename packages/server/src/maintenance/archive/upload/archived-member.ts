// What the uploader needs of a member, and what it reports.
import type { StoreFile } from '../../../peer/snapshot-files/store-source.ts';
import type { ApplySettings } from '../format/manifest.ts';

export interface ArchivedMember {
  readonly memberId: bigint;
  readonly clusterId: bigint;
  readonly settings: ApplySettings;
  /** The ID of the member's history. It consists of lower-case letters and digits. */
  history(): string;
  /** The histories that this one was restored or recovered from. */
  ancestors(): readonly string[] | undefined;
  leaderId(): bigint;
  /** Whether a CORRUPT alarm casts doubt on this member's state. */
  isSuspect(): boolean;
  /** Resolves once everything that is committed now has been applied. */
  catchUp(): Promise<void>;
  /**
   * Opens the v2 store and the bbolt file at one log index. Pinning that state may take several attempts. Each calls `pinning` in
   * the turn in which it reads the applied index, so the last call sees the returned state.
   */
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
