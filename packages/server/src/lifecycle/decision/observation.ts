// What is known of a process without usable data, and what `decide` may say of it.
import { hex64 } from '@quorate/base';
import { compareHistories, type FoundedCluster, type History } from '@quorate/storage';
import type { ClusterMember } from '../../contracts/cluster-member.ts';
import type {
  MemberStanding,
  OpenedIdentity,
  Permits,
  Roster,
  Standing,
  UnusableData,
} from '../../contracts/healing.ts';
import type { RecoveryPoint } from '../../contracts/peer-report.ts';
import { hasStarted } from '../../datadir/evidence/authority.ts';
import type { Step } from '../../datadir/evidence/gate.ts';
import { areSiblings } from '../../datadir/evidence/history-rules.ts';
import { type LastWrites, pointFor } from '../../datadir/evidence/unrecovered-writes.ts';
import { abilityIn, votersOf } from '../working-voters.ts';

export interface Peer {
  readonly urls: readonly string[];
  /**
   * `own`: this member's URLs. `founder`: in the configuration. `learned`: lists such a peer, and is listed by one or has dialled this member.
   * `hearsay`: named only by data that may have been copied from another cluster. It is asked, but never joined.
   */
  readonly role: 'own' | 'founder' | 'learned' | 'hearsay';
  readonly standing: Standing;
  /** Its most recent response to this process, if it is silent now. */
  readonly lastResponse?: Standing | undefined;
}

export interface RunningPeer extends Peer {
  readonly standing: MemberStanding;
}

/** What --join knows, which permits a member to add itself as a learner. */
export interface Enrolment {
  /** The response of the client URLs, or why there is none. */
  readonly roster: Roster | { readonly problem: string; readonly isPermanent: boolean };
  /** The learner that an earlier attempt has added. All files in the data directory then belong to it. */
  readonly unfinished: OpenedIdentity | undefined;
  readonly files: 'none' | 'store' | 'log';
  readonly dataDir: string;
}

export interface Observation extends Permits {
  readonly enrolment?: Enrolment | undefined;
  readonly name: string;
  readonly token: string;
  /** Why this member's data cannot be used. Undefined if it has none. */
  readonly unusable: UnusableData | undefined;
  /** The history of that data, if it is known. */
  readonly history: History | undefined;
  /** The member to which that data belongs, if it is known. */
  readonly formerId?: bigint | undefined;
  /** What its WAL holds, if a peer has reported a recovery and the WAL can be read. */
  readonly writes?: (LastWrites & { readonly memberId: bigint }) | undefined;
  /** Advice that tells the operator how to keep or discard `writes`. */
  readonly choice?: string;
  /** This member's --max-learners. */
  readonly maxLearners?: number | undefined;
  /** An automatic join of this data directory is unfinished. */
  readonly isJoining?: boolean;
  /** The identity in a WAL that has no entries yet. */
  readonly held?: OpenedIdentity | undefined;
  readonly clusterVersionLimit?: string | undefined;
  /** The member that last served in that directory. Undefined for a copy. */
  readonly diskOwner?: bigint | undefined;
  /** The step that makes a copied data directory count as the original. */
  readonly clearHome?: string;
  /** The clusters whose members have dialled this process. */
  readonly dialledBy?: readonly bigint[];
  /** The cluster that the configuration describes, or the reason why this member cannot found one. */
  readonly plan: FoundedCluster | string;
  readonly peers: readonly Peer[];
  /** The survey that ended before this one began. */
  readonly previous: readonly Peer[];
  /** Whether the members of an existing cluster have had time to dial this one. */
  readonly hasListened: boolean;
  /** Whether the peers have had time to elect a leader since the last of them began to respond. */
  readonly hasWaited?: boolean;
  /** The last refusal because a peer had listed this member as started. */
  readonly lostData?: string | undefined;
  readonly archive: 'unknown' | 'empty' | 'holds data';
}

export type Removal = Extract<Step, { step: 'remove a member' }>;

