/**
 * A second connection, for watches that the member in use has refused. Moving the client's own connection would move the
 * application's running watches too, and those would end if the next member refused them.
 */
import type { Caller } from './caller.ts';
import { WatchPool } from './watch-pool.ts';

export class Detour {
  readonly #main: Caller;
  readonly #connect: (endpoints: readonly string[]) => Caller;
  /** The watches that use the detour. Its connection stays open while there are any. */
  readonly #users = new Set<object>();
  #caller: Caller | undefined;
  #pool: WatchPool | undefined;

  constructor(main: Caller, connect: (endpoints: readonly string[]) => Caller) {
    this.#main = main;
    this.#connect = connect;
  }

  /** Where to start a watch; undefined if the client knows only one address. */
  use(user: object): WatchPool | undefined {
    const { endpoints, endpoint = '', hasAlternative } = this.#main.connection;
    if (!hasAlternative) return undefined;
    this.#users.add(user);
    if (this.#pool !== undefined) return this.#pool;
    const next = endpoints.indexOf(endpoint) + 1;
    const othersFirst = [...endpoints.slice(next), ...endpoints.slice(0, next)];
    this.#caller ??= this.#connect(othersFirst);
    const { connection } = this.#caller;
    if (String(connection.endpoints) !== String(othersFirst)) connection.setEndpoints(othersFirst);
    if (connection.current !== undefined) connection.leave(connection.current);
    this.#pool = new WatchPool(this.#caller, { requireLeader: true });
    return this.#pool;
  }

  /** Sends later watches to the next member. Those that run in the pool stay there. */
  avoid(pool: WatchPool): void {
    if (this.#pool === pool) this.#pool = undefined;
  }

  release(user: object): void {
    if (!this.#users.delete(user) || this.#users.size > 0) return;
    this.#caller?.connection.close();
    this.#caller = undefined;
    this.#pool = undefined;
  }
}
