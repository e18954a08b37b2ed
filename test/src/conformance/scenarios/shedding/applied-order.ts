// Decides whether a register's history is linearizable in the order in which its writes were applied. Knowing that order, it
// needs no search, which would give up on the many requests that overlap during a fault.

export interface Operation {
  readonly kind: 'read' | 'write';
  readonly client: string;
  /** What was written or read. Every write has a value of its own, and undefined is a missing key. */
  readonly value: string | undefined;
  /** Positions in the order of all invocations and responses. Without a response, `completed` is infinite. */
  readonly invoked: number;
  readonly completed: number;
}

/**
 * @param applied the values of the applied writes, in order, which may include those of other registers
 * @returns the operations that contradict that order, or none
 */
export function contradiction(history: readonly Operation[], applied: readonly string[]): Operation[] {
  const written = new Set(history.filter(({ kind }) => kind === 'write').map(({ value }) => value));
  const states = [undefined, ...applied.filter((value) => written.has(value))];
  const tookEffect = ({ kind, value, completed }: Operation): boolean =>
    Number.isFinite(completed) || (kind === 'write' && states.includes(value));
  const operations = history.filter(tookEffect);
  const unexplained = operations.find(({ value }) => !states.includes(value));
  if (unexplained !== undefined) return [unexplained];
  // A read takes effect between the write that it saw and the next one.
  const position = ({ kind, value }: Operation): number =>
    2 * states.indexOf(value) + (kind === 'read' ? 1 : 0);
  for (const first of operations) {
    const second = operations.find((one) => one.invoked > first.completed && position(one) < position(first));
    if (second !== undefined) return [first, second];
  }
  return [];
}
