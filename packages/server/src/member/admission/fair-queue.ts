// A queue that users share equally, as do the connections of each user: deficit round robin on two levels. A caller that had
// nothing waiting gets its first turn ahead of those with a backlog, as in FQ-CoDel (RFC 8290). It has no clock and does no I/O.
import { assert, StringMap } from '@quorate/base';

/** A double-ended queue whose `shift` takes constant time at any length. */
export class Deque<Item> {
  #items: (Item | undefined)[] = [];
  #head = 0;

  get length(): number {
    return this.#items.length - this.#head;
  }

  push(item: Item): void {
    this.#items.push(item);
  }

  get first(): Item | undefined {
    return this.#items[this.#head];
  }

  toArray(): Item[] {
    return this.#items.slice(this.#head) as Item[];
  }

  /** Inserts into a sorted queue. */
  insert(item: Item, orderOf: (item: Item) => number): void {
    const items = this.#items as Item[];
    const isLast = this.length === 0 || orderOf(items.at(-1) as Item) <= orderOf(item);
    if (isLast) items.push(item);
    else {
      let at = this.#head;
      while (orderOf(items[at] as Item) <= orderOf(item)) at++;
      items.splice(at, 0, item);
    }
  }

  pop(): Item | undefined {
    return this.length > 0 ? this.#items.pop() : undefined;
  }

  shift(): Item | undefined {
    if (this.length === 0) return undefined;
    const item = this.#items[this.#head];
    this.#items[this.#head++] = undefined;
    if (this.#head >= 1024 && 2 * this.#head >= this.#items.length) {
      this.#items = this.#items.slice(this.#head);
      this.#head = 0;
    }
    return item;
  }
}

interface Share {
  /** The total size of its waiting items; 0 exactly if there are none. */
  size: number;
  /** How many of its connections have items and are not paused. */
  ready: number;
  isInRotation: boolean;
  /** The turns that it must still skip to pay for what it has used. */
  debt: number;
}

/** Round robin over users or connections. An empty one stays until its `debt` is paid, so that pausing gains a caller nothing. */
class Rotation<Member extends Share> {
  readonly #fresh = new Deque<Member>();
  readonly #backlogged = new Deque<Member>();
  /**
   * Whether the last turn went to `#fresh`. It alternates with `#backlogged`, so that a stream of new connections cannot starve
   * the others.
   */
  #wasFresh = false;

  add(member: Member): void {
    if (!member.isInRotation) this.#fresh.push(member);
    member.isInRotation = true;
  }

  /** At least one member must be ready. */
  next(forget: (member: Member) => void): Member {
    for (;;) {
      this.#wasFresh = this.#fresh.length > 0 && (!this.#wasFresh || this.#backlogged.length === 0);
      const member = (this.#wasFresh ? this.#fresh : this.#backlogged).shift();
      assert(member !== undefined, 'a share with an item is in its rotation');
      if (member.debt === 0 && member.ready === 0) {
        member.isInRotation = false;
        if (member.size === 0) forget(member);
        continue;
      }
      this.#backlogged.push(member);
      if (member.debt === 0) return member;
      member.debt--;
    }
  }
}

interface User<Item> extends Share {
  readonly name: string;
  readonly connections: Map<object, Connection<Item>>;
  readonly rotation: Rotation<Connection<Item>>;
  readonly forget: (connection: Connection<Item>) => void;
}

interface Connection<Item> extends Share {
  readonly key: object;
  readonly user: User<Item>;
  readonly items: Deque<Item>;
}

export interface Sized {
  /** Positive. The caller whose items add up to the most is the heaviest. */
  readonly size: number;
  /** A connection's items are served in order of this number, and then in order of arrival. */
  readonly order?: number;
}

const orderOf = ({ order = 0 }: Sized): number => order;

export class FairQueue<Item extends Sized> {
  #length = 0;
  #size = 0;
  readonly #users = new StringMap<User<Item>>();
  #rotation = new Rotation<User<Item>>();
  /** The connections that have items. */
  readonly #waiting = new Map<object, Connection<Item>>();
  readonly #paused = new Set<Connection<Item>>();
  #served: Connection<Item> | undefined;
  readonly #forget = (user: User<Item>): void => void this.#users.delete(user.name);

  get length(): number {
    return this.#length;
  }

  get size(): number {
    return this.#size;
  }

