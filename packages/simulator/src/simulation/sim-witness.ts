// The witness of a run: stores whose calls are delayed, lost, or applied long after they have timed out, and an operator who
// sometimes deletes the record, damages it, or starts a member without the flag or with another URL.
import { utf8Bytes } from '@quorate/base';
import { MemoryWitness, type StoredObject, type WitnessStore } from '@quorate/server/internal';
import { type PlainRecord, readRecord } from './checkers/raft/witness.ts';
import { Draw } from './draw.ts';
import type { Scheduler } from './scheduler.ts';
import type { SimNode } from './sim-node.ts';

export const WITNESS_URL = 'file:///witness';
const OTHER_URL = 'file:///elsewhere';
/** Longer than a member waits for a response. */
const LATE_MS = 9000;

/** What is told of a member's writes to the record. */
export interface WitnessObserver {
  /** @param before undefined if the record is missing; absent if the write's condition does not hold now */
  writing(
    node: SimNode,
    record: PlainRecord,
    before?: { readonly record: PlainRecord | 'damaged' | undefined },
  ): void;
  /** The member has been told that its latest write was applied. */
  written(node: SimNode, record: PlainRecord): void;
}

export interface WitnessWorld {
  readonly seed: number;
  readonly scheduler: Scheduler;
  trace(who: string, text: string): void;
  count(name: string): void;
}

/** How the calls of a run fare. Each share applies to a call independently. */
export interface WitnessFaults {
  /** One way. */
  meanMs: number;
  lostRequests: number;
  lostResponses: number;
  /** The call fails at once, or times out, and is applied later. This is more likely for a write of the record. */
  late: number;
  /** The share of starts with a missing or different flag. */
  otherFlags: number;
  /** The mean time between two outages, deletions or damages; 0: none. */
  incidentMeanMs: number;
}

export const NO_WITNESS_FAULTS: WitnessFaults = {
  meanMs: 5,
  lostRequests: 0,
  lostResponses: 0,
  late: 0,
  otherFlags: 0,
  incidentMeanMs: 0,
};

export class SimWitness {
  faults: WitnessFaults;
  /** The machines whose calls get no response. */
  readonly cutOff = new Set<SimNode>();
  /** The identity of the data directory on each disk. */
  readonly volumes = new Map<object, string>();
  calls = 0;
  readonly #world: WitnessWorld;
  readonly #observer: WitnessObserver | undefined;
  readonly #draw: Draw;
  readonly #buckets = new Map<string, Map<string, StoredObject>>();
  /** The URL with which each machine has last started. */
  readonly #urls = new Map<SimNode, string | undefined>();

  constructor(world: WitnessWorld, observer?: WitnessObserver) {
    const draw = new Draw(world.seed, 'witness');
    this.#world = world;
    this.#observer = observer;
    this.#draw = draw;
    this.faults = {
      meanMs: draw.pick([1, 25, 25, 150]),
      lostRequests: draw.pick([0, 0, 0.02]),
      lostResponses: draw.pick([0, 0.02, 0.1]),
      late: draw.pick([0, 0.05, 0.2]),
      otherFlags: draw.pick([0, 0, 0.1]),
      incidentMeanMs: draw.pick([0, 5000, 15_000]),
    };
  }

