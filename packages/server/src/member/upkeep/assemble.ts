// Assembles the tasks that propose entries on the member's own behalf.
import { hex64 } from '@quorate/base';
import type { HistoryWatch } from '../history/history-watch.ts';
import type { Leadership } from '../leadership/leadership.ts';
import { ALARM_OWNER_ABSENT_MS } from '../limits.ts';
import type { MemberContext } from '../member-parts.ts';
import type { Requests } from '../requests/requests.ts';
import { GoReleaseRecorder } from './go-release-recorder.ts';
import { Housekeeping } from './housekeeping.ts';
import { QuotaAlarm, type Submit } from './quota-alarm.ts';
import { SpaceReclaimer } from './space-reclaimer.ts';

export interface Upkeep {
  readonly quotaAlarm: QuotaAlarm;
  readonly space: SpaceReclaimer;
  readonly housekeeping: Housekeeping;
  tick(nowMs: number): void;
}

export function assembleUpkeep(
  context: MemberContext,
  leadership: Leadership,
  requests: Requests,
  historyWatch: Pick<HistoryWatch, 'published'>,
): Upkeep {
  const { cluster, lifecycle, auth, logger, transport, contact, settings, clock } = context;
  const submit: Submit = (op, done, failed) => requests.submit(op, done, failed);
  const quotaAlarm = new QuotaAlarm({
    ...context,
    memberId: cluster.localId,
    isLeader: () => leadership.isLocal,
    // Measure silence only since this member became the leader, because followers send each other no Raft messages.
    isAbsent: (id) =>
      id !== cluster.localId &&
      transport.softwareOf(id)?.isOurs === true &&
      clock.wallMs() - leadership.leaderSinceMs >= ALARM_OWNER_ABSENT_MS &&
      contact.silentTicksOf(id) * settings.heartbeatIntervalMs >= ALARM_OWNER_ABSENT_MS,
    submit,
  });
  const space = new SpaceReclaimer(context, submit);
  const recorder = new GoReleaseRecorder(context, submit);
  const housekeeping = new Housekeeping({
    ...context,
    leadership,
    requests,
    submit,
    asRoot: () => auth.asRoot(),
    onPublished: () => {
      if (lifecycle.isReady) return;
      historyWatch.published(() => {
        quotaAlarm.caughtUp();
        logger.debug('member is ready to serve requests', { 'local-member-id': hex64(cluster.localId) });
        lifecycle.ready();
      });
    },
  });
  return {
    quotaAlarm,
    space,
    housekeeping,
    tick(nowMs) {
      quotaAlarm.tick(nowMs);
      if (lifecycle.isReady) {
        space.tick(nowMs);
        recorder.tick(nowMs);
      }
      housekeeping.tick(nowMs);
    },
  };
}