  /** Whether `shift` would return an item. */
  get isReady(): boolean {
    return this.#waiting.size > this.#paused.size;
  }

  firstOf(connection: object): Item | undefined {
    return this.#waiting.get(connection)?.items.first;
  }

  /** A connection's items are served in order. So while it has items queued, new ones count for the user of the first. */
  push(user: string, key: object, item: Item): void {
    let connection = this.#waiting.get(key);
    if (connection === undefined) {
      connection = this.#connectionOf(this.#userNamed(user), key);
      this.#waiting.set(key, connection);
      this.#makeReady(connection);
    }
    connection.items.insert(item, orderOf);
    this.#length++;
    this.#resize(connection, item.size);
  }

  /** Removes the item whose turn it is, at a cost of one unit. An item that must stay pauses its connection until `resume`. */
  shift(mustStay?: (item: Item) => boolean): Item | undefined {
    while (this.isReady) {
      const user = this.#rotation.next(this.#forget);
      const connection = user.rotation.next(user.forget);
      this.#served = connection;
      if (!mustStay?.(connection.items.first as Item))
        return this.#removed(connection, connection.items.shift());
      this.#paused.add(connection);
      connection.ready--;
      user.ready--;
    }
    return undefined;
  }

  resume(): void {
    for (const connection of this.#paused) this.#makeReady(connection);
  }

  /** Sets the cost of the item that `shift` returned last. */
  charge(units: number): void {
    const connection = this.#served;
    if (connection === undefined || units <= 1) return;
    const debt = Math.ceil(units) - 1;
    // Without a competitor, there is nobody to give the skipped turns to.
    if (this.#users.size > 1) connection.user.debt += debt;
    if (connection.user.connections.size > 1) connection.debt += debt;
  }

  /** Removes the newest item of the heaviest user's heaviest connection. */
  evict(): Item | undefined {
    const user = heaviest(this.#users.values());
    const connection = user && heaviest(user.connections.values());
    return connection && this.#removed(connection, connection.items.pop());
  }

  /** Removes and returns the matching items. The predicate must not change the queue. */
  extract(matches: (item: Item) => boolean): Item[] {
    const extracted: Item[] = [];
    for (const connection of [...this.#waiting.values()]) {
      const { items } = connection;
      for (let left = items.length; left > 0; left--) {
        const item = items.shift() as Item;
        if (matches(item)) extracted.push(this.#removed(connection, item));
        else items.push(item);
      }
    }
    return extracted;
  }

  #makeReady(connection: Connection<Item>): void {
    this.#paused.delete(connection);
    connection.ready++;
    connection.user.ready++;
    connection.user.rotation.add(connection);
    this.#rotation.add(connection.user);
  }

  #userNamed(name: string): User<Item> {
    let user = this.#users.get(name);
    if (user === undefined) {
      const connections = new Map<object, Connection<Item>>();
      const forget = ({ key }: Connection<Item>): void => void connections.delete(key);
      user = {
        name,
        size: 0,
        ready: 0,
        isInRotation: false,
        debt: 0,
        connections,
        rotation: new Rotation(),
        forget,
      };
      this.#users.set(name, user);
    }
    return user;
  }

  #connectionOf(user: User<Item>, key: object): Connection<Item> {
    let connection = user.connections.get(key);
    if (connection === undefined) {
      connection = { key, user, size: 0, ready: 0, isInRotation: false, debt: 0, items: new Deque() };
      user.connections.set(key, connection);
    }
    return connection;
  }

  #removed(connection: Connection<Item>, item: Item | undefined): Item {
    assert(item !== undefined, 'a connection with a size has an item');
    this.#resize(connection, -item.size);
    if (connection.size === 0) {
      // Only a rotation removes a share, so a paused connection must rejoin its rotation first.
      if (connection.ready === 0) this.#makeReady(connection);
      this.#waiting.delete(connection.key);
      connection.ready--;
      connection.user.ready--;
    }
    if (--this.#length === 0) {
      this.#users.clear();
      this.#rotation = new Rotation();
      this.#served = undefined;
    }
    return item;
  }

  #resize(connection: Connection<Item>, change: number): void {
    connection.size += change;
    connection.user.size += change;
    this.#size += change;
  }
}

function heaviest<Member extends Share>(members: Iterable<Member>): Member | undefined {
  let found: Member | undefined;
  for (const member of members) if (member.size > (found?.size ?? 0)) found = member;
  return found;
}