  objects(url: string = WITNESS_URL): Map<string, StoredObject> {
    if (!this.#buckets.has(url)) this.#buckets.set(url, new Map());
    return this.#buckets.get(url)!;
  }

  get recordName(): string | undefined {
    return [...this.objects().keys()].findLast((name) => name.endsWith('.record'));
  }

  get record(): PlainRecord | undefined {
    return readRecord(this.objects().get(this.recordName ?? '')?.bytes);
  }

  /** `--witness-url` for a start. */
  urlFor(node: SimNode): string | undefined {
    const draw = new Draw(this.#world.seed, `witness of ${node.name}`, node.starts);
    const url = draw.chance(this.faults.otherFlags) ? draw.pick([undefined, OTHER_URL]) : WITNESS_URL;
    this.#urls.set(node, url);
    return url;
  }

  hasOtherFlags(node: SimNode): boolean {
    return this.#urls.get(node) !== WITNESS_URL;
  }

  /** How a machine's file system identifies its data directory. */
  directoryOf({ disk }: SimNode): string {
    if (!this.volumes.has(disk)) this.volumes.set(disk, String(this.volumes.size + 1));
    return this.volumes.get(disk)!;
  }

  startIncidents(nodes: readonly SimNode[]): void {
    const { scheduler } = this.#world;
    const draw = this.#draw;
    if (this.faults.incidentMeanMs === 0) return;
    scheduler.after(draw.exponential(this.faults.incidentMeanMs), () => {
      if (this.faults.incidentMeanMs === 0) return;
      const kind = draw.weighted({ outage: 4, 'one cut off': 6, deletion: 1, damage: 1 })!;
      const affected = kind === 'outage' ? [...nodes] : kind === 'one cut off' ? [draw.pick(nodes)] : [];
      const name = this.recordName;
      this.#world.trace('witness', kind);
      this.#world.count(`witness ${kind}`);
      for (const node of affected) this.cutOff.add(node);
      if (name !== undefined && kind === 'deletion') this.objects().delete(name);
      if (name !== undefined && kind === 'damage')
        this.objects().set(name, { bytes: utf8Bytes('damaged'), version: `damaged ${scheduler.nowMs}` });
      scheduler.after(draw.exponential(3000), () => {
        for (const node of affected) this.cutOff.delete(node);
        this.#deleteDamaged();
      });
      this.startIncidents(nodes);
    });
  }

  calm(): void {
    this.faults = NO_WITNESS_FAULTS;
    this.cutOff.clear();
    this.#deleteDamaged();
  }

  /** The store of one member instance. A call that is under way when the instance ends may still be applied. */
  open(node: SimNode, url: string): WitnessStore {
    const objects = this.objects(url);
    const store = new MemoryWitness(objects);
    let isClosed = false;
    let lastWritten: PlainRecord | undefined;
    const call = <T>(
      apply: () => Promise<T>,
      onResult?: (result: T) => void,
      lateFactor = 0.25,
    ): Promise<T> =>
      isClosed
        ? Promise.reject(new Error('closed'))
        : this.#call(node, apply, (result) => isClosed || onResult?.(result), lateFactor);
    return {
      read: (name) => call(() => store.read(name)),
      write: (name, bytes, version) => {
        const record = name.endsWith('.record') ? readRecord(bytes) : undefined;
        if (record !== undefined) {
          lastWritten = record;
          const stored = objects.get(name);
          const before = { record: stored && (readRecord(stored.bytes) ?? ('damaged' as const)) };
          this.#world.trace(
            node.name,
            `writes the record ${record.id}, holder ${record.holder?.toString(16)}`,
          );
          this.#observer?.writing(node, record, stored?.version === version ? before : undefined);
        }
        return call(
          () => store.write(name, bytes, version),
          (result) =>
            record !== undefined &&
            record === lastWritten &&
            result !== undefined &&
            this.#observer?.written(node, record),
          record === undefined ? undefined : 2,
        );
      },
      close: () => {
        isClosed = true;
      },
    };
  }

  #call<T>(
    node: SimNode,
    apply: () => Promise<T>,
    onResult: (result: T) => void,
    lateFactor: number,
  ): Promise<T> {
    const { scheduler } = this.#world;
    const { meanMs, lostRequests, lostResponses, late } = this.faults;
    const draw = this.#draw;
    const { clock } = node;
    const { life } = clock;
    this.calls++;
    return new Promise((resolve, reject) => {
      const respond = (run: () => void): void => {
        if (clock.life === life)
          scheduler.at(Math.max(scheduler.nowMs + draw.exponential(meanMs), clock.busyUntilMs), clock, run);
      };
      if (this.cutOff.has(node) || draw.chance(lostRequests)) {
        if (late > 0 && draw.chance(0.7)) respond(() => reject(new Error('connection refused')));
        return;
      }
      const isLate = draw.chance(late * lateFactor);
      const hasFailed = isLate && draw.chance(0.8);
      if (hasFailed) respond(() => reject(new Error('connection reset')));
      const delayMs = isLate ? draw.exponential(draw.pick([500, 3000, LATE_MS])) : draw.exponential(meanMs);
      scheduler.at(clock.worldMs + delayMs, undefined, () => {
        void apply().then((result) => {
          if (hasFailed || draw.chance(lostResponses))
            return respond(() => reject(new Error('connection reset')));
          respond(() => {
            onResult(result);
            resolve(result);
          });
        });
      });
    });
  }

  #deleteDamaged(): void {
    for (const [name, { bytes }] of this.objects())
      if (name.endsWith('.record') && readRecord(bytes) === undefined) this.objects().delete(name);
  }
}
