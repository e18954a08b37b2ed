// Traffic counters of one peer, for the metrics page.
import { exponentialBounds, Histogram } from '../logging/histogram.ts';

export class PeerCounters {
  bytesSent = 0;
  bytesReceived = 0;
  sendFailures = 0;
  receiveFailures = 0;
  disconnections = 0;
  snapshotsSent = 0;
  snapshotSendFailures = 0;
  snapshotsSending = 0;
  dropsLargePackets = false;
  readonly snapshotSends = new Histogram(exponentialBounds(0.1, 2, 10));
  readonly roundTrips = new Histogram(exponentialBounds(0.0001, 2, 16));
}
