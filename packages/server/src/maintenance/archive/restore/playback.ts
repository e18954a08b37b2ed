// Loads a base snapshot and replays the log after it, up to the target of a `RestorePlan`.
import { ArchiveError, damaged } from '../archive-error.ts';
import type { Base } from '../catalog.ts';
import type { Manifest } from '../format/manifest.ts';
import { describeMark, type Mark } from '../format/names.ts';
import type { LogRecord } from '../format/records.ts';
import type { ArchiveReader, ReadSpan } from './archive-reader.ts';
import type { RestorePlan } from './plan.ts';

/** The state that entries are applied to. */
export interface PlaybackState {
  readonly revision: number;
  apply(record: LogRecord): void;
  /** Called between objects, so that writes can reach the disk. */
  drain(): Promise<void>;
}

export interface BaseContents {
  readonly clusterId: bigint;
  readonly manifest: Manifest;
  readonly v2: Uint8Array;
  /** The bbolt file. */
  readonly store: AsyncIterable<Uint8Array>;
}

export interface PlaybackOptions<State> {
  load(base: BaseContents): Promise<State>;
  /** Called for a base that cannot be read. Playback then tries an earlier base, which leads to the same state. */
  onBadBase(error: ArchiveError): void;
}

export class Playback<State extends PlaybackState> {
  readonly state: State;
  readonly span: ReadSpan;
  readonly #objects: AsyncGenerator<readonly LogRecord[]>;
  #records: readonly LogRecord[] = [];
  #at = 0;
  #mark: Mark;

  private constructor(reader: ArchiveReader, span: ReadSpan, { point }: Manifest, state: State) {
    this.state = state;
    this.span = span;
    this.#objects = reader.records(span, point);
    this.#mark = point;
  }

  /** Loads the nearest base that can be read. @throws ArchiveError (rejects) */
  static async open<State extends PlaybackState>(
    reader: ArchiveReader,
    { span, bases }: Pick<RestorePlan, 'span' | 'bases'>,
    options: PlaybackOptions<State>,
  ): Promise<Playback<State>> {
    for (let at = 0; ; at++) {
      try {
        const contents = await readBase(reader, span, bases[at] as Base);
        return new Playback(reader, span, contents.manifest, await options.load(contents));
      } catch (error) {
        if (!(error instanceof ArchiveError) || error.code === 'UNAVAILABLE') throw error;
        if (at + 1 < bases.length && error.code !== 'KEY') options.onBadBase(error);
        else
          throw new ArchiveError(
            error.code,
            `${error.message}. Without it, there is no restorable point here`,
          );
      }
    }
  }

  /** The last entry that was applied. */
  get mark(): Mark {
    const { index, wallMs } = this.#mark;
    return { index, wallMs, revision: this.state.revision };
  }

  /**
   * After `advance` to a time: whether the next entry was archived while a restart replayed it. Its
   * timestamp is then that of the restart, and the write may be much older.
   */
  get isNextUndated(): boolean {
    return this.#records[this.#at]?.revision === 0;
  }

  /** May be called again with a later point. @throws ArchiveError (rejects), which names the last restorable point */
  async advance(
    until: Pick<RestorePlan, 'isReached' | 'isBeyond'>,
    applied?: (mark: Mark) => void,
  ): Promise<void> {
    try {
      for (let mark = this.mark; !until.isReached(mark);) {
        const record = this.#records[this.#at] ?? (await this.#nextObject());
        if (record === undefined || until.isBeyond(record)) return;
        this.#apply(record);
        mark = this.mark;
        applied?.(mark);
      }
    } catch (error) {
      if (!(error instanceof ArchiveError) || error.code === 'UNAVAILABLE') throw error;
      const { index, revision, wallMs } = this.#mark;
      const last = describeMark({ index, wallMs, revision: revision || this.state.revision });
      throw new ArchiveError(error.code, `${error.message}. The last restorable point is ${last}`);
    }
  }

  async #nextObject(): Promise<LogRecord | undefined> {
    await this.state.drain();
    const next = await this.#objects.next();
    this.#records = next.done === true ? [] : next.value;
    this.#at = 0;
    return this.#records[0];
  }

  #apply(record: LogRecord): void {
    this.state.apply(record);
    const { revision } = this.state;
    if (record.revision !== 0 && record.revision !== revision) {
      throw new ArchiveError(
        'DAMAGED',
        `entry ${record.index} of span ${this.span.id} led to revision ${record.revision} in the cluster, but to ${revision} in the replay`,
      );
    }
    this.#mark = record;
    this.#at++;
  }
}

async function readBase(reader: ArchiveReader, { clusterId }: ReadSpan, base: Base): Promise<BaseContents> {
  const manifest = await reader.manifest(base);
  const parts = reader.parts(base);
  const v2: Buffer[] = [];
  for (let sizeBytes = 0; sizeBytes < manifest.v2Bytes; sizeBytes += (v2.at(-1) as Buffer).length) {
    const part = await parts.next();
    if (part.done === true) throw damaged(`${base.stem}.manifest`, 'names more data than its parts hold');
    v2.push(part.value);
  }
  return { clusterId, manifest, v2: Buffer.concat(v2), store: parts };
}
