// Assembles leader tracking, elections and the choice of a successor, and advances Raft's clock.
import type { FitnessWatch } from '../fitness/fitness-watch.ts';
import type { Log } from '../log/assemble.ts';
import type { MemberContext } from '../member-parts.ts';
import { Elections } from './elections.ts';
import { LateHeartbeats } from './late-heartbeats.ts';
import { Leadership } from './leadership.ts';
import type { PeerReports } from './peer-reports.ts';
import { Succession } from './succession.ts';

export interface Leading {
  readonly leadership: Leadership;
  readonly elections: Elections;
  readonly succession: Succession;
  tick(nowMs: number): void;
}

export function assembleLeadership(
  context: MemberContext,
  { driver, loop }: Log,
  fitness: FitnessWatch,
  reports: PeerReports,
): Leading {
  const { node, counters } = context;
  const leadership = new Leadership(context);
  const succession = new Succession(context, driver, fitness, reports);
  leadership.changed.add((id) => succession.leaderChanged(id));
  const elections = new Elections({ ...context, leadership, succession, driver, loop });
  const lateHeartbeats = new LateHeartbeats(context);
  return {
    leadership,
    elections,
    succession,
    tick(nowMs) {
      counters.heartbeatSendFailures += lateHeartbeats.tick(nowMs);
      node.beginTurn(context.clock.nowMs());
      node.heartbeat();
      elections.campaignIfAlone();
      succession.tick(nowMs);
    },
  };
}