export type Decision =
  | { readonly action: 'found'; readonly cluster: FoundedCluster; readonly foundedWith: readonly string[] }
  /** Remove `replaces` through one of `via`, then join as a learner. */
  | {
      readonly action: 'join';
      readonly via: readonly RunningPeer[];
      readonly replaces: readonly Removal[];
      readonly setAside?: Step;
    }
  /** Start as a member that an operator has added. */
  | {
      readonly action: 'take place';
      readonly via: RunningPeer;
      readonly place: ClusterMember;
      readonly setAside?: Step;
    }
  /** Continue the join that an earlier start has begun. */
  | {
      readonly action: 'resume';
      readonly identity: OpenedIdentity;
      readonly members: readonly ClusterMember[];
    }
  /** Delete what a learner of --join received before it was removed. */
  | { readonly action: 'discard'; readonly proof: Step }
  /** Start on the data again. */
  | { readonly action: 'restart'; readonly proof?: Step }
  | { readonly action: 'inspect archive' }
  | { readonly action: 'survey again' }
  | {
      readonly action: 'wait';
      readonly reason: string;
      readonly keepsWritesBeyond?: string;
      readonly lostData?: string;
    }
  | { readonly action: 'exit'; readonly reason: string; readonly lostData?: string };

export const AGAIN: Decision = { action: 'survey again' };
export const wait = (reason: string): Decision => ({ action: 'wait', reason });
export const exit = (reason: string): Decision => ({ action: 'exit', reason });
export const isRunning = (peer: Peer): peer is RunningPeer => peer.standing.kind === 'member';

export function isSelf({ token }: Observation, { role, standing }: Peer): boolean {
  // A member need not be able to reach its own advertised URL.
  if (standing.kind === 'silent') return role === 'own';
  return standing.kind === 'waiting' && standing.token === token;
}

export function describeAll(peers: readonly Peer[]): string {
  const describe = ({ urls, standing }: Peer): string => {
    if (standing.kind === 'silent') return `${urls} does not respond (${standing.reason})`;
    if (standing.kind === 'member')
      return standing.members.some(hasStarted)
        ? `${urls} is in cluster ${hex64(standing.clusterId)}`
        : `${urls} is founding a cluster`;
    return standing.founds === undefined
      ? `${urls} waits to join a cluster`
      : `${urls} is empty, and would found cluster ${hex64(standing.founds)}`;
  };
  return peers.map(describe).join('; ');
}

/** The recovery that has replaced the history of this member's data, if one of the peers reports it. */
export function recoveryOf(
  { history, writes }: Observation,
  peers: readonly Peer[],
): RecoveryPoint | undefined {
  const points = peers.flatMap(({ standing }) => {
    if (standing.kind !== 'member' || writes === undefined) return [];
    // Data without a history may also be that of a member that was joining the recovered cluster.
    const isOld = history?.id !== undefined || standing.removed?.includes(writes.memberId) === true;
    return isOld ? (standing.recoveryPoints ?? []) : [];
  });
  return pointFor(history?.id, points);
}

/** @param standing of a member of the cluster that this one would join */
export function settingAside(
  { unusable, history }: Observation,
  standing: MemberStanding,
): Extract<Step, { step: 'set data aside' }> {
  const trouble = unusable?.trouble;
  const isSibling = trouble === 'sibling' && areSiblings(history, standing.history);
  return {
    step: 'set data aside',
    relation: isSibling ? 'sibling' : compareHistories(history, standing.history),
    needsNewerHistory: trouble === 'superseded' || trouble === 'sibling',
    hasQuorum: standing.hasQuorum !== false,
  };
}

export function ownUrlsOf({ peers }: Observation): string[] {
  return peers.flatMap(({ role, urls }) => (role === 'own' ? urls : []));
}

/** The peers through which the membership can be changed. Those that need no credentials come first. */
export function withQuorum(peers: readonly Peer[]): RunningPeer[] {
  const running = peers.filter(isRunning);
  // A member that cannot write still confirms reads, so a read then no longer proves that a change can commit.
  const trustsReads = running.every(({ standing }) => abilityIn(standing) !== 'failed');
  const quorate = running.filter(
    ({ standing }) =>
      standing.hasQuorum !== false &&
      ((standing.hasQuorum === true && trustsReads) || votersOf(standing, running).canCommit),
  );
  const accepting = quorate.filter(({ standing }) => standing.acceptsChanges);
  return [...accepting, ...quorate.filter((peer) => !accepting.includes(peer))];
}
