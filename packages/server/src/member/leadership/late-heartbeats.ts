// Feeds etcd_server_heartbeat_send_failures_total. A leader sends its heartbeats with the tick, so a late tick is one
// late heartbeat per peer.
import { Throttle } from '@quorate/base';
import { LATE_HEARTBEAT_INTERVALS, LATE_HEARTBEAT_REPORT_MS } from '../limits.ts';
import type { MemberParts } from '../member-parts.ts';

type Parts = Pick<MemberParts, 'node' | 'cluster' | 'logger' | 'settings'>;

export class LateHeartbeats {
  readonly #parts: Parts;
  /** The previous tick, if this member was the leader then. */
  #sentMs: number | undefined;
  readonly #warnings = new Throttle(LATE_HEARTBEAT_REPORT_MS);

  constructor(parts: Parts) {
    this.#parts = parts;
  }

  /** @returns how many heartbeats of this tick are late */
  tick(nowMs: number): number {
    const { node, cluster, logger, settings } = this.#parts;
    const expectedMs = LATE_HEARTBEAT_INTERVALS * settings.heartbeatIntervalMs;
    const exceededMs = nowMs - (this.#sentMs ?? nowMs) - expectedMs;
    this.#sentMs = node.isLeader ? nowMs : undefined;
    const late = exceededMs > 0 ? cluster.members().filter(({ id }) => id !== node.id).length : 0;
    if (late > 0 && this.#warnings.allows(nowMs)) {
      logger.warn(
        'leader failed to send out heartbeat on time; took too long, leader is overloaded likely from slow disk',
        {
          'heartbeat-interval': `${settings.heartbeatIntervalMs}ms`,
          'expected-duration': `${expectedMs}ms`,
          'exceeded-duration': `${Math.ceil(exceededMs)}ms`,
        },
      );
    }
    return late;
  }
}
