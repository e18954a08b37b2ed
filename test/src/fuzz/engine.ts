// The fuzzing loop: mutate, run, and keep the inputs that reach new blocks. Inputs run in batches, and V8 is asked for coverage
// only after a batch. A batch with new coverage is run again in halves, to find the inputs responsible.
import { setImmediate as turn } from 'node:timers/promises';
import { seededRandom } from '@quorate/base';
import { covering, type Reach, readCorpus, writeCorpus } from './corpus.ts';
import { BlockCoverage, type Places } from './coverage.ts';
import { bytesAlive, bytesInUse } from './gauge.ts';
import { Mutator } from './mutator.ts';
import {
  BEGUN_SLOT,
  type Finding,
  type FuzzFigures,
  type FuzzOrder,
  type FuzzOutcome,
  INPUT_LIMIT_MS,
  INPUT_OFFSET_BYTES,
  LENGTH_SLOT,
  RETAINED_BYTES,
} from './protocol.ts';
import { shrink } from './shrink.ts';
import type { FuzzTarget } from './target.ts';

/**
 * A batch's size is a fraction of the inputs since the last find. Finds become rare, so rerunning batches stays a fixed share of
 * the work. After a find, batches are small again, because more finds are likely. Sizes do not depend on time, so that the seed
 * determines what is run.
 */
const SMALLEST_BATCH_INPUTS = 128;
const LARGEST_BATCH_INPUTS = 65_536;
const BATCH_SHARE = 1 / 8;
const ARENA_BYTES = 16 << 20;
/** One subject receives this many inputs of a chain, because creating a subject takes as long as a dozen inputs. */
const CHAIN_INPUTS = 256;
/** After this many inputs, the event loop runs the work that parsers have deferred. */
const TURN_INPUTS = 64;
/** Inputs that are slower or larger than this are measured again before the result counts. */
const NOTABLE_MS = 20;
const NOTABLE_BYTES = 1 << 20;
/**
 * After that, an input is measured again only if it exceeds the record by this factor, or exceeds a limit. Measuring takes
 * garbage collections, and a busy machine makes any input seem slow, so without the factor thousands would be run again.
 */
const MORE_NOTABLE = 1.25;
/** The default for a target with a generator: a quarter of the inputs are generated, and all are mutated. */
const DEFAULT_MIX = { generated: 0.25, intact: 0 };

/** Carries a finding out of the loop. */
class Found extends Error {
  readonly finding: Finding;
  constructor(finding: Finding) {
    super(finding.kind);
    this.finding = finding;
  }
}

/** Inputs that are stored consecutively in the arena. */
class Batch {
  readonly #arena: Buffer;
  readonly #ends = new Int32Array(LARGEST_BATCH_INPUTS);
  size = 0;
  /** Where the next one begins. */
  end = 0;

  constructor(arena: Buffer) {
    this.#arena = arena;
  }

  clear(): void {
    this.size = 0;
    this.end = 0;
  }

  /** Adds the input of `length` bytes that has been written at `end`. */
  add(length: number): Buffer {
    const input = this.#arena.subarray(this.end, this.end + length);
    this.end += length;
    this.#ends[this.size++] = this.end;
    return input;
  }

  at(number: number): Buffer {
    const start = number === 0 ? 0 : this.#ends[number - 1];
    return this.#arena.subarray(start, this.#ends[number]);
  }
}

export class Engine {
  readonly #target: FuzzTarget;
  readonly #order: FuzzOrder;
  readonly #coverage: BlockCoverage | undefined;
  readonly #corpus: Buffer[] = [];
  readonly #slots: Int32Array;
  readonly #underWay: Uint8Array;
  readonly #arena = Buffer.alloc(ARENA_BYTES);
  /** The earlier inputs of the chain's current subject. */
  #history: Buffer[] = [];
  /** Excludes the inputs that were run again to find their coverage. */
  #inputs = 0;
  #worstMs = 0;
  #worstBytes = 0;
  #peakBytes = 0;
  #startedMs = 0;
  readonly #startedCpu = process.cpuUsage();
  /** The memory in use after the previous input. */
  #lastBytes = bytesInUse();
  #notableMs = NOTABLE_MS;
  #notableBytes = NOTABLE_BYTES;

