// Reads and writes a few shared keys through every client, and judges the recorded history.
import assert from 'node:assert/strict';
import { contradiction, type Operation } from './applied-order.ts';
import type { Client } from './clients.ts';

const REQUEST_GAP_MS = 40;
/** Short histories keep a failure readable. */
const OPERATIONS_PER_KEY = 40;

export class Traffic {
  readonly #histories = new Map<string, Operation[]>();
  readonly #acknowledged: string[] = [];
  readonly #running: Promise<unknown>[] = [];
  readonly #timer: NodeJS.Timeout;
  #order = 0;
  #operations = 0;

  constructor(clients: readonly Client[]) {
    let round = 0;
    this.#timer = setInterval(() => {
      for (const [at, client] of clients.entries()) {
        // A failure is in the history, as an operation whose outcome is unknown.
        this.#running.push(this.send(client, (round + at) % 2 === 0 ? 'write' : 'read').catch(() => {}));
      }
      round++;
    }, REQUEST_GAP_MS);
  }

  /** Every write has a value of its own. */
  async send(client: Client, kind: 'read' | 'write'): Promise<void> {
    const number = this.#operations++;
    const key = `key-${Math.floor(number / OPERATIONS_PER_KEY)}`;
    const value = kind === 'write' ? `value-${number}` : undefined;
    const history = this.#histories.get(key) ?? [];
    this.#histories.set(key, history);
    const begun = { kind, client: client.name, value, invoked: this.#order++ };
    const at = history.push({ ...begun, completed: Number.POSITIVE_INFINITY }) - 1;
    if (value === undefined) begun.value = await client.get(key);
    else await client.put(key, value).then(() => this.#acknowledged.push(value));
    history[at] = { ...begun, completed: this.#order++ };
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await Promise.all(this.#running);
  }

  /** @param applied the values of all writes that the cluster has applied */
  verify(applied: readonly string[]): void {
    const values = new Set(applied);
    const repeated = applied.filter((value, at) => applied.indexOf(value) !== at);
    const lost = this.#acknowledged.filter((value) => !values.has(value));
    assert.deepEqual({ repeated, lost }, { repeated: [], lost: [] });
    for (const [key, history] of this.#histories) {
      const culprits = contradiction(history, applied);
      assert.deepEqual(culprits, [], `${key} is not linearizable: ${JSON.stringify({ culprits, history })}`);
    }
  }
}
