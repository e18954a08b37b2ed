// Membership requests: what must hold before one is proposed, and the conf change it becomes.
import { type Clock, errors, FatalError, utf8Bytes } from '@quorate/base';
import { ConfChange } from '@quorate/proto';
import { ConfChangeType, type Consensus } from '@quorate/raft';
import type { ServerConfig } from '../../config/index.ts';
import type { RaftOp } from '../../contracts/member-api.ts';
import type { PeerTransport } from '../../contracts/transport.ts';
import type { Cluster } from '../../state/membership/cluster.ts';
import { encodeMember, encodePromotion, newMember } from '../../state/membership/cluster-member.ts';
import { parseMemberUrls } from '../../state/membership/urls.ts';
import { parseVersion } from '../../state/membership/version.ts';
import { HEALTHY_SINCE_MS, LEARNER_READY_SHARE } from '../limits.ts';
import type { MemberContext } from '../member-parts.ts';

export type MembershipOp = Extract<RaftOp, { kind: `member${string}` }>;

export function isMembershipOp(op: { readonly kind: string }): op is MembershipOp {
  return op.kind.startsWith('member');
}

export interface MembershipChangesOptions extends Pick<MemberContext, 'witness'> {
  readonly cluster: Cluster;
  readonly node: Consensus;
  readonly transport: PeerTransport;
  readonly clock: Clock;
  readonly settings: Pick<ServerConfig, 'strictReconfigCheck'>;
}

export class MembershipChanges {
  readonly #cluster: Cluster;
  readonly #node: Consensus;
  readonly #transport: PeerTransport;
  readonly #clock: Clock;
  readonly #strict: boolean;
  readonly #witness: MemberContext['witness'];

  constructor(options: MembershipChangesOptions) {
    this.#cluster = options.cluster;
    this.#node = options.node;
    this.#transport = options.transport;
    this.#clock = options.clock;
    this.#strict = options.settings.strictReconfigCheck;
    this.#witness = options.witness;
  }

  /**
   * The conf change of a request.
   * @throws EtcdError memberBadUrls, memberNotFound, memberNotEnoughStarted, unhealthy, notLeader, learnerNotReady
   */
  prepare(op: MembershipOp, requestId: bigint): ConfChange {
    const change = this.#changeOf(op, requestId);
    if (this.#node.isLeader && this.#witness()?.wouldLoseQuorum(change) === true) throw errors.unhealthy;
    return change;
  }

  #changeOf(op: MembershipOp, requestId: bigint): ConfChange {
    switch (op.kind) {
      case 'memberAdd': {
        const { isLearner } = op.request;
        const peerURLs = checkedUrls(op.request.peerURLs, this.#cluster.clusterVersion());
        const addedAtSeconds = this.#clock.wallMs() / 1000;
        const member = newMember('', peerURLs, '', { addedAtSeconds, isLearner });
        if (this.#strict) this.#mayAdd(isLearner);
        return ConfChange.create({
          ID: requestId,
          type: isLearner ? ConfChangeType.ConfChangeAddLearnerNode : ConfChangeType.ConfChangeAddNode,
          nodeID: member.id,
          context: utf8Bytes(encodeMember(member)),
        });
      }
      case 'memberRemove':
        if (this.#strict) this.#mayRemove(op.request.id);
        return ConfChange.create({
          ID: requestId,
          type: ConfChangeType.ConfChangeRemoveNode,
          nodeID: op.request.id,
        });
      case 'memberUpdate': {
        const peerURLs = checkedUrls(op.request.peerURLs, this.#cluster.clusterVersion());
        const { id } = op.request;
        const member = this.#cluster.member(id);
        // Up to 3.4, members take the learner flag from the entry, so the member must be known here. Otherwise apply decides
        // whether it exists.
        if (member === undefined && !this.#cluster.usesV3Entries()) throw errors.memberNotFound;
        // A leader treats an entry with ID 0 as malformed, and would drop the whole batch of forwarded proposals.
        if (id === 0n) throw errors.memberNotFound;
        const isLearner = member?.isLearner ?? false;
        const context = encodeMember({ id, name: '', peerURLs, clientURLs: [], isLearner });
        return ConfChange.create({
          ID: requestId,
          type: ConfChangeType.ConfChangeUpdateNode,
          nodeID: id,
          context: utf8Bytes(context),
        });
      }
      case 'memberPromote':
        if (!('isCaughtUp' in op.request)) this.#checkProgress(op.request.id);
        if (this.#strict && !this.#cluster.isReadyToPromote()) throw errors.memberNotEnoughStarted;
        return ConfChange.create({
          ID: requestId,
          type: ConfChangeType.ConfChangeAddNode,
          nodeID: op.request.id,
          context: utf8Bytes(encodePromotion(op.request.id)),
        });
    }
  }

  #mayAdd(isLearner: boolean): void {
    if (!isLearner && !this.#cluster.isReadyToAddVoter()) throw errors.memberNotEnoughStarted;
    // As in etcd 3.7: the connected voters must be a quorum with the new member counted as down. A lone voter may grow.
    const voters = this.#cluster.votingMembers().length;
    if (voters > 1 && 2 * this.#connectedVoters() <= voters + 1) throw errors.unhealthy;
  }

  #mayRemove(id: bigint): void {
    if (this.#cluster.member(id)?.isLearner === true) return;
    if (!this.#cluster.isReadyToRemoveVoter(id)) throw errors.memberNotEnoughStarted;
    // A member that is down is no part of the active quorum.
    const isSelf = id === this.#cluster.localId;
    if (!isSelf && this.#transport.activeSinceMs(id) === undefined) return;
    const voters = this.#cluster.votingMembers().length;
    if (this.#connectedVoters() - 1 < 1 + Math.floor((voters - 1) / 2)) throw errors.unhealthy;
  }

  #checkProgress(id: bigint): void {
    const progress = this.#node.replication();
    if (progress.length === 0) throw errors.notLeader;
    const learner = progress.find((member) => member.id === id);
    const leader = progress.find((member) => member.id === this.#node.id);
    if (
      learner !== undefined &&
      leader !== undefined &&
      learner.acknowledged < leader.acknowledged * LEARNER_READY_SHARE
    ) {
      throw errors.learnerNotReady;
    }
  }

  /** Voters connected for long enough, this member included. */
  #connectedVoters(): number {
    const before = this.#clock.nowMs() - HEALTHY_SINCE_MS;
    return this.#cluster.votingMembers().filter((member) => {
      if (member.id === this.#cluster.localId) return true;
      const since = this.#transport.activeSinceMs(member.id);
      return since !== undefined && since <= before;
    }).length;
  }
}

function checkedUrls(urls: readonly string[], clusterVersion: string | undefined): string[] {
  // Older Go members crash when they apply a peer URL that is not host:port.
  const allowSocketPaths = (parseVersion(clusterVersion ?? '')?.minor ?? 0) >= 6;
  try {
    return parseMemberUrls(urls, { allowSocketPaths });
  } catch (error) {
    if (error instanceof FatalError) throw errors.memberBadUrls;
    throw error;
  }
}
