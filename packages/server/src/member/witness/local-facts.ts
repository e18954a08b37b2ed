// Keeps the `witness` field of the member's record current.
import { isDeepStrictEqual } from 'node:util';
import { DiskError } from '@quorate/base';
import type { RecordAge } from '../../contracts/witness.ts';
import { reportingDiskErrors } from '../../datadir/data-dir.ts';
import { isSameDirectory } from '../../datadir/directory-identity.ts';
import { readRecord, updateRecordInBackground } from '../../datadir/record.ts';
import type { WitnessFacts } from '../../datadir/record-fields.ts';
import type { WitnessAccess } from '../host.ts';
import type { MemberContext } from '../member-parts.ts';
import type { Registrations } from './registrations.ts';

type Context = Pick<MemberContext, 'history' | 'logger' | 'files'>;
type Changes = Partial<Pick<WitnessFacts, 'directory' | 'verifiedUrl' | 'peerAlone' | 'newest'>>;

export class LocalFacts {
  readonly #context: Context;
  readonly #access: WitnessAccess;
  readonly #registrations: Registrations;
  #facts: Required<Changes>;

  /** Passes the stored registration to `registrations`. @throws FatalError */
  constructor(context: Context, access: WitnessAccess, registrations: Registrations) {
    const { disk, directory } = access;
    const { paths, current } = context.history;
    this.#context = context;
    this.#access = access;
    this.#registrations = registrations;
    const { witness } = reportingDiskErrors(() => readRecord(disk, paths));
    const stored = witness?.history === current?.id ? witness : undefined;
    if (stored !== undefined) registrations.learn(stored);
    this.#facts = {
      directory: stored?.directory ?? directory,
      verifiedUrl: stored?.verifiedUrl,
      peerAlone: stored?.peerAlone,
      newest: stored?.newest,
    };
  }

  /** Whether the data directory is a copy, whose original may still use the record. */
  get isCopy(): boolean {
    return !isSameDirectory(this.#facts.directory, this.#access.directory);
  }

  /** Whether both members were last seen to share the store at this member's present URL. */
  get isUrlVerified(): boolean {
    return this.#facts.verifiedUrl === this.#access.urlHash;
  }

  get newest(): RecordAge | undefined {
    return this.#facts.newest;
  }

  /** Saves the facts if they differ. */
  update(changes: Changes): void {
    const facts = { ...this.#facts, ...changes };
    if (isDeepStrictEqual(facts, this.#facts)) return;
    this.#facts = facts;
    void this.save();
  }

  /** If the write fails, this member cannot tell after a restart whether the record is current, until its peer tells it. */
  async save(): Promise<void> {
    const { history, files, logger } = this.#context;
    if (history.current?.id === undefined || files.isLost) return;
    const { applied: registration, appliedIndex } = this.#registrations;
    const witness = { history: history.current.id, ...this.#facts, registration, appliedIndex };
    try {
      await updateRecordInBackground(this.#access.disk, history.paths, { witness });
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      logger.warn('witness: cannot save the registration', { error: error.message });
    }
  }
}
