// The log driver's rules, checked against the bytes in the WAL. A broken rule does damage only if the power fails within a
// few milliseconds; these checks fail on the step itself.
import { Entry, HardState, WalRecord } from '@quorate/proto';
import { EntryType, type Ready } from '@quorate/raft';
import type { SimDisk } from '../../sim-disk.ts';
import type { Report } from '../violation.ts';
import { describePosition, type Position } from './raft/log-tree.ts';
import type { NodeState } from './raft/step.ts';

const WAL_DIRECTORY = '/data/member/wal';
const ENTRY_RECORD = 2;
const STATE_RECORD = 3;
const LENGTH_BYTES = 8;

interface LogState {
  term: number;
  vote: bigint;
  commit: number;
  last: Position;
}

/** Follows the WAL as it grows. It parses the records itself, so that a bug in the product's reader cannot hide one in the writer. */
class WalTail {
  readonly #disk: SimDisk;
  #segment: string;
  #offset = 0;

  constructor(disk: SimDisk) {
    this.#disk = disk;
    this.#segment = this.#segments().at(-1) ?? '';
  }

  /** Applies the records that were written since the last call. @returns whether all of them are synced */
  readInto(state: LogState): boolean {
    let isSynced = true;
    for (const segment of this.#segments()) {
      if (segment < this.#segment) continue;
      if (segment > this.#segment) this.#offset = 0;
      this.#segment = segment;
      const path = `${WAL_DIRECTORY}/${segment}`;
      isSynced &&= this.#disk.isSynced(path);
      for (let record = this.#next(path); record !== undefined; record = this.#next(path)) {
        if (record.type === STATE_RECORD) Object.assign(state, HardState.decode(record.data));
        else if (record.type === ENTRY_RECORD) state.last = Entry.decode(record.data);
      }
    }
    return isSynced;
  }

  #segments(): string[] {
    return this.#disk.list(WAL_DIRECTORY).filter((name) => name.endsWith('.wal'));
  }

  #next(path: string): WalRecord | undefined {
    const header = this.#disk.peek(path, this.#offset, LENGTH_BYTES);
    const length = header.length === LENGTH_BYTES ? header.readUInt32LE() : 0;
    if (length === 0) return undefined;
    const record = WalRecord.decode(this.#disk.peek(path, this.#offset + LENGTH_BYTES, length));
    this.#offset += LENGTH_BYTES + length + (header.readUInt8(7) & 7);
    return record;
  }
}

/** One per process. */
export class LogDriverChecker {
  readonly #tail: WalTail;
  readonly #report: Report;
  /** What the WAL holds, synced or not. */
  readonly #written: LogState;
  /** What Raft has handed out to be written. */
  #expected: Omit<LogState, 'commit'>;
  /** Entries up to here are synced, and no later write replaces them. */
  #syncedIndex: number;
  #syncedCommit: number;
  /** The indexes of membership changes that were handed out and are not applied yet. */
  readonly #changes: number[] = [];
  /** Installing a snapshot takes several syncs and ends in a restart, which the persistence checker judges. */
  #isInstallingSnapshot = false;

  constructor(disk: SimDisk, { term, vote, committed, log }: NodeState, report: Report) {
    this.#report = report;
    this.#tail = new WalTail(disk);
    this.#written = { term, vote, commit: committed, last: log };
    this.#tail.readInto({ ...this.#written });
    this.#expected = { term, vote, last: log };
    this.#syncedIndex = log.index;
    this.#syncedCommit = committed;
  }

  ready({ hardState, entries, committedEntries, snapshot }: Ready): void {
    const { term, vote } = hardState ?? this.#expected;
    this.#expected = { term, vote, last: entries.at(-1) ?? this.#expected.last };
    if (entries[0] !== undefined) this.#syncedIndex = Math.min(this.#syncedIndex, entries[0].index - 1);
    for (const { type, index } of committedEntries)
      if (type !== EntryType.EntryNormal) this.#changes.push(index);
    this.#isInstallingSnapshot ||= snapshot !== undefined;
  }

  /** A sync of the WAL has ended. It must cover everything that Raft has handed out. */
  synced(): void {
    if (this.#isInstallingSnapshot) return;
    const [written, { term, vote, last }] = [this.#written, this.#expected];
    if (!this.#tail.readInto(written)) this.#report('log-driver', 'ends a sync while records are unsynced');
    if (written.term !== term || written.vote !== vote)
      this.#report('log-driver', `syncs a WAL without its term ${term} or its vote`);
    if (written.last.index !== last.index || written.last.term !== last.term)
      this.#report('log-driver', `syncs a WAL that does not end with ${describePosition(last)}`);
    this.#syncedIndex = written.last.index;
    this.#syncedCommit = written.commit;
  }

  applied(index: number): void {
    if (this.#isInstallingSnapshot) return;
    if (index > this.#syncedIndex) this.#report('log-driver', `applies entry ${index} before it is synced`);
    while ((this.#changes[0] ?? Number.POSITIVE_INFINITY) <= index) {
      const change = this.#changes.shift() as number;
      if (change > this.#syncedCommit)
        this.#report('log-driver', `applies membership change ${change} before its commit is synced`);
    }
  }

  /** `etcdutl` and `--force-new-cluster` trust entries only up to the commit index in the WAL, so an idle member writes it. */
  expectCommitWritten(index: number): void {
    this.#tail.readInto(this.#written);
    if (this.#written.commit < index) this.#report('log-driver', `never writes its commit index ${index}`);
  }
}
