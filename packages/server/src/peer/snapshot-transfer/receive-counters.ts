// Counters of received snapshots, for the metrics page. They survive the in-process restart that installs a snapshot.
import { DISK_BOUNDS, exponentialBounds, Histogram } from '../../logging/histogram.ts';

/** The counters for one sender. */
export class SenderCounters {
  receiving = 0;
  received = 0;
  failed = 0;
  readonly durations = new Histogram(exponentialBounds(0.1, 2, 10));
}

export class SnapshotReceiveCounters {
  /** By sender ID. */
  readonly senders = new Map<string, SenderCounters>();
  readonly fileSaves = new Histogram(exponentialBounds(0.1, 2, 10));
  readonly fileSyncs = new Histogram(DISK_BOUNDS);
  /** Snapshots that are being staged. */
  staging = 0;

  get isReceiving(): boolean {
    for (const { receiving } of this.senders.values()) if (receiving > 0) return true;
    return false;
  }

  sender(id: string): SenderCounters {
    let counters = this.senders.get(id);
    if (counters === undefined) {
      counters = new SenderCounters();
      this.senders.set(id, counters);
    }
    return counters;
  }
}
