// Assembles leader tracking, elections and the watch on the leader's disk, and advances Raft's clock.
import type { FitnessWatch } from '../fitness/fitness-watch.ts';
import { FULL_TRANSFER_INTERVAL_MS } from '../limits.ts';
import type { Log } from '../log/assemble.ts';
import type { MemberContext } from '../member-parts.ts';
import { DiskWatch } from './disk-watch.ts';
import { Elections } from './elections.ts';
import { LateHeartbeats } from './late-heartbeats.ts';
import { Leadership } from './leadership.ts';

export interface Leading {
  readonly leadership: Leadership;
  readonly elections: Elections;
  readonly diskWatch: DiskWatch;
  tick(nowMs: number): void;
}

export function assembleLeadership(
  context: MemberContext,
  { driver, loop }: Log,
  fitness: FitnessWatch,
): Leading {
  const { node, counters, room } = context;
  const leadership = new Leadership(context);
  const elections = new Elections({ ...context, leadership, driver, loop });
  const lateHeartbeats = new LateHeartbeats(context);
  const diskWatch = new DiskWatch({
    ...context,
    stalledMs: (nowMs) => driver.stalledMs(nowMs),
    averageSyncMs: () => driver.averageSyncMs,
  });
  let nextFullTransferMs = 0;
  return {
    leadership,
    elections,
    diskWatch,
    tick(nowMs) {
      counters.heartbeatSendFailures += lateHeartbeats.tick(nowMs);
      node.beginTurn(context.clock.nowMs());
      node.heartbeat();
      elections.campaignIfAlone();
      diskWatch.tick(nowMs);
      if (node.isLeader && room.isFull && nowMs >= nextFullTransferMs && fitness.othersHaveRoom) {
        nextFullTransferMs = nowMs + FULL_TRANSFER_INTERVAL_MS;
        elections.resign(fitness.fullVoters);
      }
    },
  };
}
