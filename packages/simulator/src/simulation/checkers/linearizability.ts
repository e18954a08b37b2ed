// Whether a history of operations on one register (a key that may exist or not) is linearizable: the algorithm of Wing and Gong
// in Lowe's form, with a cache of the configurations already tried. It knows nothing of revisions: it judges only what clients
// saw. Operations with an unknown outcome may have taken effect at any time after their invocation, or never.

export interface RegisterOperation {
  readonly kind: 'read' | 'write' | 'remove' | 'swap' | 'create';
  /** What is written. */
  readonly value: string | undefined;
  /** What a swap expects to find. */
  readonly expected: string | undefined;
  /** Positions in the order of all invocations and responses. */
  readonly invoked: number;
  /** Infinity if no response arrived. */
  readonly completed: number;
  /** Undefined if no response arrived. */
  readonly result: RegisterResult | undefined;
  /** A description for failure reports. */
  readonly text: string;
}

export interface RegisterResult {
  /** Whether a removal found something, a swap found what it expected, a creation found nothing. */
  readonly ok: boolean;
  /** The value that a read or a failed swap found; absent if the response does not include it. */
  readonly seen?: string | undefined;
}

export type Verdict = 'linearizable' | 'violated' | 'undecided';

/** Configurations tried before the search gives up. */
const MAX_STEPS = 400_000;

/** Wrong: the operation cannot have had its result in this state. */
const WRONG = Symbol('wrong');

function step(state: string | undefined, operation: RegisterOperation): string | undefined | typeof WRONG {
  const { kind, value, expected, result } = operation;
  switch (kind) {
    case 'read':
      return result === undefined || result.seen === state ? state : WRONG;
    case 'write':
      return value;
    case 'remove':
      return result === undefined || result.ok === (state !== undefined) ? undefined : WRONG;
    case 'create': {
      const ok = state === undefined;
      if (result !== undefined && result.ok !== ok) return WRONG;
      return ok ? value : state;
    }
    case 'swap': {
      const ok = state === expected;
      if (result !== undefined && result.ok !== ok) return WRONG;
      if (!ok && result !== undefined && 'seen' in result && result.seen !== state) return WRONG;
      return ok ? value : state;
    }
  }
}

/** Stands for all values that nobody has seen or expected: nothing in the history tells them apart. */
const UNSEEN = '\0unseen';

/** A prefix of a linearization. */
interface Configuration {
  readonly state: string | undefined;
  /** All completed operations before `next` are placed, except those in `waiting`. */
  readonly next: number;
  readonly waiting: readonly number[];
  /** How many operations of each pool (see `poolsOf`) are placed. */
  readonly used: readonly number[];
}

/** Checks the history of one key that initially does not exist. */
export function checkRegister(operations: readonly RegisterOperation[], maxSteps = MAX_STEPS): Verdict {
  const history = simplified(operations);
  const ended = history.filter(({ completed }) => Number.isFinite(completed));
  const pools = poolsOf(history.filter(({ completed }) => !Number.isFinite(completed)));
  const tried = new Map<string, (readonly number[])[]>();
  const stack: Configuration[] = [{ state: undefined, next: 0, waiting: [], used: pools.map(() => 0) }];
  let steps = 0;
  for (let configuration = stack.pop(); configuration !== undefined; configuration = stack.pop()) {
    const { state, next, waiting, used } = configuration;
    if (next === ended.length && waiting.length === 0) return 'linearizable';
    const name = `${next} ${waiting.join()} ${state ?? '\0'}`;
    const others = tried.get(name) ?? [];
    // Skip this configuration if an earlier one got here without using more of any pool, because that one had all its options.
    if (others.some((other) => other.every((count, pool) => count <= used[pool]!))) continue;
    tried.set(name, [...others, used]);
    if (++steps > maxSteps) return 'undecided';
    stack.push(...successors(configuration, ended, pools).reverse());
  }
  return 'violated';
}

/** All ways to place one more operation, the likeliest first. */
function successors(
  configuration: Configuration,
  ended: readonly RegisterOperation[],
  pools: readonly (readonly RegisterOperation[])[],
): Configuration[] {
  const { state, used } = configuration;
  // Any operation that was invoked before the first response to an unplaced operation may come next.
  const candidates = [...configuration.waiting];
  let deadline = Math.min(...candidates.map((id) => ended[id]!.completed));
  let { next } = configuration;
  for (; next < ended.length && ended[next]!.invoked <= deadline; next++) {
    candidates.push(next);
    deadline = Math.min(deadline, ended[next]!.completed);
  }
  candidates.sort((a, b) => ended[a]!.completed - ended[b]!.completed || a - b);
  const found: Configuration[] = [];
  for (const id of candidates) {
    const after = step(state, ended[id]!);
    if (after === WRONG) continue;
    const placed = { state: after, next, waiting: candidates.filter((other) => other !== id), used };
    // Try no alternatives: an operation that changes nothing, and whose result matches the state, gains nothing by being placed
    // later.
    if (ended[id]!.kind === 'read' || ended[id]!.result?.ok === false) return [placed];
    found.push(placed);
  }
  pools.forEach((pool, at) => {
    const operation = pool[used[at]!];
    if (operation === undefined || operation.invoked > deadline) return;
    const after = step(state, operation);
    if (after === WRONG || after === state) return;
    found.push({ state: after, next, waiting: candidates, used: used.with(at, used[at]! + 1) });
  });
  return found;
}

/** Sorts by invocation, gives all unseen values one name, and drops the reads without a response, which prove nothing. */
function simplified(operations: readonly RegisterOperation[]): RegisterOperation[] {
  const seen = new Set(operations.flatMap(({ expected, result }) => [expected, result?.seen]));
  return operations
    .filter(({ kind, result }) => kind !== 'read' || result !== undefined)
    .map((one) => (one.value === undefined || seen.has(one.value) ? one : { ...one, value: UNSEEN }))
    .sort((a, b) => a.invoked - b.invoked);
}

/** Groups the operations without a response by their effect. Within a group, the earliest can stand in for any other. */
function poolsOf(operations: readonly RegisterOperation[]): RegisterOperation[][] {
  const pools = new Map<string, RegisterOperation[]>();
  for (const operation of operations) {
    const effect = JSON.stringify([operation.kind, operation.value, operation.expected]);
    pools.set(effect, [...(pools.get(effect) ?? []), operation]);
  }
  return [...pools.values()];
}
