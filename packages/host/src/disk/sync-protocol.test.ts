// Runs both sides of the protocol in every order of their accesses to shared memory, messages, timeouts and failures.
//
// Each side is the product's code, whose every access is a `step`. To find a side's next step, the test runs it again with the results
// of its earlier steps. A search then visits every state that the two can reach.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Field, type Message, State, type SyncMemory, Word } from './sync-protocol.ts';
import { type Files, SyncServer } from './sync-server.ts';
import { SyncThread, type ThreadEvents } from './sync-thread.ts';

type Side = 'caller' | 'thread';

interface World {
  /** The shared memory, and what has happened to each request. */
  readonly cells: Record<string, number>;
  readonly messages: Message[];
}

/** Changes the world, and returns a result or `BLOCKED`. */
type Effect = ((world: World) => unknown) & { readonly isPrivate?: true };
const BLOCKED = Symbol('blocked');
const SUSPENDED = Symbol('suspended');

let replay: { readonly results: unknown[]; next?: readonly Effect[] };

/** Any one of the effects may happen. */
function step<Result = number>(...effects: Effect[]): Result {
  if (replay.results.length > 0) return replay.results.shift() as Result;
  replay.next ??= effects;
  throw SUSPENDED;
}

/** The other side cannot observe this step, so the search takes it at once. */
function privateStep(...effects: Effect[]): number {
  return step(...effects.map((effect) => Object.assign(effect, { isPrivate: true } as const)));
}

/** A side after some steps. */
class Position {
  static #count = 0;
  readonly id = Position.#count++;
  /** Undefined at the program's end. */
  readonly effects: readonly Effect[] | undefined;
  readonly after: (result: unknown) => Position;

  constructor(program: () => void, results: readonly unknown[] = []) {
    replay = { results: [...results] };
    try {
      program();
    } catch (error) {
      if (error !== SUSPENDED) throw error;
    }
    this.effects = replay.next;
    const known: Record<string, Position> = {};
    this.after = (result) =>
      (known[JSON.stringify([result])] ??= new Position(program, [...results, result]));
  }
}

const transitions = new Set<string>();
const STATE_NAMES = Object.keys(State);

const update = (word: number, change: (value: number) => number): number =>
  step(({ cells }) => {
    const before = cells[word] ?? 0;
    const after = change(before);
    cells[word] = after;
    if (word === Word.state && after !== before)
      transitions.add(`${STATE_NAMES[before]} > ${STATE_NAMES[after]}`);
    return before;
  });
const store = (name: string, value: number): number =>
  step(({ cells }) => void Object.assign(cells, { [name]: value }));

const atomics = {
  load: (_: unknown, word: number) => update(word, (value) => value),
  add: (_: unknown, word: number, amount: number) => update(word, (value) => value + amount),
  exchange: (_: unknown, word: number, value: number) => update(word, () => value),
  compareExchange: (_: unknown, word: number, expected: number, next: number) =>
    update(word, (value) => (value === expected ? next : value)),
  notify: (_: unknown, word: number) => store(`waits on ${word}`, 0),
  wait(_: unknown, word: number, expected: number, timeoutMs: number): void {
    const name = `waits on ${word}`;
    step(({ cells }) => void Object.assign(cells, { [name]: Number((cells[word] ?? 0) === expected) }));
    // Without a timeout, a lost notification is a deadlock.
    step(({ cells }) => {
      if (cells[name] && timeoutMs === Number.POSITIVE_INFINITY && !cells['crashed']) return BLOCKED;
      cells[name] = 0;
      return undefined;
    });
  },
};

/** Fails an access to a write's memory by the side that does not own it. */
function memoryOf(side: Side): SyncMemory {
  const access = (name: string, value?: number): number =>
    privateStep(({ cells }) => {
      const isLent = cells[Word.state] === State.awaited || cells[Word.state] === State.detached;
      assert.ok(cells['crashed'] || isLent === (side === 'thread'), `the ${side} does not own the ${name}`);
      if (name.endsWith('Ms')) return 0;
      if (value !== undefined) cells[name] = value;
      return cells[name];
    });
  const nameOf = (index: string | symbol): string => Object.keys(Field)[Number(index)] as string;
  const fields = new Proxy(
    {},
    {
      get: (_, index) => access(nameOf(index)),
      set: (_, index, value) => access(nameOf(index), value) !== undefined,
    },
  );
  const callText = new TextEncoder().encode('["statfs","/"]');
  return {
    fields,
    callText,
    bytes: { set: ([id]: Uint8Array) => access('bytes', id) },
  } as unknown as SyncMemory;
}

/** A system call that may fail. Request `id` writes two bytes of that value at that position, to that descriptor. */
function systemCall(id: number, succeed: (cells: World['cells']) => void): void {
  const hasFailed = privateStep(
    ({ cells }) => void succeed(cells),
    ({ cells }) => (cells[`failed ${id}`] = 1),
  );
  if (hasFailed) throw { message: `failure of ${id}` };
}

