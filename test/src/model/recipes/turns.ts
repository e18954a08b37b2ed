// The model of locks, elections, semaphores and schedules: a list of contenders, of which the first ones hold.
import assert from 'node:assert/strict';
import {
  type Claim,
  Election,
  type EtcdClient,
  Mutex,
  prefixRange,
  Session,
  type StandingClaim,
} from '@quorate/client';
import { LONG_LIVED, type World } from './world.ts';

interface Contender {
  holds(): boolean;
  /** Releases, or stops waiting. */
  leave(): Promise<unknown>;
  /** The calls that a holder can make without losing its turn. */
  readonly calls: readonly ((value: string) => Promise<unknown>)[];
}

interface Call {
  readonly client: EtcdClient;
  readonly name: string;
  readonly onError: (error: unknown) => void;
}

interface Recipe {
  readonly permits?: number;
  /** The queue's folder under the name. */
  readonly folder?: string;
  /** Whether a holder's calls publish their value. */
  readonly publishes?: boolean;
  join(call: Call): Contender | Promise<Contender>;
  attempt?(call: Call): Promise<Claim | undefined>;
}

function waiting<Held>(
  { onError }: Call,
  acquire: (signal: AbortSignal) => Promise<Held>,
  release: (held: Held) => Promise<unknown>,
  ...calls: ((value: string, held: Held) => Promise<unknown>)[]
): Contender {
  const controller = new AbortController();
  let result: { readonly held: Held } | undefined;
  const ended = acquire(controller.signal).then((held) => {
    result = { held };
  }, onError);
  return {
    holds: () => result !== undefined,
    leave() {
      controller.abort();
      return result === undefined ? ended : release(result.held);
    },
    calls: calls.map((call) => (value) => call(value, result!.held)),
  };
}

const release = (claim: Claim): Promise<void> => claim.release();

function standing(task: StandingClaim<never>, ...calls: Contender['calls']): Contender {
  return { holds: () => task.claim !== undefined, leave: () => task.stop(), calls };
}

export const RECIPES: Readonly<Record<string, Recipe>> = {
  Mutex: {
    async join(call) {
      const mutex = new Mutex(await Session.open(call.client, LONG_LIVED.ttlSeconds), call.name);
      return waiting(
        call,
        (signal) => mutex.lock(signal),
        () => mutex.unlock(),
        () => mutex.lock(),
      );
    },
  },
  Election: {
    publishes: true,
    async join(call) {
      const election = new Election(await Session.open(call.client, LONG_LIVED.ttlSeconds), call.name);
      return waiting(
        call,
        (signal) => election.campaign('', signal),
        () => election.resign(),
        (value) => election.proclaim(value),
        (value) => election.campaign(value),
      );
    },
  },
  lock: {
    join: (call) =>
      waiting(call, (signal) => call.client.lock(call.name, { ...LONG_LIVED, signal }), release),
    attempt: ({ client, name }) => client.tryLock(name, LONG_LIVED),
  },
  campaign: {
    publishes: true,
    join: (call) =>
      waiting(
        call,
        (signal) => call.client.campaign(call.name, '', { ...LONG_LIVED, signal }),
        (claim) => claim.release(),
        (value, claim) => claim.update(value),
      ),
  },
  semaphore: {
    permits: 2,
    join: (call) =>
      waiting(
        call,
        (signal) => call.client.semaphore(call.name, 2).acquire({ ...LONG_LIVED, signal }),
        release,
      ),
    attempt: ({ client, name }) => client.semaphore(name, 2).tryAcquire(LONG_LIVED),
  },
  lead: {
    publishes: true,
    join({ client, name, onError }) {
      const task = client.lead(name, '', () => {}, { ...LONG_LIVED, onError });
      return standing(task, (value) => task.claim!.update(value));
    },
  },
  schedule: {
    folder: 'leader/',
    join: ({ client, name, onError }) =>
      standing(client.schedule(name, '0 0 29 2 *', () => {}, { ...LONG_LIVED, onError })),
  },
};

export async function compareTurns(world: World, name: string, recipe: Recipe, count: number): Promise<void> {
  const { permits = 1, folder = '' } = recipe;
  let queue: { readonly call: Call; readonly contender: Contender }[] = [];

  function callOf(client: EtcdClient): Call {
    const onError = (error: unknown): void => {
      if (queue.some((place) => place.call === call)) world.fail(error);
    };
    const call = { client, name, onError };
    return call;
  }

  async function join(client: EtcdClient): Promise<boolean> {
    if (queue.length > permits + 2) return false;
    const call = callOf(client);
    queue.push({ call, contender: await recipe.join(call) });
    return true;
  }

  async function attempt(client: EtcdClient): Promise<void> {
    const call = callOf(client);
    const claim = await recipe.attempt!(call);
    assert.equal(claim !== undefined, queue.length < permits);
    if (claim !== undefined) queue.push({ call, contender: waiting(call, async () => claim, release) });
  }

  async function leave(): Promise<unknown> {
    const place = world.pick(queue);
    queue = queue.filter((other) => other !== place);
    return place?.contender.leave() ?? false;
  }

  async function useTurn(): Promise<boolean> {
    for (const call of queue[0]?.contender.calls ?? []) {
      const value = world.pick(['a', 'b'])!;
      await call(value);
      if (recipe.publishes) assert.equal((await world.observer.leader(name))?.value, value);
    }
    return queue.length > 0;
  }

  async function die(client: EtcdClient): Promise<unknown> {
    if (!queue.some(({ call }) => call.client === client)) return false;
    queue = queue.filter(({ call }) => call.client !== client);
    return world.kill(client);
  }

  const compare = (): Promise<void> =>
    world.settlesAt({ keys: queue.length, holders: Math.min(permits, queue.length) }, async () => {
      const { kvs } = await world.observer.kv.range(prefixRange(`${name}/${folder}`));
      assert.ok(
        kvs.every(({ lease }) => lease !== 0n),
        'a key would outlive its client',
      );
      const holds = queue.map(({ contender }) => contender.holds());
      assert.ok(!holds.includes(true, permits), 'a contender holds out of turn');
      return { keys: kvs.length, holders: holds.filter(Boolean).length };
    });

  await world.walk(count, [join, join, join, leave, recipe.attempt ? attempt : useTurn, die], compare);
  while (queue[0] !== undefined) await die(queue[0].call.client).then(compare);
}
