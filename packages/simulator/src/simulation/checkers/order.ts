// The acknowledged writes of one connection are applied in the order in which they were sent, whatever the faults.
import type { Connection } from '../connection.ts';
import type { Operation } from '../history.ts';
import type { Report } from '../violation.ts';

interface Write {
  readonly operation: Operation;
  /** Whether this attempt was the one that succeeded. */
  isAcknowledged: boolean;
}

export class OrderChecker {
  /** Acknowledged writes. */
  checked = 0;
  readonly #report: Report;
  readonly #connections = new Map<Connection, Write[]>();

  constructor(report: Report) {
    this.#report = report;
  }

  /** An attempt reaches a member. @returns the function to call if it succeeds */
  arrived(connection: Connection, operation: Operation): () => void {
    const writes = this.#connections.get(connection) ?? [];
    const write = { operation, isAcknowledged: false };
    this.#connections.set(connection, writes);
    writes.push(write);
    return () => {
      write.isAcknowledged = true;
    };
  }

  conclude(): void {
    for (const [{ node }, writes] of this.#connections) {
      let earlier: Operation | undefined;
      for (const { operation } of writes.filter(({ isAcknowledged }) => isAcknowledged)) {
        if (earlier !== undefined && operation.revision < earlier.revision) {
          this.#report(
            'connection-order',
            `#${operation.number} (revision ${operation.revision}) overtook #${earlier.number} (revision ${earlier.revision}) on a connection to ${node.name}`,
          );
        }
        earlier = operation;
        this.checked++;
      }
    }
  }
}
