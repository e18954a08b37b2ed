// The acknowledged writes of one connection are applied in the order in which they were sent. Only a network that reorders
// messages may let a forwarded write be overtaken.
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
  /** The number of acknowledged writes whose order was checked, that is, those that no later write was allowed to overtake. */
  checked = 0;
  readonly #reorders: boolean;
  readonly #report: Report;
  readonly #connections = new Map<Connection, Write[]>();

  constructor({ reordering, cutsHold }: SimSettings, report: Report) {
    this.#reorders = reordering || cutsHold;
    this.#report = report;
  }

  /** An attempt reaches a member. @returns the function to call if it succeeds */
  arrived(connection: Connection, operation: Operation): () => void {
    const writes = this.#connections.get(connection) ?? [];
    const write = { operation, isAcknowledged: false, mayBeOvertaken: false };
    const { member } = connection.node;
    const ledTerm = member?.isLeader() === true ? member.term() : 0;
    this.#connections.set(connection, writes);
    writes.push(write);
    return () => {
      write.isAcknowledged = true;
      // A write that was held while a snapshot was installed is served by the next instance, which forwards it.
      const isForwarded = member !== connection.node.member || member?.term() !== ledTerm;
      write.mayBeOvertaken = this.#reorders && isForwarded;
    };
  }

  conclude(): void {
    for (const [{ node }, writes] of this.#connections) {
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
