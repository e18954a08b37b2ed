// etcd_network_*: client metrics come from the wire layer's counters, and peer metrics from the transport's.
import { hex64 } from '@quorate/base';
import type { WireServer } from '@quorate/wire';
import type { PeerCounters } from '../../../peer/peer-counters.ts';
import type { RelayedWait } from '../../../peer/requests/relayed-wait.ts';
import type {
  SenderCounters,
  SnapshotReceiveCounters,
} from '../../../peer/snapshot-transfer/receive-counters.ts';
import type { Exposition, Sample } from './exposition.ts';

/** A member that this one talks to. */
export interface PeerView {
  readonly id: bigint;
  readonly isActive: boolean;
  readonly counters: PeerCounters;
  readonly wait?: RelayedWait | undefined;
}

/** What the page needs of the network. */
export interface NetworkView {
  readonly memberId: bigint;
  /** The servers that serve gRPC. */
  servers(): readonly WireServer[];
  peers(): readonly PeerView[];
  readonly snapshots: SnapshotReceiveCounters;
}

export function addNetworkMetrics(page: Exposition, network: NetworkView): void {
  const clients = (read: (stats: ReturnType<WireServer['stats']>) => number): number =>
    network.servers().reduce((sum, server) => sum + read(server.stats()), 0);
  page.counter('etcd_network_client_grpc_received_bytes_total', 'Bytes of gRPC messages from clients.', () =>
    clients((stats) => stats.grpcBytesReceived),
  );
  page.counter('etcd_network_client_grpc_sent_bytes_total', 'Bytes of gRPC messages to clients.', () =>
    clients((stats) => stats.grpcBytesSent),
  );
  page.gauge('quorate_client_connections', 'Open client connections.', () =>
    clients((stats) => stats.connections),
  );
  page.gauges(
    'quorate_client_connections_limit',
    'The most client connections; those of peers count against it too.',
    () =>
      network.servers().length === 0
        ? []
        : [[{}, Math.min(...network.servers().map((server) => server.stats().connectionLimit))]],
  );
  page.gauge('quorate_client_probe_connections', 'Open client connections beyond the limit.', () =>
    clients((stats) => stats.probeConnections),
  );
  page.counter('quorate_client_connections_refused_total', 'Client connections refused at the limit.', () =>
    clients((stats) => stats.connectionsRefused),
  );

  const local = hex64(network.memberId);
  const pairs = (read: (peer: PeerView) => number) => (): Sample[] =>
    network.peers().map((peer) => [{ Local: local, Remote: hex64(peer.id) }, read(peer)]);
  const by =
    (label: 'From' | 'To', read: (counters: PeerCounters) => number, always: boolean) => (): Sample[] =>
      network
        .peers()
        .map((peer): Sample => [{ [label]: hex64(peer.id) }, read(peer.counters)])
        .filter(([, value]) => always || value > 0);

  page.gauges(
    'etcd_network_known_peers',
    'Known peers.',
    pairs(() => 1),
  );
  page.gauges(
    'etcd_network_active_peers',
    'Active peer connections.',
    pairs((peer) => (peer.isActive ? 1 : 0)),
  );
  page.counters('etcd_network_disconnected_peers_total', 'Total peer disconnections.', () =>
    pairs((peer) => peer.counters.disconnections)().filter(([, value]) => value > 0),
  );
  page.counters(
    'etcd_network_peer_sent_bytes_total',
    'Bytes sent to peers.',
    by('To', (counters) => counters.bytesSent, true),
  );
  page.counters(
    'etcd_network_peer_received_bytes_total',
    'Bytes received from peers.',
    by('From', (counters) => counters.bytesReceived, true),
  );
  page.counters(
    'etcd_network_peer_sent_failures_total',
    'Messages that could not be sent to peers.',
    by('To', (counters) => counters.sendFailures, false),
  );
  page.counters(
    'etcd_network_peer_received_failures_total',
    'Total failed peer streams.',
    by('From', (counters) => counters.receiveFailures, false),
  );
  page.gauges(
    'quorate_peer_drops_large_packets',
    'Whether small packets reach the peer while large ones do not.',
    by('To', (counters) => Number(counters.dropsLargePackets), true),
  );
  page.gauges(
    'quorate_peer_waiting',
    'A peer that runs but does not serve clients, with its own state and reason.',
    () =>
      network.peers().flatMap(({ id, wait }): Sample[] => (wait ? [[{ To: hex64(id), ...wait }, 1]] : [])),
  );
  page.histograms('etcd_network_peer_round_trip_time_seconds', 'Peer round-trip time in seconds.', () =>
    network.peers().map((peer) => [{ To: hex64(peer.id) }, peer.counters.roundTrips] as const),
  );
  page.counters(
    'etcd_network_snapshot_send_success',
    'Snapshots sent to peers.',
    by('To', (counters) => counters.snapshotsSent, false),
  );
  page.counters(
    'etcd_network_snapshot_send_failures',
    'Snapshots that could not be sent to peers.',
    by('To', (counters) => counters.snapshotSendFailures, false),
  );
  page.gauges(
    'etcd_network_snapshot_send_inflights_total',
    'Snapshots being sent to peers.',
    by('To', (counters) => counters.snapshotsSending, false),
  );
  page.histograms(
    'etcd_network_snapshot_send_total_duration_seconds',
    'Time to send snapshots to peers.',
    () =>
      network
        .peers()
        .filter((peer) => peer.counters.snapshotsSent > 0)
        .map((peer) => [{ To: hex64(peer.id) }, peer.counters.snapshotSends] as const),
  );
  addReceivedSnapshots(page, network.snapshots);
}

function addReceivedSnapshots(page: Exposition, snapshots: SnapshotReceiveCounters): void {
  const from = (read: (sender: SenderCounters) => number) => (): Sample[] =>
    [...snapshots.senders].map(([id, sender]) => [{ From: id }, read(sender)]);
  page.counters(
    'etcd_network_snapshot_receive_success',
    'Snapshots received from peers.',
    from((sender) => sender.received),
  );
  page.counters(
    'etcd_network_snapshot_receive_failures',
    'Total failures to receive a snapshot.',
    from((sender) => sender.failed),
  );
  page.gauges(
    'etcd_network_snapshot_receive_inflights_total',
    'Snapshots being received from peers.',
    from((sender) => sender.receiving),
  );
  page.histograms('etcd_network_snapshot_receive_total_duration_seconds', 'Time to receive snapshots.', () =>
    [...snapshots.senders].map(([id, sender]) => [{ From: id }, sender.durations] as const),
  );
  page.histogram(
    'etcd_snap_db_save_total_duration_seconds',
    'Time to save a received database snapshot, in seconds.',
    snapshots.fileSaves,
  );
  page.histogram(
    'etcd_snap_db_fsync_duration_seconds',
    'Fsync latency of received database snapshots, in seconds.',
    snapshots.fileSyncs,
  );
  page.gauge(
    'etcd_server_snapshot_apply_in_progress_total',
    'Whether a snapshot is being installed.',
    () => snapshots.staging,
  );
}
