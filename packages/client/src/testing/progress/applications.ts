// A small application for each recipe, with what counts as a stall and as finished work.

import { sleep } from '@quorate/base';
import { sharedController } from '../../common/shared-controller.ts';
import type { Registration } from '../../recipes/registration.ts';
import { consumers } from './consumers.ts';
import type { Instance } from './instance.ts';
import { OVERSIZED } from './replica.ts';
import type { Application, World } from './world.ts';

type Hold = (
  instance: Instance,
  body: (claim: { readonly signal: AbortSignal }) => Promise<void>,
  options: { readonly ttlSeconds: number; readonly signal: AbortSignal },
  world: World,
) => Promise<void>;

/** An application in which each piece of work needs one of `permits`. It stalls if a permit is free while work waits. */
function holders(permits: number, hold: Hold): (world: World) => Application {
  return (world) => {
    const workers = new Map<Instance, (name: string) => void>();
    const waiting = new Map<string, Instance>();
    let finished = 0;
    return {
      start(instance) {
        const stopping = sharedController();
        const options = { ttlSeconds: world.options.ttlSeconds, signal: stopping.signal };
        const calls: Promise<void>[] = [];
        const work = async (name: string): Promise<void> => {
          const body: Parameters<Hold>[1] = async ({ signal }) => {
            waiting.delete(name);
            await instance.handle(name, signal, { mayStop: false });
            if (!instance.replica.hasCrashed) finished++;
          };
          // Retry, because an acquisition fails if an outage hits its first request.
          for (waiting.set(name, instance); waiting.has(name) && instance.isActive;)
            await hold(instance, body, options, world).catch(() => sleep(world.cluster.clock, 500));
        };
        workers.set(instance, (name) => calls.push(work(name)));
        return {
          async stop() {
            stopping.abort();
            await Promise.all(calls);
          },
        };
      },
      arrive: (name, instance) => workers.get(instance)?.(name),
      stalls() {
        const isFree = world.instances.flatMap(({ running }) => running).length < permits;
        const isWanted = [...waiting.values()].some(({ isActive }) => isActive);
        return isFree && isWanted ? [`a permit is free, but no holder follows start ${world.starts}`] : [];
      },
      finishedWork: () => finished,
    };
  };
}

const withMutex: Hold = async ({ replica }, body, { ttlSeconds, signal }, { build }) => {
  await using session = await build.Session.open(replica.client as never, ttlSeconds, { signal });
  await using mutex = new build.Mutex(session, 'name');
  await mutex.lock(signal);
  await body({ signal: session.lostSignal });
};

const withElection: Hold = async ({ replica }, body, { ttlSeconds, signal }, { build }) => {
  await using session = await build.Session.open(replica.client as never, ttlSeconds, { signal });
  const election = new build.Election(session, 'name');
  await election.campaign('', signal);
  await body({ signal: session.lostSignal });
  await election.resign();
};

/** An application that stalls if nobody leads. A task that fails ends, and its replica is deployed again. */
function leaders(world: World): Application {
  const terms = new Map<Instance, AbortSignal[]>();
  let ledSeconds = 0;
  return {
    start(instance) {
      const signals: AbortSignal[] = [];
      terms.set(instance, signals);
      const task = instance.etcd.lead(
        'name',
        '',
        (signal) => instance.handle(`term ${instance.name}.${signals.push(signal)}`, signal),
        world.options,
      );
      task.done.catch(() => instance.stop({ drain: false }));
      return task;
    },
    stalls() {
      const hasLeader = [...terms.values()].some((signals) => signals.at(-1)?.aborted === false);
      if (hasLeader) ledSeconds++;
      const isFree = !hasLeader && world.instances.every(({ running }) => running.length === 0);
      const isWanted = world.instances.some(({ isActive }) => isActive);
      return isFree && isWanted ? [`no leader follows start ${world.starts}`] : [];
    },
    finishedWork: () => ledSeconds,
  };
}

/** A due tick runs once, unless an earlier one is still running. */
function schedules(world: World): Application {
  const tickTimeoutMs = world.picker('schedule')([undefined, 5000]);
  const startMs = Date.now();
  const started = new Set([0]);
  let finished = 0;
  return {
    start: (instance) =>
      instance.etcd.schedule(
        'name',
        '*/10 * * * * *',
        async ({ scheduledAt, signal }) => {
          const tickMs = scheduledAt.getTime() - startMs;
          if (started.has(tickMs)) world.fail(`tick ${tickMs} runs again`);
          started.add(tickMs);
          await instance.handle(`tick ${tickMs}`, signal, { timeoutMs: tickTimeoutMs });
          if (!instance.replica.hasCrashed) finished++;
        },
        { ...world.options, tickTimeoutMs },
      ),
    stalls() {
      const dueMs = performance.now() - (performance.now() % 10_000);
      const recordedMs = Date.parse(world.cluster.values('name/last')[0]?.split(' ')[0] ?? '') - startMs;
      // A fault or a stop between the record of a tick and its start skips that tick.
      const isSkipped = recordedMs >= dueMs && world.disturbedMs + 1000 >= dueMs;
      const isFree = world.instances.every(({ running }) => running.length === 0);
      const isWanted = world.instances.some(({ isActive }) => isActive);
      return isFree && isWanted && !started.has(dueMs) && !isSkipped ? [`tick ${dueMs} does not run`] : [];
    },
    finishedWork: () => finished,
  };
}

/** A registration has the last value that the cluster accepts, and is gone after a stop. */
function registrations(world: World): Application {
  const states = new Map<Instance, { readonly task: Registration<string>; value: string }>();
  const stored = new Set<string>();
  const keyOf = ({ name }: Instance): string => `instances/${name}/`;
  return {
    start(instance) {
      const task = instance.etcd.keepRegistered(keyOf(instance), instance.name, world.options);
      states.set(instance, { task, value: instance.name });
      return task;
    },
    arrive(name, instance) {
      const state = states.get(instance)!;
      const kind = world.picker(name)(['update', 'update', 'update', 'refusal', 'deletion']);
      world.note(`${instance.name} has the ${kind} ${name}`);
      if (kind === 'deletion') return world.cluster.write(keyOf(instance));
      if (kind === 'update') state.value = name;
      // Before 0.9, only the claim has `update`.
      const updater = state.task.update === undefined ? state.task.claim : state.task;
      updater?.update?.(kind === 'update' ? name : `${OVERSIZED} ${name}`).catch(() => {});
    },
    stalls: () =>
      [...states].flatMap(([instance, { value }]) => {
        const [actual] = world.cluster.values(keyOf(instance));
        const expected = instance.isActive ? value : undefined;
        if (actual === value) stored.add(value);
        return actual === expected ? [] : [`${instance.name} has ${actual} instead of ${expected}`];
      }),
    finishedWork: () => stored.size,
  };
}

export const APPLICATIONS: Readonly<Record<string, (world: World) => Application>> = {
  consume: consumers,
  withLock: holders(1, ({ etcd }, body, options) => etcd.withLock('name', body, options)),
  withPermit: holders(2, ({ etcd }, body, options) => etcd.semaphore('name', 2).withPermit(body, options)),
  withLeadership: holders(1, ({ etcd }, body, options) => etcd.withLeadership('name', '', body, options)),
  Mutex: holders(1, withMutex),
  Election: holders(1, withElection),
  lead: leaders,
  schedule: schedules,
  keepRegistered: registrations,
};
