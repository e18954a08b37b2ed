// The witness of a run: stores whose calls are delayed, lost, or applied long after they have timed out, and an operator who
// sometimes deletes, damages, reverts or retires the record, or starts a member without the flag or with another URL.
import { utf8Bytes, utf8Text } from '@quorate/base';
import { crc32c } from '@quorate/host';
import { MemoryWitness, type StoredObject, type WitnessStore } from '@quorate/server/internal';
import { type PlainRecord, readRecord } from './checkers/raft/witness.ts';
import { WitnessReader } from './checkers/raft/witness-reader.ts';
import { Draw } from './draw.ts';
import type { Scheduler } from './scheduler.ts';
import type { SimNode } from './sim-node.ts';

export const WITNESS_URL = 'file:///witness';
const OTHER_URL = 'file:///elsewhere';
/** Longer than a member waits for a response. */
const LATE_MS = 9000;
/** Shorter than a member waits for a response. */
const TIMELY_MS = 2000;
/** A member has acted on a result by then. */
const REACTION_MS = 150;
/** Long enough for a member to take the record, and to read it again. */
const SEPARATION_MS = 8000;
/** Long enough for the members to meet again, and to read the retired record together. */
const RETIREMENT_MS = 12_000;
/** No log of a run is this long. */
const LOST_FLOOR = 2 ** 50;

/** A version of the record that no member has written. */
export function edited(
  { bytes }: StoredObject,
  version: string,
  edit: (fields: RecordJson) => void,
): StoredObject {
  const fields = JSON.parse(utf8Text(bytes).split('\n')[1]!);
  edit(fields);
  const json = JSON.stringify(fields);
  return {
    bytes: utf8Bytes(`quorate-witness 1 ${crc32c(utf8Bytes(json)).toString(16)}\n${json}\n`),
    version,
  };
}

interface RecordJson {
  registration: { id: string };
  floor: { index: number };
  counter: number;
  retiredBy?: string;
}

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
  violated(message: string): void;
  /** Cuts the link between the members for a while, so that one takes the record. */
  separate(durationMs: number): void;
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
  /** The share of starts that are shown a floor beyond both logs for some seconds, as if both disks had gone back in time. */
  lostFloors: number;
  /** The mean time between two outages or changes to the record; 0: none. */
  incidentMeanMs: number;
}

