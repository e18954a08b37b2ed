// Finds a waiter's predecessor in the queue of a lock or election. A single waiter reads only that key. Waiters in the
// same event loop turn share one scan of the queue; otherwise thousands of them would block the loop for seconds.
import { type Clock, latin1Key, prefixRangeEnd, StringMap } from '@quorate/base';
import { KeyValue, RangeRequest, SortOrder, SortTarget } from '@quorate/proto';
import type { MemberApi } from '../../../contracts/member-api.ts';

/** Marks a queue with one lookup so far. Reading a whole queue costs ten times as much as finding one key in it. */
const notRead: readonly KeyValue[] = [];

export class PredecessorFinder {
  readonly #member: Pick<MemberApi, 'range' | 'revision'>;
  readonly #clock: Clock;
  /** The queues by prefix, oldest key first. Valid for one revision and one turn. */
  readonly #queues = new StringMap<readonly KeyValue[]>();
  #revision = 0;

  constructor(member: Pick<MemberApi, 'range' | 'revision'>, clock: Clock) {
    this.#member = member;
    this.#clock = clock;
  }

  /** The newest key under the prefix that was created before `createRevision`, from local state. */
  lastBefore(prefix: Uint8Array, createRevision: number): Uint8Array | undefined {
    const revision = this.#member.revision();
    if (revision !== this.#revision) this.#queues.clear();
    this.#revision = revision;
    const name = latin1Key(prefix);
    let queue = this.#queues.get(name);
    if (queue === undefined) {
      if (this.#queues.size === 0) this.#clock.defer(() => this.#queues.clear());
      this.#queues.set(name, notRead);
      const newest = { sortTarget: SortTarget.CREATE, sortOrder: SortOrder.DESCEND, limit: 1 };
      return this.#read(prefix, { ...newest, maxCreateRevision: createRevision - 1 })[0]?.key;
    }
    if (queue === notRead) {
      queue = this.#read(prefix, {}).sort((one, other) => one.createRevision - other.createRevision);
      this.#queues.set(name, queue);
    }
    let [from, to] = [0, queue.length];
    while (from < to) {
      const middle = (from + to) >> 1;
      if ((queue[middle] as KeyValue).createRevision < createRevision) from = middle + 1;
      else to = middle;
    }
    return queue[from - 1]?.key;
  }

  #read(prefix: Uint8Array, overrides: Partial<RangeRequest>): KeyValue[] {
    const request = { key: prefix, rangeEnd: prefixRangeEnd(prefix), keysOnly: true, ...overrides };
    return this.#member.range(RangeRequest.create(request)).kvs.map((kv) => KeyValue.decode(kv));
  }
}
