// The one gate for steps that can cost data or a member's identity. A caller states what it has observed; the gate decides
// whether that is proof, and logs it. No I/O and no state. See ../../lifecycle/DESIGN.md.
import { voteAmong } from '@quorate/admin/voters';
import { assert, hex64 } from '@quorate/base';
import type { HistoryRelation } from '@quorate/storage';
import type { Logger } from '../../contracts/logger.ts';
import type { LogPosition } from '../../contracts/peer-report.ts';
import { comparePositions } from './log-position.ts';

/** A member that has moved with its own data directory waits this long for a process at its old peer URL, in case the disk is a clone. */
export const MOVE_SILENCE_MS = 10_000;

/** The evidence that a listed member is this process's own former identity, which the process wants to remove. */
export type Claim =
  | { readonly by: 'own addition'; readonly isLearner: boolean }
  /** `leadsHere`: this process has responded at the URL, or the cluster has dialled it. */
  | { readonly by: 'peer URL'; readonly leadsHere: boolean }
  /** This process has that member's own data directory, and not a copy, so the member cannot restart elsewhere. */
  | { readonly by: 'own disk' }
  /** Never enough: that member may be restarting, however long it takes. */
  | { readonly by: 'name' };

/**
 * What a recovered member has observed before it sets its own data aside and joins another member that was recovered separately.
 */
export interface ComparedLogs {
  readonly lastWrite: LogPosition;
  /** This member has taken no write since its recovery. */
  readonly isUnchanged: boolean;
  /** Where the other member's log ended at its recovery, if it has reported that. */
  readonly otherLast: LogPosition | undefined;
}

/** What a recovered member has observed before it stops, keeping its data, because a separately recovered member is serving. */
export interface ServingSurvivor {
  /** Both were recovered from the same history. */
  readonly isSibling: boolean;
  readonly hasQuorum: boolean;
}

export type Step =
  | { readonly step: 'remove a member'; readonly id: bigint; readonly claim: Claim }
  | {
      readonly step: 'change the peer URL';
      readonly silentMs: number;
      readonly wasDialled: boolean;
      /** The flags have changed since they last agreed with the cluster. Otherwise an operator has changed the cluster's list. */
      readonly hasMoved: boolean;
      /** This member's settings name another member of the cluster, or the cluster has no other member. */
      readonly isConfigured: boolean;
      readonly leadsHere: boolean;
    }
  | {
      readonly step: 'set data aside';
      /** How the running cluster's history relates to the data's. */
      readonly relation: HistoryRelation | 'sibling';
      /** The data is intact, so it may be set aside only if the running cluster has a newer history. */
      readonly needsNewerHistory: boolean;
      readonly hasQuorum: boolean;
      /**
       * The cluster has committed the removal of the data's member, and an operator has since run `member add` for this process.
       */
      readonly isReplaced?: boolean;
    }
  /** `leadsHere`: the cluster lists the member at a peer URL of this process. */
  | { readonly step: 'run a copy'; readonly id: bigint; readonly leadsHere: boolean }
  | { readonly step: 'discard an unfinished join'; readonly isListed: boolean }
  | {
      readonly step: 'resync';
      readonly isDamaged: boolean;
      readonly agreeing: number;
      readonly members: number;
    }
  | {
      readonly step: 'give way';
      readonly reason: string;
      readonly witnesses: readonly (bigint | string)[];
      readonly survivor?: ComparedLogs | ServingSurvivor;
    }
  | {
      readonly step: 'replace a history';
      /** The peer URLs of a running majority of the old cluster, and of its members that have applied more. */
      readonly majority: readonly string[];
      readonly ahead: readonly string[];
    };

/** Why the observations do not justify the step. Undefined if they do. */
export function objectionTo(step: Step): string | undefined {
  switch (step.step) {
    case 'remove a member':
      return objectionToRemoval(hex64(step.id), step.claim);
    case 'change the peer URL':
      if (step.wasDialled) return 'the other members reach this member at its listed peer URL';
      if (!step.hasMoved) return 'the listed peer URL was set with "etcdctl member update"';
      if (!step.isConfigured)
        return '--initial-cluster names no other member, so this disk may be a clone from another cluster';
      if (step.silentMs < MOVE_SILENCE_MS) return 'a process at the listed peer URL may be restarting';
      return step.leadsHere ? undefined : 'this member does not respond at --initial-advertise-peer-urls';
    case 'set data aside': {
      if (!step.hasQuorum && step.isReplaced !== true) return 'the cluster has no quorum';
      const isNewer = step.relation === 'successor' || step.relation === 'sibling';
      const isSame = step.relation === 'same' || step.relation === 'unknown';
      if (isNewer || (isSame && !step.needsNewerHistory)) return undefined;
      return 'the running cluster does not continue the history of this data';
    }
    case 'run a copy':
      if (step.leadsHere) return undefined;
      return `the cluster lists member ${hex64(step.id)} at another peer URL, so this data directory may be a copy, and its original may only be restarting`;
    case 'discard an unfinished join':
      return step.isListed ? 'the cluster still lists this member' : undefined;
    case 'resync':
      return step.isDamaged || voteAmong(step.members).isWonBy(step.agreeing)
        ? undefined
        : 'no majority has other data';
    case 'give way':
      if (step.witnesses.length === 0) return 'no peer has responded';
      return step.survivor && objectionToSurvivor(step.survivor);
    case 'replace a history':
      if (step.majority.length > 0)
        return `a majority of its former cluster is running (${step.majority.join(', ')}), and may have newer writes`;
      if (step.ahead.length > 0)
        return `a member of its former cluster is running (${step.ahead.join(', ')}), and has applied entries that this one lacks`;
      return undefined;
  }
}

/** To be called just before the step. The caller has asked `objectionTo`, or has the proof by construction. */
export function permit(logger: Pick<Logger, 'info'>, step: Step): void {
  const objection = objectionTo(step);
  assert(objection === undefined, `cannot ${step.step}: ${objection}`);
  const { step: name, ...proof } = step;
  const evidence = JSON.stringify(proof, (_key, value: unknown) =>
    typeof value === 'bigint' ? hex64(value) : value,
  );
  logger.info('acting on evidence', { step: name, evidence });
}

function objectionToSurvivor(seen: ComparedLogs | ServingSurvivor): string | undefined {
  if ('isSibling' in seen)
    return seen.isSibling && seen.hasQuorum ? undefined : 'no other survivor is serving';
  const { lastWrite, isUnchanged, otherLast } = seen;
  if (isUnchanged && otherLast !== undefined && comparePositions(otherLast, lastWrite) >= 0) return undefined;
  return 'the other survivor may lack writes of this one';
}

function objectionToRemoval(id: string, claim: Claim): string | undefined {
  switch (claim.by) {
    case 'own addition':
      return claim.isLearner ? undefined : `member ${id} votes`;
    case 'peer URL':
      if (claim.leadsHere) return undefined;
      return `member ${id} has this member's peer URL, but nothing shows that the URL leads to this process; check --initial-advertise-peer-urls and --listen-peer-urls`;
    case 'own disk':
      return undefined;
    case 'name':
      return (
        `member ${id} has this member's name and another peer URL, and may only be restarting. If it will return, change --name. ` +
        `If it is gone for good, run "etcdctl member remove ${id}", and this member joins`
      );
  }
}
