// Rule 10. The floor is a committed position. If both disks went back in time, only the record shows that, so a member that starts
// reads it before it helps to elect anybody.
import type { LogPosition } from '../../contracts/peer-report.ts';
import type { Floor } from '../../contracts/witness.ts';
import { mayHold } from '../../datadir/evidence/log-position.ts';
import type { LogDriver } from '../log/log-driver.ts';
import type { MemberContext } from '../member-parts.ts';
import type { RecordClient } from './record-client.ts';

type Context = Pick<MemberContext, 'node' | 'clock' | 'history' | 'settings'>;

export class FloorGuard {
  /** The record's floor, until this member's log has reached it once. A running member loses no entries after that. */
  unreached: Floor | undefined;
  readonly #context: Context;
  readonly #client: Pick<RecordClient, 'seen' | 'error'>;
  readonly #driver: Pick<LogDriver, 'pump'>;
  #readByMs: number | undefined;
  #hasReached = false;

  constructor(
    context: Context,
    client: Pick<RecordClient, 'seen' | 'error'>,
    driver: Pick<LogDriver, 'pump'>,
  ) {
    this.#driver = driver;
    this.#context = context;
    this.#client = client;
  }

  review(): void {
    const { node, history, clock, settings } = this.#context;
    const { seen } = this.#client;
    this.#readByMs ??= clock.nowMs() + settings.electionTimeoutMs;
    if (this.#hasReached || seen === undefined) return;
    const floor = seen.record?.history === history.current?.id ? seen.record?.floor : undefined;
    this.#hasReached = floor === undefined || this.#holds(floor);
    this.unreached = this.#hasReached ? undefined : floor;
    if (this.unreached === undefined || !node.isLeader) return;
    // The witness has responded only after the election.
    node.stepDown('the log ends before the floor');
    this.#driver.pump();
  }

  /** Whether this member of a pair may support a candidate, including itself, whose log ends at `last`. */
  mayElect(last: LogPosition): boolean {
    const { node, clock, history } = this.#context;
    const { seen, error } = this.#client;
    // A witness that is down or slow does not keep two members from serving (rule 1).
    if (seen === undefined)
      return (
        error !== undefined ||
        history.current?.id === undefined ||
        clock.nowMs() >= (this.#readByMs ?? Infinity)
      );
    const floor = this.unreached;
    if (floor === undefined || this.#holds(floor)) return true;
    // A log that has committed another entry in the floor's place has left those writes behind.
    return mayHold(last, floor) && node.log.committed < floor.index;
  }

  #holds(floor: Floor): boolean {
    const { log } = this.#context.node;
    return mayHold(log.end, floor) && (floor.index < log.first || log.termAt(floor.index) === floor.term);
  }
}
