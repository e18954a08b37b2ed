// Keeps `member/witness` current.
import { DiskError } from '@quorate/base';
import { reportingDiskErrors } from '../../datadir/data-dir.ts';
import { isSameDirectory } from '../../datadir/directory-identity.ts';
import { type SideFile, sideFile } from '../../datadir/side-files.ts';
import { encodeWitnessFacts, readWitnessFacts, type WitnessFacts } from '../../datadir/witness-file.ts';
import type { WitnessAccess } from '../host.ts';
import type { MemberContext } from '../member-parts.ts';
import type { Registrations } from './registrations.ts';

type Context = Pick<MemberContext, 'history' | 'logger' | 'files'>;
type Changes = Partial<Pick<WitnessFacts, 'directory' | 'verifiedUrl' | 'peerAlone'>>;

export class LocalFacts {
  readonly #context: Context;
  readonly #access: WitnessAccess;
  readonly #registrations: Registrations;
  readonly #file: SideFile;
  #facts: Required<Changes>;
  #saving = Promise.resolve();

  /** Passes the stored registration to `registrations`. @throws FatalError */
  constructor(context: Context, access: WitnessAccess, registrations: Registrations) {
    const { disk, directory } = access;
    const { paths, current } = context.history;
    this.#context = context;
    this.#access = access;
    this.#registrations = registrations;
    this.#file = sideFile(disk, paths, 'witness');
    const stored = reportingDiskErrors(() => readWitnessFacts(disk, paths, current?.id));
    if (stored !== undefined) registrations.learn(stored);
    this.#facts = {
      directory: stored?.directory ?? directory,
      verifiedUrl: stored?.verifiedUrl,
      peerAlone: stored?.peerAlone,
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

  /** Saves the facts if they differ. */
  update(changes: Changes): void {
    const before = this.#encode();
    this.#facts = { ...this.#facts, ...changes };
    if (this.#encode() !== before) void this.save();
  }

  /** If the write fails, this member cannot tell after a restart whether the record is current, until its peer tells it. */
  save(): Promise<void> {
    this.#saving = this.#saving.then(async () => {
      const { history, files, logger } = this.#context;
      if (history.current?.id === undefined || files.isLost) return;
      try {
        await this.#file.writeInBackground(this.#encode());
      } catch (error) {
        if (!(error instanceof DiskError)) throw error;
        logger.warn('witness: cannot save the registration', { error: error.message });
      }
    });
    return this.#saving;
  }

  /** Waits for the writes in flight, which must not land in the next member's directory. */
  settled(): Promise<void> {
    return this.#saving;
  }

  #encode(): string {
    const { applied: registration, appliedIndex } = this.#registrations;
    const history = this.#context.history.current?.id ?? '';
    return encodeWitnessFacts({ history, ...this.#facts, registration, appliedIndex });
  }
}
