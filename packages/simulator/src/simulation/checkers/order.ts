// The writes of one connection are applied in the order in which they were sent. docs/ISOLATION.md lists the events after which a
// write that was in flight may be overtaken; the setting `strictOrder` allows for none of those at the member.
import type { Member } from '@quorate/server';
import type { Connection } from '../connection.ts';
import type { Operation } from '../history.ts';
import type { SimSettings } from '../settings.ts';
import type { Report } from '../violation.ts';

interface Write {
  readonly operation: Operation;
  /** Whether this attempt was the one that succeeded. */
  isAcknowledged: boolean;
  mayBeOvertaken: boolean;
}

export class OrderChecker {
  /** Acknowledged writes that no later one was allowed to overtake. */
  checked = 0;
  readonly #settings: SimSettings;
  readonly #report: Report;
  readonly #connections = new Map<
    Connection,
    { readonly writes: Write[]; acceptedToken?: string | undefined }
  >();
  /** How often each member's leader, health or permissions have changed. */
  readonly #changes = new WeakMap<Member, number>();

  constructor(settings: SimSettings, report: Report) {
    this.#settings = settings;
    this.#report = report;
  }

  follow(member: Member): void {
    const changed = (): void => void this.#changes.set(member, (this.#changes.get(member) ?? 0) + 1);
    member.onLeaderChange(changed);
    member.fitness.onChange(changed);
    member.auth.onChange(changed);
  }

  /** An attempt reaches a member. @returns the function to call if it succeeds */
  arrived(connection: Connection, operation: Operation, token: string | undefined): () => void {
    const { reordering, cutsHold, strictOrder } = this.#settings;
    const member = connection.node.member as Member;
    const known = this.#connections.get(connection) ?? { writes: [] };
    const write = {
      operation,
      isAcknowledged: false,
      mayBeOvertaken: (reordering || cutsHold) && (strictOrder || !member.isLeader()),
    };
    this.#connections.set(connection, known);
    known.writes.push(write);
    const [changes, term] = [this.#changes.get(member), member.term()];
    const wasSteady =
      member.leaderId() !== 0n && member.fitness.sickness === undefined && token === known.acceptedToken;
    return () => {
      const isSteady = wasSteady && changes === this.#changes.get(member) && term === member.term();
      known.acceptedToken = token;
      write.isAcknowledged = true;
      write.mayBeOvertaken ||= !isSteady && !strictOrder;
    };
  }

  conclude(): void {
    for (const [{ node }, { writes }] of this.#connections) {
      let earlier: Operation | undefined;
      for (const { operation, mayBeOvertaken } of writes.filter(({ isAcknowledged }) => isAcknowledged)) {
        if (earlier !== undefined && operation.revision < earlier.revision) {
          this.#report(
            'connection-order',
            `#${operation.number} (revision ${operation.revision}) overtook #${earlier.number} (revision ${earlier.revision}) on a connection to ${node.name}`,
          );
        }
        if (mayBeOvertaken) continue;
        earlier = operation;
        this.checked++;
      }
    }
  }
}
