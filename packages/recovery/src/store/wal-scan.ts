/** Reads a WAL in two passes, so that a large or damaged one can be listed without loading it. */
import { nodeDisk } from '@quorate/host';
import { Entry, HardState, WalMetadata } from '@quorate/proto';
import { inspectWal, WalError } from '@quorate/storage';

export interface WalScan {
  metadata: WalMetadata;
  hardState: HardState;
  lastIndex: number;
  /** Runs of entries with increasing indexes. A later leader overwrote the entries of each run from its `endIndex` on. */
  readonly runs: { count: number; endIndex: number }[];
  /** Why the WAL could not be read to its end. */
  damage: WalError | undefined;
}

export function scanWal(directory: string): WalScan {
  let run = { count: 0, endIndex: Number.POSITIVE_INFINITY };
  const scan: WalScan = {
    metadata: WalMetadata.create(),
    hardState: HardState.create(),
    lastIndex: 0,
    runs: [run],
    damage: undefined,
  };
  try {
    for (const { type, data } of inspectWal(nodeDisk, directory)) {
      if (type === 'metadata') scan.metadata = WalMetadata.decode(data);
      else if (type === 'state') scan.hardState = HardState.decode(data);
      else if (type === 'entry') {
        const { index } = Entry.decode(data);
        if (index <= scan.lastIndex) {
          for (const earlier of scan.runs) earlier.endIndex = Math.min(earlier.endIndex, index);
          run = { count: 0, endIndex: Number.POSITIVE_INFINITY };
          scan.runs.push(run);
        }
        run.count++;
        scan.lastIndex = index;
      }
    }
  } catch (error) {
    if (!(error instanceof WalError)) throw error;
    scan.damage = error;
  }
  return scan;
}

/** The entries that the scan saw and that were not overwritten. */
export function* currentEntries(directory: string, { runs }: WalScan): Generator<Entry, void, void> {
  const records = inspectWal(nodeDisk, directory);
  try {
    for (const { count, endIndex } of runs) {
      for (let left = count; left > 0;) {
        const { done, value } = records.next();
        if (done === true) return;
        if (value.type !== 'entry') continue;
        left--;
        const entry = Entry.decode(value.data);
        if (entry.index < endIndex) yield entry;
      }
    }
  } finally {
    records.return();
  }
}
