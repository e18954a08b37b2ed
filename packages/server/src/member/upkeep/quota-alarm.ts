// This member's NOSPACE alarm. A write that exceeds the quota raises it through the log. Unlike in etcd, the member disarms it
// when space is available again.
import { type Clock, coverageMark, type EtcdError, errors, hex64 } from '@quorate/base';
import { AlarmAction, AlarmRequest, AlarmType } from '@quorate/proto';
import type { Logger } from '../../contracts/logger.ts';
import type { ApplyResult, RaftOp, ResultSink } from '../../contracts/member-api.ts';
import type { Alarms } from '../../state/apply/alarms.ts';
import type { InternalOp } from '../../state/apply/internal-op.ts';
import type { Quota } from '../../state/apply/quota.ts';
import { ALARM_CLEAR_MS } from '../limits.ts';

/** Proposes an entry on the member's own behalf. */
export type Submit = (
  op: RaftOp | InternalOp,
  done: (result: ApplyResult) => void,
  failed: (error: EtcdError) => void,
) => void;

export interface QuotaAlarmOptions {
  readonly memberId: bigint;
  readonly alarms: Alarms;
  readonly quota: Quota;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly submit: Submit;
  readonly cluster: { member(id: bigint): object | undefined };
  readonly isLeader: () => boolean;
  readonly isPassive: () => boolean;
  /** Whether a peer would disarm its own alarm, but has long been silent. */
  readonly isAbsent: (id: bigint) => boolean;
}

export class QuotaAlarm {
  readonly #options: QuotaAlarmOptions;
  /** Writes that exceeded the quota; they fail once the alarm is raised. */
  #waiting: ResultSink[] = [];
  #raising = false;
  #clearing = false;
  /** Whether this member raised the alarm, in this run or an earlier one. It does not disarm an operator's. */
  #isOwn = false;
  #nextClearMs: number;

  constructor(options: QuotaAlarmOptions) {
    this.#options = options;
    this.#nextClearMs = options.clock.nowMs() + ALARM_CLEAR_MS;
  }

  /** Raises the alarm, then fails `sink` with noSpace. */
  raise(sink: ResultSink | undefined): void {
    const { alarms, quota, logger, isPassive } = this.#options;
    if (alarms.noSpace || isPassive()) {
      if (sink !== undefined && !sink.cancelled) sink.failed(errors.noSpace);
      return;
    }
    if (sink !== undefined) this.#waiting.push(sink);
    if (this.#raising) return;
    this.#raising = true;
    this.#isOwn = true;
    logger.warn('message exceeded backend quota; raising alarm', { 'quota-size-bytes': quota.limitBytes });
    const settled = (): void => {
      this.#raising = false;
      this.abandon();
    };
    this.#submit(AlarmAction.ACTIVATE, settled);
  }

  /** All entries from before the start have been applied. */
  caughtUp(): void {
    const { alarms, memberId } = this.#options;
    if (alarms.noSpace) coverageMark('a member restarts under a NOSPACE alarm');
    this.#isOwn ||= alarms.find(memberId, AlarmType.NOSPACE) !== undefined;
  }

  /** Disarms the alarm once usage has dropped. */
  tick(nowMs: number): void {
    if (nowMs < this.#nextClearMs) return;
    this.#nextClearMs = nowMs + ALARM_CLEAR_MS;
    const { alarms, memberId, quota, logger } = this.#options;
    this.#clearOrphans();
    if (this.#clearing || !this.#isOwn || alarms.find(memberId, AlarmType.NOSPACE) === undefined) return;
    if (!quota.hasRecovered() || this.#options.isPassive()) return;
    this.#clearing = true;
    logger.info('usage is below the quota again; disarming alarm', { alarm: 'NOSPACE' });
    this.#submit(AlarmAction.DEACTIVATE, () => {
      this.#clearing = false;
    });
  }

  /**
   * The leader disarms the alarms of IDs that are not members, which have no store that could be full. Removed members and data
   * from another cluster leave such alarms. ID 0 is exempt: operators use it to stop writes. Once its own store has room, the
   * leader also disarms the alarm of an absent member, which raises it again if it is still full when it returns.
   */
  #clearOrphans(): void {
    const { alarms, cluster, isLeader, isAbsent, quota, logger } = this.#options;
    if (!isLeader()) return;
    for (const { memberID } of alarms.list(AlarmType.NOSPACE)) {
      if (memberID !== 0n && cluster.member(memberID) === undefined) {
        coverageMark('the alarm of a removed member is disarmed');
        this.#submit(AlarmAction.DEACTIVATE, () => {}, memberID);
      } else if (isAbsent(memberID) && quota.hasRecovered()) {
        logger.info('usage is below the quota; disarming the alarm of an absent member', {
          alarm: 'NOSPACE',
          'member-id': hex64(memberID),
        });
        this.#submit(AlarmAction.DEACTIVATE, () => {}, memberID);
      }
    }
  }

  /** Fails all writes that wait for the alarm. */
  abandon(): void {
    const waiting = this.#waiting;
    this.#waiting = [];
    for (const sink of waiting) if (!sink.cancelled) sink.failed(errors.noSpace);
  }

  #submit(action: number, settled: () => void, memberID = this.#options.memberId): void {
    const request = AlarmRequest.create({ action, memberID, alarm: AlarmType.NOSPACE });
    this.#options.submit({ kind: 'alarm', request, raw: undefined, requester: undefined }, settled, settled);
  }
}