  constructor(target: FuzzTarget, order: FuzzOrder) {
    this.#target = target;
    this.#order = order;
    this.#coverage = order.explore ? new BlockCoverage() : undefined;
    this.#slots = new Int32Array(order.shared, 0, 2);
    this.#underWay = new Uint8Array(order.shared, INPUT_OFFSET_BYTES);
  }

  async run(): Promise<FuzzOutcome> {
    Error.stackTraceLimit = 0;
    this.#startedMs = performance.now();
    try {
      await this.#replayKept();
      await this.#reset();
      const aliveBytes = bytesAlive();
      await this.#loop();
      await this.#reset();
      await this.#checkRetained(aliveBytes);
      if (this.#order.save && this.#coverage !== undefined)
        writeCorpus(this.#target.name, covering(await this.#reaches(this.#coverage)));
      return { figures: this.#figures() };
    } catch (error) {
      if (!(error instanceof Found)) throw error;
      return { figures: this.#figures(), finding: error.finding };
    } finally {
      this.#coverage?.stop();
    }
  }

  #figures(): FuzzFigures {
    const cpu = process.cpuUsage(this.#startedCpu);
    return {
      target: this.#target.name,
      inputs: this.#inputs,
      seconds: (performance.now() - this.#startedMs) / 1000,
      cpuSeconds: (cpu.user + cpu.system) / 1e6,
      corpus: this.#corpus.length,
      blocks: this.#coverage?.blocks ?? 0,
      worstMs: this.#worstMs,
      worstBytes: this.#worstBytes,
      peakBytes: this.#peakBytes,
    };
  }

  // ------------------------------------------------------------------------------------------------------ inputs

  async #replayKept(): Promise<void> {
    const { name, seeds, generate } = this.#target;
    const random = seededRandom(this.#order.seed ^ 0x5eed);
    const generated = generate === undefined ? [] : Array.from({ length: 16 }, () => generate(random));
    for (const input of [...seeds(), ...readCorpus(name), ...generated]) {
      const bytes = Buffer.from(input);
      await this.#reset();
      this.#inputs++;
      await this.#execute(bytes);
      if (this.#coverage === undefined || this.#coverage.learn()) this.#corpus.push(bytes);
    }
    if (this.#corpus.length === 0) this.#corpus.push(Buffer.alloc(0));
  }

  async #loop(): Promise<void> {
    const target = this.#target;
    const random = seededRandom(this.#order.seed);
    const mutator = new Mutator(random, target.words ?? [], target.maxBytes);
    const endMs = this.#startedMs + this.#order.milliseconds;
    const batch = new Batch(this.#arena);
    let lastFind = this.#inputs;
    const pick = (): Buffer => {
      const size = this.#corpus.length;
      // The newest inputs are at the frontier of the known coverage.
      const recent = random.nextBelow(2) === 0 ? Math.max(0, size - 16) : 0;
      return this.#corpus[recent + random.nextBelow(size - recent)] as Buffer;
    };
    const { generate, mix = DEFAULT_MIX } = target;
    /** Writes the next input into the arena; returns its length. */
    const next = (at: number): number => {
      if (generate === undefined || random.nextFloat() >= mix.generated)
        return mutator.mutate(pick(), pick(), this.#arena, at);
      const made = generate(random);
      if (random.nextFloat() < mix.intact) return made.copy(this.#arena, at, 0, target.maxBytes);
      return mutator.mutate(made, pick(), this.#arena, at);
    };
    while (this.#inputs < this.#order.inputs && performance.now() < endMs) {
      const share = (this.#inputs - lastFind) * BATCH_SHARE;
      const batchInputs = Math.min(LARGEST_BATCH_INPUTS, Math.max(SMALLEST_BATCH_INPUTS, share));
      batch.clear();
      while (batch.size < batchInputs && batch.end + target.maxBytes <= ARENA_BYTES) {
        if (batch.size % CHAIN_INPUTS === 0) await this.#reset();
        this.#inputs++;
        const running = this.#execute(batch.add(next(batch.end)));
        if (running !== undefined) await running;
        if (batch.size % TURN_INPUTS > 0) continue;
        await turn();
        if (this.#inputs >= this.#order.inputs || performance.now() >= endMs) break;
      }
      if (await this.#keepNew(batch)) lastFind = this.#inputs;
    }
  }

  /** Adds the inputs that reached new coverage to the corpus. Returns whether there were any. */
  async #keepNew(batch: Batch): Promise<boolean> {
    const coverage = this.#coverage;
    const fresh = coverage?.takeNew();
    if (coverage === undefined || fresh === undefined || fresh.size === 0) return false;
    const wanted = new Set(fresh.keys());
    await this.#attribute(coverage, batch, 0, batch.size, fresh, wanted);
    return true;
  }

  /**
   * Bisects the batch to find the inputs that reach the places in `wanted`, and removes those places from it. `reached` is the
   * coverage of all inputs from `from` to `to`.
   */
  async #attribute(
    coverage: BlockCoverage,
    batch: Batch,
    from: number,
    to: number,
    reached: Places,
    wanted: Set<number>,
  ): Promise<void> {
    if (!anyOf(reached, wanted)) return;
    const chains = Math.ceil((to - from) / this.#chainInputs);
    if (chains === 1) {
      const missing = new Map([...reached].filter(([place]) => wanted.delete(place)));
      await this.#attributeInChain(coverage, batch, from, to, missing);
      return;
    }
    const middle = from + (chains >>> 1) * this.#chainInputs;
    const inFirst = (await this.#trace(coverage, batch, from, middle, wanted, middle - from)).get(middle - 1);
    if (inFirst !== undefined) await this.#attribute(coverage, batch, from, middle, inFirst, wanted);
    // The other half reaches the remaining places, so it need not be run to find that out.
    const left = new Map([...reached].filter(([place]) => wanted.has(place)));
    await this.#attribute(coverage, batch, middle, to, left, wanted);
  }

  /** In a chain, an input's coverage may depend on the inputs before it. `missing` is reached by all of them together. */
  async #attributeInChain(
    coverage: BlockCoverage,
    batch: Batch,
    from: number,
    to: number,
    missing: Places,
  ): Promise<void> {
    // Taking coverage is slow, so check groups of inputs first, and then each input of the groups that matched.
    const together = Math.ceil(Math.sqrt(to - from));
    let found = await this.#trace(coverage, batch, from, to, missing.keys(), together);
    if (together > 1 && found.size > 0) {
      const ends = [...found.keys()];
      const places = ends.flatMap((end) => [...(found.get(end)?.keys() ?? [])]);
      const isNear = (at: number): boolean => ends.some((end) => at <= end && at >= end - together);
      found = await this.#trace(coverage, batch, from, Math.max(...ends) + 1, places, 1, isNear);
    }
    const left = new Map(missing);
    for (const [at, places] of found) {
      this.#corpus.push(Buffer.from(batch.at(at)));
      coverage.know(places);
      for (const place of places.keys()) left.delete(place);
    }
    // These places were not reached again, because they belong to one-time initialization.
    coverage.know(left);
  }

  /**
   * Runs inputs of a batch again, from the start of a chain. After every `together` inputs it checks for the places, if `looks`
   * allows. Returns the newly found places, by the number of the last input that ran.
   */
  async #trace(
    coverage: BlockCoverage,
    batch: Batch,
    from: number,
    to: number,
    places: Iterable<number>,
    together: number,
    looks: (at: number) => boolean = () => true,
  ): Promise<Map<number, Places>> {
    const missing = new Set(places);
    const found = new Map<number, Places>();
    for (let at = from; at < to && missing.size > 0; at++) {
      if (at % CHAIN_INPUTS === 0) await this.#reset();
      const running = this.#execute(batch.at(at));
      if (running !== undefined) await running;
      if (at % TURN_INPUTS === 0) await turn();
      if ((at + 1 - from) % together > 0 && at + 1 < to) continue;
      if (!looks(at)) continue;
      const reached = coverage.takeOf(missing);
      if (reached.size === 0) continue;
      found.set(at, reached);
      for (const place of reached.keys()) missing.delete(place);
    }
    return found;
  }

  /** The blocks that each input of the corpus reaches by itself. */
  async #reaches(coverage: BlockCoverage): Promise<Reach[]> {
    const reaches: Reach[] = [];
    for (const input of this.#corpus) {
      await this.#reset();
      coverage.skip();
      await this.#execute(input);
      reaches.push({ input, blocks: coverage.takeBlocks() });
    }
    return reaches;
  }

  // ----------------------------------------------------------------------------------------------------- one input

  get #chainInputs(): number {
    return this.#target.chain === undefined ? 1 : CHAIN_INPUTS;
  }

  /** The next input gets a new subject. */
  async #reset(): Promise<void> {
    this.#history = [];
    await this.#target.chain?.reset();
  }

  /** Runs one input and measures it. @throws Found (a promise only if the target is asynchronous) */
  #execute(input: Buffer): Promise<void> | undefined {
    this.#underWay.set(input);
    this.#slots[LENGTH_SLOT] = input.length;
    Atomics.add(this.#slots, BEGUN_SLOT, 1);
    const beforeMs = performance.now();
    let running: void | Promise<void>;
    try {
      running = this.#target.run(input);
    } catch (error) {
      return this.#crashed(input, error);
    }
    if (running === undefined) return this.#judge(input, performance.now() - beforeMs);
    return running.then(
      () => this.#judge(input, performance.now() - beforeMs),
      (error: unknown) => this.#crashed(input, error),
    );
  }

  #judge(input: Buffer, tookMs: number): Promise<void> | undefined {
    if (this.#target.chain !== undefined) this.#history.push(input);
    const inUse = bytesInUse();
    const tookBytes = inUse - this.#lastBytes;
    this.#lastBytes = inUse;
    if (inUse > this.#peakBytes) this.#peakBytes = inUse;
    const isSlow = tookMs > Math.min(this.#notableMs, INPUT_LIMIT_MS);
    const isLarge = tookBytes > Math.min(this.#notableBytes, this.#target.memoryBytes);
    if (isSlow || isLarge) {
      if (isSlow) this.#notableMs = Math.max(this.#notableMs, tookMs * MORE_NOTABLE);
      if (isLarge) this.#notableBytes = Math.max(this.#notableBytes, tookBytes * MORE_NOTABLE);
      return this.#confirm(Buffer.from(input), tookMs, tookBytes);
    }
    if (tookMs > this.#worstMs) this.#worstMs = tookMs;
    if (tookBytes > this.#worstBytes) this.#worstBytes = tookBytes;
    return undefined;
  }

  /** Measures a notable input again, because other processes compete for the CPU and garbage collection is irregular. */
  async #confirm(input: Buffer, firstMs: number, firstBytes: number): Promise<void> {
    const history = this.#history.slice(0, -1);
    const again = await this.#measure(input, history);
    const tookMs = Math.min(firstMs, again.tookMs);
    const tookBytes = Math.min(firstBytes, again.tookBytes);
    this.#worstMs = Math.max(this.#worstMs, tookMs);
    this.#worstBytes = Math.max(this.#worstBytes, tookBytes);
    this.#lastBytes = bytesInUse();
    if (tookMs > INPUT_LIMIT_MS) {
      const isSlow = async (candidate: Buffer) => (await this.#measure(candidate)).tookMs > INPUT_LIMIT_MS;
      await this.#found(
        'slow',
        `${tookMs.toFixed(0)} ms`,
        await this.#failing(input, history, isSlow),
        isSlow,
      );
    }
    const { memoryBytes } = this.#target;
    if (tookBytes > memoryBytes) {
      const isLarge = async (candidate: Buffer) => (await this.#measure(candidate)).tookBytes > memoryBytes;
      const what = `${tookBytes} bytes allocated, ${memoryBytes} allowed`;
      await this.#found('memory', what, await this.#failing(input, history, isLarge), isLarge);
    }
  }

  /**
   * The better of two runs, in CPU time, because wall time on a busy machine reflects other processes. Afterwards the subject has
   * received `history` and the input, as it had before.
   */
  async #measure(
    input: Buffer,
    history: readonly Buffer[] = [],
  ): Promise<{ tookMs: number; tookBytes: number }> {
    let tookMs = Number.POSITIVE_INFINITY;
    let tookBytes = Number.POSITIVE_INFINITY;
    for (let run = 0; run < 2; run++) {
      await this.#target.chain?.reset();
      for (const earlier of history) await this.#target.run(earlier);
      Atomics.add(this.#slots, BEGUN_SLOT, 1);
      const beforeBytes = bytesAlive();
      const before = process.cpuUsage();
      await this.#target.run(Buffer.from(input));
      const { user, system } = process.cpuUsage(before);
      tookMs = Math.min(tookMs, (user + system) / 1000);
      tookBytes = Math.min(tookBytes, bytesInUse() - beforeBytes);
    }
    return { tookMs, tookBytes };
  }

  /** An input that fails by itself: this input, or its concatenation with the earlier inputs of its chain. */
  async #failing(
    input: Buffer,
    history: readonly Buffer[],
    fails: (candidate: Buffer) => Promise<boolean>,
  ): Promise<Buffer> {
    const { chain } = this.#target;
    if (chain === undefined || (await fails(input))) return input;
    return chain.join([...history, input]);
  }

  async #crashed(input: Buffer, error: unknown): Promise<void> {
    const kind = signature(error);
    const crashesAlike = async (candidate: Buffer): Promise<boolean> =>
      signature(await this.#errorOf(candidate)) === kind;
    const failing = await this.#failing(Buffer.from(input), this.#history, crashesAlike);
    await this.#found('crash', String(error), failing, crashesAlike);
  }

  async #errorOf(input: Buffer): Promise<unknown> {
    Atomics.add(this.#slots, BEGUN_SLOT, 1);
    await this.#target.chain?.reset();
    try {
      await this.#target.run(Buffer.from(input));
      return undefined;
    } catch (error) {
      return error ?? 'undefined was thrown';
    }
  }

  async #found(
    kind: Finding['kind'],
    what: string,
    input: Buffer,
    stillFails: (candidate: Buffer) => Promise<boolean>,
  ): Promise<never> {
    const small = await shrink(input, stillFails);
    Error.stackTraceLimit = 30;
    const error = await this.#errorOf(small);
    const stack = error instanceof Error ? (error.stack ?? String(error)) : String(error);
    const report = `${kind}: ${what}\nseed ${this.#order.seed}, input ${this.#inputs}\n${stack}\n`;
    throw new Found({ target: this.#target.name, kind, report, input: Uint8Array.from(small) });
  }

  async #checkRetained(beforeBytes: number): Promise<void> {
    await turn();
    const grown = bytesAlive() - beforeBytes;
    if (grown <= RETAINED_BYTES) return;
    const report = `leak: ${grown} bytes more are alive after ${this.#inputs} inputs than before\n`;
    throw new Found({ target: this.#target.name, kind: 'leak', report, input: new Uint8Array(0) });
  }
}

function anyOf(places: Places, wanted: ReadonlySet<number>): boolean {
  for (const place of places.keys()) if (wanted.has(place)) return true;
  return false;
}

/** Failures with the same signature are the same one: numbers and quoted parts differ from input to input. */
function signature(error: unknown): string {
  if (error === undefined) return '';
  if (!(error instanceof Error)) return `thrown: ${typeof error}`;
  return `${error.name}: ${error.message.replace(/["'`].*["'`]|-?\d+/gs, '#').slice(0, 60)}`;
}