const files = {
  writeSync(id: number, _: unknown, offset: number, length: number, position: number): number {
    systemCall(id, (cells) => {
      const written = cells[`written ${id}`] ?? 0;
      assert.deepEqual([cells['bytes'], offset, length, position], [id, written, 2 - written, id + written]);
      cells[`written ${id}`] = written + 1;
    });
    return 1;
  },
  fdatasyncSync: (id: number) =>
    systemCall(id, (cells) => (cells[`synced ${id}`] = cells[`written ${id}`] ?? 0)),
  statfsSync: () => ({ blocks: 7 }),
} as unknown as Files;

/** A call, or the time for which a write is awaited. */
type Request = 'call' | number;

/** Makes each request as soon as the thread takes it, or after any number of messages. */
function runCaller(requests: readonly Request[]): void {
  let events!: ThreadEvents;
  let [isReferenced, hasFailed] = [true, false];
  const worker = {
    ref: () => (isReferenced = true),
    unref: () => (isReferenced = false),
    terminate: async () => 0,
  };
  const thread = new SyncThread(undefined, memoryOf('caller'), (_, given) => {
    events = given;
    return worker;
  });
  const pending = new Set<number>();
  const receive = (...otherwise: Effect[]): boolean => {
    assert.ok(
      hasFailed || isReferenced === pending.size > 0,
      'only a pending request keeps the process alive',
    );
    const event = step<Message | 'crash' | undefined>(
      ({ messages }) => messages.shift() ?? BLOCKED,
      ({ cells }) => (cells['crashed'] && !hasFailed ? 'crash' : BLOCKED),
      ...otherwise,
    );
    hasFailed ||= event === 'crash';
    if (event === 'crash') events.failed({ message: 'crash' });
    else if (event !== undefined) events.received(event);
    return event !== undefined;
  };
  // Single requests cover the races with the thread's start.
  if (requests.length > 1) receive();
  for (const [id, request] of requests.entries()) {
    while (!hasFailed && !(request === 'call' ? thread.isIdle : thread.isReady)) receive();
    while (receive(() => undefined));
    if (hasFailed) break;
    const done = (error?: Error, result?: unknown): void => {
      assert.ok(pending.delete(id), 'a request has one outcome');
      if (hasFailed) assert.equal(error?.message, 'crash');
      else if (request === 'call') assert.equal((result as { blocks: number }).blocks, 7);
      else
        privateStep(({ cells }) => {
          assert.equal(error?.message, cells[`failed ${id}`] && `failure of ${id}`);
          assert.equal(
            cells[`synced ${id}`],
            error ? undefined : 2,
            'success follows the sync of every byte',
          );
        });
    };
    pending.add(id);
    if (request === 'call') thread.call(['statfs', '/'], done);
    else if (thread.write(id, { bytes: Uint8Array.of(id, id), position: id, sync: true }, request, done))
      done();
  }
  while (pending.size > 0) receive();
  store('finished', 1);
  for (;;) receive();
}

function explore(requests: readonly Request[], { mayCrash }: { readonly mayCrash: boolean }): void {
  const server = new SyncServer(memoryOf('thread'), files, (message) =>
    step(({ messages }) => void messages.push(message)),
  );
  const round = new Position(() => server.serve(() => Number.POSITIVE_INFINITY));
  const visited = new Set<string>();
  const visit = (world: World, caller: Position, thread: Position): void => {
    const key = `${caller.id} ${thread.id} ${JSON.stringify(world)}`;
    if (visited.has(key)) return;
    visited.add(key);
    let isStuck = true;
    const sides = world.cells['crashed'] ? [caller] : [caller, thread];
    const alone = sides.find(({ effects }) => effects?.[0]?.isPrivate);
    for (const side of alone ? [alone] : sides)
      for (const effect of side.effects ?? []) {
        const next = { cells: { ...world.cells }, messages: [...world.messages] };
        const result = effect(next);
        if (result === BLOCKED) continue;
        isStuck = false;
        const after = side.after(result);
        if (side === caller) visit(next, after, thread);
        else visit(next, caller, after.effects === undefined ? round : after);
      }
    if (isStuck && !world.cells['finished']) assert.fail(`deadlock of ${requests} in ${key}`);
    if (mayCrash && !alone) visit({ ...world, cells: { ...world.cells, crashed: 1 } }, caller, round);
  };
  const cells = { 0: 0, 1: 0, 2: 0, 'waits on 0': 0, 'waits on 2': 0, crashed: 0, finished: 0 };
  visit({ cells, messages: [] }, new Position(() => runCaller(requests)), new Position(() => server.start()));
}

test('in every order of signals, each request has one true outcome, and the states change as designed', () => {
  const kinds: readonly Request[] = ['call', 0, 1];
  const original = Atomics;
  Object.assign(globalThis, { Atomics: atomics });
  try {
    explore([Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY], { mayCrash: false });
    for (const first of kinds) {
      explore([first], { mayCrash: true });
      // Only after a call can two requests be pending at a crash.
      for (const second of kinds) explore([first, second], { mayCrash: first === 'call' && second === 0 });
    }
  } finally {
    Object.assign(globalThis, { Atomics: original });
  }
  const ends = ['awaited', 'detached'].flatMap((writing) =>
    ['idle', 'failed'].flatMap((ended) => [`${ended} > ${writing}`, `${writing} > ${ended}`]),
  );
  assert.deepEqual(transitions, new Set(['starting > idle', 'awaited > detached', ...ends]));
});
