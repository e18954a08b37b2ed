// The reasons for which a write waits in the backlog or is refused. It has not been proposed, so a retry is safe.
import { coverageMark, EtcdError, errors, GrpcCode, refusedBy } from '@quorate/base';
import type { V2Request } from '@quorate/proto';
import { sickText } from '../../contracts/fitness.ts';
import type { ResultSink } from '../../contracts/member-api.ts';
import { MemoryFullError } from '../../contracts/memory.ts';
import { isCapped, type Quota } from '../../state/apply/quota.ts';
import type { Lessor } from '../../state/lease/lessor.ts';
import { MAX_LEASES } from '../../state/lease/limits.ts';
import { memberOfAttributesPath } from '../../state/membership/cluster.ts';
import { earlyRefusal, mayNarrow, type RefusalState } from './early-refusal.ts';
import type { Ticket } from './ticket.ts';
import { diskCostOf, storeCostOf } from './write-cost.ts';

/** Undefined admits the write. `read-index` makes it wait for a read index. `alarm` raises NOSPACE, and then refuses. */
export type WriteDecision = undefined | 'wait' | 'read-index' | 'alarm' | EtcdError;

/** What admission needs to know about the log and its apply loop. */
export interface LogState {
  appliedIndex(): number;
  /** Whether the member knows without a read index that it has applied every committed entry. */
  isCurrent(): boolean;
  /** Whether the store holds so much uncommitted data that the write window closes. */
  isStoreBusy(): boolean;
  hasLeader(): boolean;
  isUnresponsive(): boolean;
  hasEarlierTerm(): boolean;
  isPosting(): boolean;
  isApplyBehind(): boolean;
  mayChangeMembership(): boolean;
}

/** What the checks ask of the member. */
export interface Conditions extends RefusalState {
  readonly node: { readonly isLeader: boolean };
  readonly log: LogState;
  readonly counters: { proposalsFailed: number };
  readonly lessor: Lessor;
  readonly quota: Quota;
  readonly v2Memory: { reserve(request: V2Request): number | EtcdError; release(bytes: number): void };
  readonly files: { readonly isLost: boolean };
  isPassive(): boolean;
  checkPrefixQuota(ticket: Ticket): WriteDecision;
  checkV2Support(request: V2Request): WriteDecision;
  /** Whether the disk has room for an entry that adds `costBytes` of data, which may be 0. If so, the room is reserved. */
  claimDisk(costBytes: number): boolean;
  /** Asks for a compaction to make room for a write. False if compaction cannot help. */
  requestSpace(costBytes: number): boolean;
  /** Raises the NOSPACE alarm, then fails `sink` with noSpace. */
  outOfSpace(sink: ResultSink | undefined): void;
}

/** Whether every write waits. */
export function holdsAll(log: LogState): boolean {
  return (
    !log.hasLeader() ||
    // A proposal would probably get no response, and could no longer be sent elsewhere.
    log.isUnresponsive() ||
    // Proposals of an earlier term may turn out to be lost, and must then be proposed again before newer writes.
    log.hasEarlierTerm() ||
    // Without a stream to the leader, order is preserved only if one batch is sent at a time.
    log.isPosting() ||
    log.isApplyBehind()
  );
}

interface Check {
  readonly judge: (ticket: Ticket, member: Conditions) => WriteDecision;
  /** Whether a refusal counts in `etcd_server_proposals_failed_total`. */
  readonly isCounted: boolean;
}

/** The first verdict decides. A write that waits holds back the later ones of its connection, and is checked again from the top. */
const CHECKS: readonly Check[] = [
  { judge: passiveLearner, isCounted: false },
  { judge: filesInPlace, isCounted: true },
  { judge: connectionOrder, isCounted: false },
  { judge: currentState, isCounted: false },
  { judge: membership, isCounted: false },
  { judge: leaseDecision, isCounted: false },
  { judge: (ticket, member) => member.checkPrefixQuota(ticket), isCounted: false },
  { judge: leaseMemory, isCounted: false },
  { judge: authMemory, isCounted: false },
  { judge: v2Quota, isCounted: false },
  {
    judge: ({ op }, member) => (op.kind === 'v2' ? member.checkV2Support(op.request) : undefined),
    isCounted: true,
  },
  { judge: diskSpace, isCounted: true },
  { judge: storeQuota, isCounted: true },
];

/** Judges one write at a time, just before it would be proposed. */
export class WriteChecks {
  readonly #member: Conditions;

  constructor(member: Conditions) {
    this.#member = member;
  }

