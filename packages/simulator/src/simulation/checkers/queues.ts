// Every queue drains after the faults stop: no client still waits, and no member counts a request as queued or in flight.
import type { Connection } from '../connection.ts';
import type { SimNode } from '../sim-node.ts';

/** What still waits at a member, if anything. */
export function backlogOf(node: SimNode, connections: Iterable<Connection>): string | undefined {
  const [path] = [...connections].flatMap((connection) =>
    connection.node === node ? connection.waiting : [],
  );
  if (path !== undefined) return `${node.name} has not responded to ${path}`;
  const held = [...(node.heldBack?.series() ?? [])].find(({ waiting }) => waiting !== 0);
  if (held !== undefined) return `${node.name} reports ${held.waiting} waiting ${held.queue}`;
  const inFlight = node.member?.writeProgress.inFlight() ?? 0;
  return inFlight === 0 ? undefined : `${node.name} has ${inFlight} writes in flight`;
}
