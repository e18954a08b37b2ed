// One client during one incident. It never repeats a request or reopens a stream, so only its library can save them.
import { sleep } from '../../../harness/cluster.ts';
import type { Holding, Row } from './clients.ts';
import type { Driver, Order } from './driver.ts';
import type { Outcome } from './table.ts';

const DEADLINE_MS = 5000;

export class Application {
  readonly row: Row;
  /** The keys that exist while it has its lease and its place in the lock's queue begin with these. */
  readonly leaseKey: string;
  readonly lockName: string;
  readonly #driver: Driver;
  readonly #prefix: string;
  readonly #name: string;
  readonly #outcome: Outcome;
  readonly #seen = new Map<Holding, string>();
  readonly #ended = new Map<Holding, string>();
  #requests = 0;

  constructor(row: Row, driver: Driver, prefix: string, number: number, outcome: Outcome) {
    this.row = row;
    this.#driver = driver;
    this.#prefix = prefix;
    this.#name = `${prefix}${number}`;
    this.leaseKey = `${prefix}lease/${number}`;
    this.lockName = `${prefix}lock/${number}`;
    this.#outcome = outcome;
    this.#requests = number;
  }

  async open(endpoints: readonly string[], password: string, leaseSeconds: number): Promise<void> {
    await this.#order('open', endpoints.join(), password);
    for (const what of this.row.holds) {
      void this.#hold(what, String(leaseSeconds)).then(
        () => (what === 'lock' ? this.#seen.set(what, 'end') : this.#ended.set(what, 'it ended')),
        ({ message }: Error) => this.#ended.set(what, message),
      );
    }
  }

  /** Sends a put or a get. @returns the key of an acknowledged put */
  async request(): Promise<string | undefined> {
    const command = this.#requests++ % 2 === 0 ? 'put' : 'get';
    const key = `${this.#prefix}put/${this.#name}/${this.#requests}`;
    this.#outcome.requests++;
    const response = this.#order(command, key).then(
      () => undefined,
      ({ message }: Error) => message,
    );
    const error = await Promise.race([response, sleep(DEADLINE_MS, 'timed out')]);
    if (error !== undefined) this.#outcome.failed.push(error);
    return error === undefined && command === 'put' ? key : undefined;
  }

  /** Why streams have ended so far. */
  get errors(): string[] {
    return [...this.#ended].map(([what, reason]) => `${this.row.name}: ${what}: ${reason}`);
  }

  get isWatching(): boolean {
    return this.row.holds.every((what) => !what.endsWith('watch') || this.#seen.has(what));
  }

  /** Whether each watch has seen the last write and the lock is acquired, unless they have failed. */
  get isSettled(): boolean {
    return this.row.holds.every(
      (what) => what === 'lease' || this.#ended.has(what) || this.#seen.get(what) === 'end',
    );
  }

  /** Records what it has lost. */
  close(leasedKeys: readonly string[]): void {
    for (const what of this.row.holds) {
      const isKept = what === 'lease' ? leasedKeys.includes(this.leaseKey) : this.#seen.get(what) === 'end';
      const reason = this.#ended.get(what) ?? (isKept ? undefined : 'without an error');
      if (reason !== undefined) this.#outcome.lost.push({ what, reason });
    }
    void this.#order('close', '-').catch(() => {});
  }

  #hold(what: Holding, leaseSeconds: string): Promise<unknown> {
    if (what === 'lease') return this.#order(what, this.leaseKey, leaseSeconds);
    if (what === 'lock') return this.#order(what, this.lockName, leaseSeconds);
    const key = this.#prefix + (what === 'quiet watch' ? 'quiet' : 'busy');
    return this.#order('watch', key, '-', (value) => this.#seen.set(what, value));
  }

  #order(command: Order['command'], key: string, value = '-', onEvent?: Order['onEvent']): Promise<unknown> {
    return this.#driver({ client: this.#name, command, key, value, onEvent });
  }
}
