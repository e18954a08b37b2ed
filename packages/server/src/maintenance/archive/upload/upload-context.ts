import type { Clock, Random } from '@quorate/base';
import type { Logger } from '../../../contracts/logger.ts';
import type { ObjectStore } from '../stores/object-store.ts';
import type { ArchiveCounters, ArchivedMember } from './archived-member.ts';
import type { EntryBuffer } from './entry-buffer.ts';
import type { WriteObject } from './object-writer.ts';

/** The state that the uploader and its upkeep share. */
export interface UploadContext {
  readonly member: ArchivedMember;
  readonly buffer: EntryBuffer;
  readonly store: ObjectStore;
  readonly write: WriteObject;
  /** The `recipientsDigest` of the keys that `write` encrypts to, if it does. */
  readonly recipients?: string;
  /** 0 keeps everything. */
  readonly retentionMs: number;
  readonly counters: ArchiveCounters;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
}
