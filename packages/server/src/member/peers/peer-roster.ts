// Adds and removes peer connections as the membership changes, and stops this member after its own removal.
import { type Clock, hex64 } from '@quorate/base';
import type { ServerConfig } from '../../config/index.ts';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type { Logger } from '../../contracts/logger.ts';
import type { PeerTransport } from '../../contracts/transport.ts';
import type { Cluster } from '../../state/membership/cluster.ts';
import { removedFromCluster } from '../../state/membership/removed.ts';
import type { Elections } from '../leadership/elections.ts';
import { REMOVED_EXIT_TIMEOUT_MS } from '../limits.ts';
import type { MembershipListener } from '../log/state-machine.ts';
import type { MemberContext } from '../member-parts.ts';
import type { Shutdown } from '../shutdown.ts';
import type { Statistics } from '../statistics.ts';

export interface PeerRosterOptions {
  readonly cluster: Cluster;
  readonly transport: PeerTransport;
  readonly statistics: Statistics;
  readonly elections: Elections;
  readonly shutdown: Shutdown;
  readonly lifecycle: MemberContext['lifecycle'];
  readonly clock: Clock;
  readonly logger: Logger;
  readonly settings: ServerConfig;
}

export class PeerRoster implements MembershipListener {
  readonly #options: PeerRosterOptions;

  constructor(options: PeerRosterOptions) {
    this.#options = options;
  }

  /** Connects to the members that are known at the start. */
  start(): void {
    for (const member of this.#options.cluster.members()) this.#connect(member);
  }

  memberAdded(member: ClusterMember): void {
    const { cluster, logger } = this.#options;
    this.#connect(member);
    logger.info('added member', {
      'cluster-id': hex64(cluster.clusterId),
      'local-member-id': hex64(cluster.localId),
      'added-peer-id': hex64(member.id),
      'added-peer-peer-urls': member.peerURLs,
    });
  }

  memberUpdated(member: ClusterMember): void {
    const { cluster, transport } = this.#options;
    if (member.id !== cluster.localId) transport.updatePeer(member.id, member.peerURLs);
  }

  memberPromoted(id: bigint): void {
    this.#options.logger.info('promoted a learner to a voter', { 'promoted-member-id': hex64(id) });
  }

  memberRemoved(id: bigint): void {
    const { cluster, transport, statistics, elections, shutdown, clock, logger, settings } = this.#options;
    logger.info('removed member', { 'removed-remote-peer-id': hex64(id) });
    statistics.forget(id);
    transport.removePeer(id);
    if (id !== cluster.localId) {
      elections.peerRemoved(id);
      return;
    }
    // A removed leader stays until the others have learned of the commit, then transfers leadership.
    clock.setTimer(2 * settings.heartbeatIntervalMs, () => elections.resign());
    // Normally a peer reports the removal once it has applied it. Until then the peers may need this member's vote: in a
    // cluster of two, the remaining member cannot otherwise learn that the removal is committed.
    const exit = clock.setTimer(REMOVED_EXIT_TIMEOUT_MS, () => shutdown.fail(removedFromCluster()));
    this.#options.lifecycle.onStopping(() => exit.cancel());
  }

  #connect(member: ClusterMember): void {
    const { cluster, transport } = this.#options;
    if (member.id !== cluster.localId) transport.addPeer(member.id, member.peerURLs);
  }
}
