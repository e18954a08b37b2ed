// Follows a member's WAL on its disk. It parses the records itself, so that a bug in the product's reader cannot hide one in the writer.
import { crc32c } from '@quorate/host';
import { DecodeError, Entry, HardState, WalRecord, WalSnapshot } from '@quorate/proto';
import type { SimDisk } from '../../../sim-disk.ts';
import type { SimContent } from '../../../sim-disk-content.ts';
import { EMPTY_LOG, type LogTree, type Position } from './log-tree.ts';

const WAL_DIRECTORY = '/data/member/wal';
const RecordType = { entry: 2, state: 3, crc: 4, snapshot: 5 } as const;
const LENGTH_BYTES = 8;
const MAX_RECORD_BYTES = 1 << 20;

/** What a restart would find. */
export interface LogState {
  readonly term: number;
  readonly vote: bigint;
  readonly commit: number;
  readonly log: Position;
}

/** `log` is the log before the entry is written. */
export type OnEntry = (entry: Entry, log: Position) => void;

export class WalTail {
  written: LogState = { term: 0, vote: 0n, commit: 0, log: EMPTY_LOG };
  synced = this.written;
  /** The snapshot that was recorded last. */
  snapshot: Position = EMPTY_LOG;
  readonly #disk: SimDisk;
  readonly #tree: LogTree;
  readonly #unsynced: { readonly state: LogState; isDurable(): boolean }[] = [];
  /** The recorded snapshots that the commit index has not reached yet. A snapshot takes effect only once it has. */
  #snapshots: Position[] = [];
  #name = '';
  #segment: SimContent | undefined;
  #offset = 0;
  #mark = 0;
  #crc = 0;

  /** Reads the WAL that a process has recovered. All of it counts as synced, because recovery syncs it. */
  constructor(disk: SimDisk, tree: LogTree, onEntry: OnEntry) {
    this.#disk = disk;
    this.#tree = tree;
    this.readNewSegments(onEntry);
    this.#unsynced.length = 0;
    this.synced = this.written;
  }

  readNewSegments(onEntry: OnEntry): void {
    for (const name of this.#disk.list(WAL_DIRECTORY)) {
      if (!name.endsWith('.wal') || name <= this.#name) continue;
      this.#name = name;
      this.#segment = this.#disk.contentOf(`${WAL_DIRECTORY}/${name}`);
      this.#offset = this.#mark = 0;
      this.readNewRecords(onEntry);
    }
  }

  readNewRecords(onEntry: OnEntry): void {
    const segment = this.#segment;
    if (segment === undefined || segment.mark === this.#mark) return;
    for (let record = this.#next(segment); record !== undefined; record = this.#next(segment))
      this.#take(record, onEntry);
    const [from, to] = [this.#mark, segment.mark];
    this.#mark = to;
    this.#unsynced.push({ state: this.written, isDurable: () => segment.isDurable(from, to) });
  }

  noteSync(): void {
    while (this.#unsynced[0]?.isDurable() === true) this.synced = this.#unsynced.shift()!.state;
  }

  #take({ type, data }: WalRecord, onEntry: OnEntry): void {
    let { term, vote, commit, log } = this.written;
    if (type === RecordType.entry) {
      const entry = Entry.decode(data);
      onEntry(entry, log);
      log = { index: entry.index, term: entry.term };
    } else if (type === RecordType.state) ({ term, vote, commit } = HardState.decode(data));
    else if (type === RecordType.snapshot) {
      this.snapshot = WalSnapshot.decode(data);
      this.#snapshots.push(this.snapshot);
    }
    for (const snapshot of this.#snapshots)
      if (snapshot.index <= commit && !this.#tree.contains(log, snapshot)) log = snapshot;
    if (this.#snapshots.length > 0) this.#snapshots = this.#snapshots.filter(({ index }) => index > commit);
    this.written = { term, vote, commit, log };
  }

  /** Undefined at the end, and at a record that is torn or damaged. */
  #next(segment: SimContent): WalRecord | undefined {
    const header = read(segment, this.#offset, LENGTH_BYTES);
    const length = header.length === LENGTH_BYTES ? header.readUInt32LE() : 0;
    if (length === 0 || length > MAX_RECORD_BYTES) return undefined;
    try {
      const record = WalRecord.decode(read(segment, this.#offset + LENGTH_BYTES, length));
      if (record.type !== RecordType.crc && record.crc !== crc32c(record.data, this.#crc)) return undefined;
      this.#crc = record.crc;
      this.#offset += LENGTH_BYTES + length + (header.readUInt8(7) & 7);
      return record;
    } catch (error) {
      if (error instanceof DecodeError) return undefined;
      throw error;
    }
  }
}

function read(content: SimContent, position: number, length: number): Buffer {
  const bytes = Buffer.allocUnsafe(length);
  return bytes.subarray(0, content.read(bytes, 0, length, position));
}