export const NO_WITNESS_FAULTS: WitnessFaults = {
  meanMs: 5,
  lostRequests: 0,
  lostResponses: 0,
  late: 0,
  otherFlags: 0,
  lostFloors: 0,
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
  readonly #readers = new Map<SimNode, WitnessReader>();
  /** The record's earlier versions, newest last. */
  readonly #versions: StoredObject[] = [];
  /** Puts back the version that a reversion has replaced, unless a member has written another since. */
  #undoReversion: (() => void) | undefined;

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
      incidentMeanMs: draw.pick([0, 2000, 5000, 15_000]),
      lostFloors: draw.pick([0, 0, 0.2]),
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
      const kind = draw.weighted({
        outage: 4,
        'one cut off': 6,
        deletion: 1,
        damage: 1,
        reversion: 2,
        retirement: 2,
      })!;
      const affected = kind === 'outage' ? [...nodes] : kind === 'one cut off' ? [draw.pick(nodes)] : [];
      const name = this.recordName;
      this.#world.trace('witness', kind);
      this.#world.count(`witness ${kind}`);
      for (const node of affected) this.cutOff.add(node);
      if (name !== undefined && kind === 'deletion') this.objects().delete(name);
      if (name !== undefined && kind === 'damage')
        this.objects().set(name, { bytes: utf8Bytes('damaged'), version: `damaged ${scheduler.nowMs}` });
      if (name !== undefined && (kind === 'reversion' || kind === 'retirement')) {
        this.#observer?.separate(SEPARATION_MS);
        scheduler.after(SEPARATION_MS / 2, () => {
          if (this.faults.incidentMeanMs === 0) return;
          if (kind === 'reversion') this.#revert(name);
          else this.#retire(name);
        });
      }
      scheduler.after(draw.exponential(3000), () => {
        for (const node of affected) this.cutOff.delete(node);
        this.#deleteIf((record) => record === undefined);
      });
      this.startIncidents(nodes);
    });
  }

  /** Whether the stored record is one that a member could take. */
  get isFree(): boolean {
    const { record } = this;
    const isReverted =
      this.objects()
        .get(this.recordName ?? '')
        ?.version.startsWith('reverted') === true;
    return record !== undefined && record.holder === undefined && !record.isRetired && !isReverted;
  }

  /** Goes back only behind what every instance has seen. No rule protects a member that has missed the later versions. */
  #revert(name: string): void {
    const newest = this.objects().get(name);
    const readers = [...this.#readers.values()];
    const older = this.#versions.findLast(({ bytes }) => {
      const record = readRecord(bytes)!;
      return record.id === this.record?.id && readers.every((reader) => reader.hasSeenLaterThan(record));
    });
    if (newest === undefined || older === undefined || this.#undoReversion !== undefined) return;
    const reverted = { ...older, version: `reverted ${this.#world.scheduler.nowMs}` };
    this.objects().set(name, reverted);
    this.#world.count('witness records reverted');
    this.#undoReversion = () => {
      if (this.objects().get(name) === reverted) this.objects().set(name, newest);
    };
  }

  #retire(name: string): void {
    if (this.record === undefined) return;
    const retired = edited(this.objects().get(name)!, `retired ${this.#world.scheduler.nowMs}`, (fields) => {
      fields.retiredBy = fields.registration.id = 'recovered';
      fields.counter++;
    });
    this.objects().set(name, retired);
    this.#world.scheduler.after(RETIREMENT_MS, () => {
      if (this.objects().get(name) === retired) this.objects().delete(name);
    });
  }

  calm(): void {
    this.faults = NO_WITNESS_FAULTS;
    this.cutOff.clear();
    this.#deleteIf((record) => record?.isRetired !== false);
  }

  /** The store of one member instance. A call that is under way when the instance ends may still be applied. */
  open(node: SimNode, url: string): WitnessStore {
    const objects = this.objects(url);
    const store = new MemoryWitness(objects);
    let isClosed = false;
    let lastWritten: PlainRecord | undefined;
    const { scheduler, seed } = this.#world;
    const reader = new WitnessReader(
      () => node.member,
      (message) => this.#observer?.violated(`${node.name} ${message}`),
    );
    this.#readers.set(node, reader);
    this.#undoReversion?.();
    this.#undoReversion = undefined;
    const hasLostFloor = new Draw(seed, `floor of ${node.name}`, node.starts).chance(this.faults.lostFloors);
    let lostFloorUntilMs = hasLostFloor ? undefined : 0;
    /** Only an instance's first reads show the lost floor, and it stays lost for a while. */
    const read = async (name: string): Promise<StoredObject | undefined> => {
      const stored = await store.read(name);
      if (!name.endsWith('.record')) return stored;
      if (readRecord(stored?.bytes) === undefined) lostFloorUntilMs = 0;
      lostFloorUntilMs ??= scheduler.nowMs + 3000;
      if (scheduler.nowMs >= lostFloorUntilMs) return stored;
      return edited(stored!, stored!.version, ({ floor }) => Object.assign(floor, { index: LOST_FLOOR }));
    };
    const review = (): void => {
      if (this.#readers.get(node) === reader && node.member?.isStopping() === false)
        reader.review(LOST_FLOOR);
    };
    const call = <T>(
      apply: () => Promise<T>,
      onResult: (result: T, isTimely: boolean) => void,
      lateFactor = 0.25,
    ): Promise<T> => {
      if (isClosed) return Promise.reject(new Error('closed'));
      review();
      const untilMs = scheduler.nowMs + TIMELY_MS;
      return this.#call(
        node,
        apply,
        (result) => isClosed || onResult(result, scheduler.nowMs < untilMs),
        lateFactor,
      );
    };
    return {
      read: (name) =>
        call(
          () => read(name),
          (stored, isTimely) => {
            if (!name.endsWith('.record')) return;
            reader.shown(isTimely ? readRecord(stored?.bytes) : undefined);
            // A member that must not write makes its next call only seconds later.
            node.clock.setTimer(REACTION_MS, review);
          },
        ),
      write: (name, bytes, version) => {
        const record = name.endsWith('.record') ? readRecord(bytes) : undefined;
        if (record === undefined)
          return call(
            () => store.write(name, bytes, version),
            () => {},
          );
        lastWritten = record;
        const stored = objects.get(name);
        const replaced = stored && (readRecord(stored.bytes) ?? ('damaged' as const));
        const holds = stored?.version === version;
        this.#world.trace(node.name, `writes the record ${record.id}, holder ${record.holder?.toString(16)}`);
        if (holds && typeof replaced === 'object' && record.holder === node.memberId) reader.taking(replaced);
        this.#observer?.writing(node, record, holds ? { record: replaced } : undefined);
        const onResult = (result: string | undefined, isTimely: boolean): void => {
          if (result === undefined) return;
          this.#versions.push({ bytes, version: result });
          if (record !== lastWritten) return;
          reader.shown(isTimely ? record : undefined);
          reader.writeEnded(true);
          this.#observer?.written(node, record);
        };
        return call(() => store.write(name, bytes, version), onResult, 2).catch((error: unknown) => {
          if (record === lastWritten) reader.writeEnded(false);
          throw error;
        });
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

  /** The members replace neither a damaged record nor a retired one, and ask the operator to delete it. */
  #deleteIf(isUnusable: (record: PlainRecord | undefined) => boolean): void {
    for (const [name, { bytes }] of this.objects())
      if (name.endsWith('.record') && isUnusable(readRecord(bytes))) this.objects().delete(name);
  }
}
