// The server around one node: it finishes writes and applies entries after a delay, takes snapshots, and crashes.
import { assert, type Random } from '@quorate/base';
import { Disk } from './disk.ts';
import type { History } from './history.ts';
import {
  type Implementation,
  type Input,
  type Node,
  noOutput,
  type Output,
  type Start,
  type Stored,
  type Write,
} from './node.ts';

type Settings = Omit<Start, keyof Stored | 'seed'>;

export class Host {
  readonly id: bigint;
  readonly implementation: Implementation;
  readonly disk = new Disk();
  /** The last index that the node has reported as committed since it started. */
  committed = 0;
  applied = 0;
  /** The index of the last confirmed read. */
  readIndex = 0;
  /** The probabilities that, in one round, a write finishes and the state machine catches up. */
  speed = { disk: 1, apply: 1 };
  readonly #settings: Settings;
  readonly #random: Random;
  readonly #history: History;
  #node: Node | undefined;
  #inputs: Input[] = [];
  #writes: Write[] = [];

  constructor(implementation: Implementation, settings: Settings, random: Random, history: History) {
    this.id = settings.id;
    this.implementation = implementation;
    this.#settings = settings;
    this.#random = random;
    this.#history = history;
  }

  get isUp(): boolean {
    return this.#node !== undefined;
  }

  get isGo(): boolean {
    return this.implementation.name === 'Go';
  }

  start(): void {
    if (this.isUp) return;
    this.applied = this.disk.snapshot.index;
    this.committed = this.applied;
    this.#node = this.implementation.start({
      ...this.#settings,
      ...this.disk.read(),
      seed: this.#random.nextUint32(),
    });
  }

  crash(): void {
    const surviving = this.#random.nextBelow(this.#writes.length + 1);
    for (const write of this.#writes.splice(0).slice(0, surviving)) this.disk.write(write);
    this.#inputs = [];
    this.#node = undefined;
  }

  give(input: Input): void {
    if (this.isUp) this.#inputs.push(input);
  }

  /** Takes a snapshot, and lets the node keep a few of the entries that it covers. */
  compact(): void {
    const index = this.applied - this.#random.nextBelow(4);
    if (!this.isUp || index <= this.disk.snapshot.index) return;
    this.disk.compact(this.#history.snapshot(this.applied));
    this.give({ kind: 'compact', index, snapshot: this.#history.snapshot(this.applied) });
  }

  /** Lets the disk and the state machine work for one round. */
  work(): void {
    while (this.#writes.length > 0 && this.#random.nextFloat() < this.speed.disk) {
      const write = this.#writes.shift() as Write;
      this.disk.write(write);
      if (write.snapshot === undefined) this.give({ kind: 'written' });
      else {
        this.crash();
        this.start();
      }
    }
    if (!this.isUp || this.#random.nextFloat() >= this.speed.apply) return;
    while (this.applied < this.committed) {
      const index = ++this.applied;
      this.give({ kind: 'applied', index, change: this.#history.at(index).change });
    }
  }

  turn(trace: (id: bigint, event: object) => void): Output | Promise<Output> {
    if (this.#node === undefined || this.#inputs.length === 0) return noOutput();
    for (const input of this.#inputs) trace(this.id, input);
    return this.#node(this.#inputs.splice(0));
  }

  /** A Go node's writes are durable at once, and it continues after a snapshot. */
  accept({ writes, committed }: Output): void {
    if (!this.isGo) this.#writes.push(...writes);
    else {
      for (const write of writes) this.disk.write(write);
      this.applied = Math.max(this.applied, this.disk.snapshot.index);
      this.committed = Math.max(this.committed, this.applied);
    }
    for (const { index } of committed)
      assert(index === ++this.committed, `entry ${index} was committed out of order`);
  }
}