  /** Whatever the verdict, the ticket may hold v2 quota until `release`. */
  judge(ticket: Ticket): WriteDecision {
    for (const { judge, isCounted } of CHECKS) {
      const verdict = judge(ticket, this.#member);
      if (verdict === undefined) continue;
      if (isCounted && verdict !== 'wait' && verdict !== 'read-index')
        this.#member.counters.proposalsFailed++;
      return verdict;
    }
    return undefined;
  }

  release(ticket: Ticket): void {
    if (ticket.v2Bytes > 0) this.#member.v2Memory.release(ticket.v2Bytes);
    ticket.v2Bytes = 0;
  }

  /** Carries out the verdict `alarm`. */
  raiseAlarm(sink: ResultSink | undefined): void {
    this.#member.outOfSpace(sink);
  }
}

/** A passive learner (of a Go cluster) may propose only its own attributes and the requests of clients and of --self-heal. */
function isAllowedWhilePassive({ op, caller, isInternal }: Ticket): boolean {
  if (caller !== undefined || op.kind === 'clusterMemberAttrSet') return true;
  if (isInternal) return op.kind === 'v2' && memberOfAttributesPath(op.request.path) !== undefined;
  // These requests of clients and of --self-heal have no caller, because they bypass the fair queue.
  return op.kind === 'v2' || op.kind === 'authenticate' || op.kind.startsWith('member');
}

function passiveLearner(ticket: Ticket, member: Conditions): WriteDecision {
  return isAllowedWhilePassive(ticket) || !member.isPassive() ? undefined : errors.notSupportedForLearner;
}

const filesLost = new EtcdError(GrpcCode.Unavailable, sickText('files-lost'));

/** A v2 quorum read is allowed: it goes through the log, but losing its entry loses no data. */
function filesInPlace({ op }: Ticket, { files }: Conditions): WriteDecision {
  return !files.isLost || (op.kind === 'v2' && op.request.method === 'QGET') ? undefined : filesLost;
}

/**
 * Waits while an earlier write of the connection is still in the dispatcher, or may be
 * retried because permissions changed after it was proposed.
 */
function connectionOrder({ lane, order, op }: Ticket): WriteDecision {
  if (lane === undefined) return undefined;
  return lane.firstPlace() < order || lane.authRevision < (op.requester?.authRevision ?? 0)
    ? 'wait'
    : undefined;
}

/**
 * Requests a read index if the write depends on current local state. A member update copies the learner
 * flag from that state, and an early refusal must not be based on stale state.
 */
function currentState({ op, isInternal, hasReadIndex }: Ticket, member: Conditions): WriteDecision {
  if (isInternal) return undefined;
  const refusal = earlyRefusal(member, op);
  if (hasReadIndex) return refusal;
  return refusal !== undefined || op.kind === 'memberUpdate' || mayNarrow(op) ? 'read-index' : undefined;
}

/**
 * A membership change waits for the previous one, as Raft requires. It also waits for a large delete that is
 * being applied, because committing the change would force the delete to finish in one step.
 */
function membership({ op }: Ticket, member: Conditions): WriteDecision {
  return op.kind.startsWith('member') && !member.log.mayChangeMembership() ? 'wait' : undefined;
}

/**
 * Drops a queued lease expiry or checkpoint that is no longer due. Only the leader proposes them, and while one
 * was queued, a leader change may have reset the lease, or its client may have renewed it.
 */
function leaseDecision({ op, isInternal }: Ticket, { node, lessor }: Conditions): WriteDecision {
  if (!isInternal || (op.kind !== 'leaseRevoke' && op.kind !== 'leaseCheckpoint')) return undefined;
  if (!node.isLeader) return errors.notLeader;
  const isDue =
    op.kind === 'leaseRevoke'
      ? lessor.isExpired(op.request.ID)
      : lessor.isCheckpointDue(
          op.request.checkpoints.map(({ ID, remainingTTL }) => ({
            id: ID,
            remainingTtlSeconds: remainingTTL,
          })),
        );
  if (isDue) return undefined;
  coverageMark('a queued revocation finds its lease renewed');
  return errors.leaderChanged;
}

const tooManyLeases = new EtcdError(
  GrpcCode.ResourceExhausted,
  `etcdserver: too many leases: this member's memory holds ${MAX_LEASES}; revoke leases, use shorter TTLs, or add memory`,
);

/** Grants in flight may exceed the limit, by at most the write window. */
function leaseMemory({ op }: Ticket, { lessor }: Conditions): WriteDecision {
  return op.kind === 'leaseGrant' && lessor.size >= MAX_LEASES
    ? refusedBy('leases', tooManyLeases)
    : undefined;
}

const noRoomForAuth = new MemoryFullError('more users, roles or permissions');

function authMemory({ op: { kind } }: Ticket, { auth }: Conditions): WriteDecision {
  const grows =
    kind === 'authUserAdd' ||
    kind === 'authRoleAdd' ||
    kind === 'authUserGrantRole' ||
    kind === 'authRoleGrantPermission';
  return grows && !auth.hasRoom() ? refusedBy('auth', noRoomForAuth) : undefined;
}

function v2Quota(ticket: Ticket, { v2Memory }: Conditions): WriteDecision {
  if (ticket.op.kind !== 'v2' || ticket.isInternal) return undefined;
  const reserved = v2Memory.reserve(ticket.op.request);
  if (typeof reserved !== 'number') return reserved;
  ticket.v2Bytes = reserved;
  return undefined;
}

function diskSpace({ op, isInternal }: Ticket, member: Conditions): WriteDecision {
  const isExempt = isInternal && op.kind !== 'leaseRevoke' && op.kind !== 'leaseCheckpoint';
  return isExempt || member.claimDisk(diskCostOf(op)) ? undefined : errors.noSpace;
}

/**
 * Under a NOSPACE alarm, apply rejects the entry, because only the log order tells when the alarm ends. But apply may accept a txn
 * whose puts are all nested, so that is rejected here.
 */
function storeQuota({ op, isInternal }: Ticket, member: Conditions): WriteDecision {
  const cost = isInternal ? 0 : storeCostOf(op);
  const escapesAlarm = member.alarms.noSpace && op.kind === 'txn' && cost > 0 && !isCapped(op.request);
  if (!escapesAlarm && member.quota.fits(cost)) return undefined;
  return member.requestSpace(cost) ? 'wait' : 'alarm';
}
