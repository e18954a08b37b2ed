// Consumers of a queue: a ready job starts if a consumer has a free slot, and a job that has succeeded does not run again.

import {
  CLEANUP_WAIT_MS,
  REFUSED_PAUSE_MS,
  RELEASE_TIMEOUT_MS,
  SLOW_HANDLER_MS,
} from '../../common/limits.ts';
import type { Claim } from '../../recipes/claim.ts';
import { WorkQueue } from '../../recipes/queue/work-queue.ts';
import type { Instance } from './instance.ts';
import type { Application, World } from './world.ts';

interface Delivery {
  readonly name: string;
  readonly number: number;
  readonly instance: Instance;
  readonly claim: Claim;
  readonly followsInterruption: boolean;
  outcome?: 'succeeded' | 'failed';
  succeededMs?: number;
}

export function consumers(world: World): Application {
  const { cluster } = world;
  const pick = world.picker('consumers');
  const options = {
    concurrency: pick([1, 2, 4, 8]),
    maxDeliveries: pick([undefined, 2, 2, 3]),
    jobTimeoutMs: pick([undefined, 5000, 120_000, 120_000]),
    retryDelayMs: pick([undefined, 100, 4000]),
  };
  const { concurrency, maxDeliveries, jobTimeoutMs } = options;
  world.note(JSON.stringify(options));
  const reason = pick([undefined, undefined, 'corrupt', 'noSpace'] as const);
  if (reason !== undefined)
    cluster.clock.setTimer(pick([10_000, 40_000]), () =>
      world.refuse({ reason, endMs: performance.now() + 40_000 }),
    );
  const producer = new WorkQueue(cluster.connect(), 'q');
  const latest = new Map<string, Delivery>();
  const succeeded = new Set<string>();
  const entryIn = (folder: string, jobKey: Uint8Array) =>
    cluster.entries(`q/${folder}/${String(jobKey).split('/').at(-1)}`)[0];

  /** Whether the consumer had the time to store the outcome of the delivery. */
  function isSettled({ outcome, succeededMs, claim, instance }: Delivery): boolean {
    const { replica, stoppedMs, abortedMs } = instance;
    const isLost = claim.signal.reason instanceof world.build.ClaimLostError;
    // A stop waits only for an acknowledgment, and only through an outage. Without a drain, that outage must be short.
    const patientUntilMs =
      succeededMs === undefined
        ? stoppedMs
        : Math.max(abortedMs, succeededMs + RELEASE_TIMEOUT_MS - CLEANUP_WAIT_MS);
    // The next attempt follows a fault after a pause.
    const isAbandoned =
      replica.refusal.endMs + REFUSED_PAUSE_MS > stoppedMs ||
      replica.outage.endMs + REFUSED_PAUSE_MS > patientUntilMs;
    return outcome !== undefined && !isLost && !replica.hasCrashed && !isAbandoned;
  }

  function wasInterrupted(job: string, number: number): boolean {
    const delivery = latest.get(job);
    return number > 0 && !(delivery?.number === number && isSettled(delivery));
  }

  /**
   * Whether the consumer may leave a slot free. The manual allows that only so that an interrupted job's last delivery runs
   * alone, and each running job may block the others for a limited time.
   */
  function isIsolating({ running }: Instance, isLastDeliveryReady: boolean): boolean {
    const limitMs = jobTimeoutMs === undefined ? SLOW_HANDLER_MS : jobTimeoutMs / 2;
    return running.some(({ name, startMs }) => {
      const delivery = latest.get(name.split('#')[0]!);
      const isAlone =
        name.endsWith(`#${maxDeliveries}`) && (delivery?.name !== name || delivery.followsInterruption);
      return performance.now() - startMs < limitMs && (isLastDeliveryReady || isAlone);
    });
  }

  return {
    start: (instance) =>
      instance.etcd.queue('q').consume(
        async ({ value: job, deliveries: number, claim }, signal) => {
          const previous = latest.get(job);
          if (previous?.outcome === 'succeeded' && isSettled(previous))
            world.fail(`${previous.name} succeeded with its claim, and runs again`);
          const [name, followsInterruption] = [`${job}#${number}`, wasInterrupted(job, number - 1)];
          const delivery: Delivery = { name, number, instance, claim, followsInterruption };
          latest.set(job, delivery);
          const timeoutAtMs = performance.now() + (jobTimeoutMs ?? Infinity);
          try {
            await instance.handle(name, signal, { timeoutMs: jobTimeoutMs });
          } catch (error) {
            if (!signal.aborted) delivery.outcome = 'failed';
            throw error;
          }
          if (performance.now() >= timeoutAtMs || instance.replica.hasCrashed) return;
          delivery.outcome = 'succeeded';
          delivery.succeededMs = performance.now();
          succeeded.add(job);
        },
        { ...options, ...world.options },
      ),
    arrive: (name) => void producer.push(name, { delayMs: world.picker(name)([0, 0, 0, 6000]) }),
    stalls() {
      const started = world.instances.flatMap(({ running }) => running.map(({ name }) => name.split('#')[0]));
      const due = cluster
        .entries('q/delayed/')
        .filter(({ key }) => Number(String(key).split('/')[2]) <= Date.now());
      const ready = [...cluster.entries('q/jobs/'), ...due].filter(
        ({ key, value }) => !started.includes(String(value)) || entryIn('claims', key) === undefined,
      );
      if (ready.length === 0) return [];
      const isLastDeliveryReady = ready.some(({ key, value }) => {
        const number = entryIn('deliveries', key)?.version ?? 0;
        return number + 1 === maxDeliveries && wasInterrupted(String(value), number);
      });
      return world.instances
        .filter((one) => one.isActive && one.running.length < concurrency)
        .filter((one) => !isIsolating(one, isLastDeliveryReady))
        .map(({ name }) => `${name} has a free slot, but no job follows start ${world.starts}`);
    },
    // A job is finished once it is acknowledged. One that is still queued, or a dead letter, is not, although its handler has returned.
    finishedWork() {
      const kept = cluster.entries('q/').map(({ value }) => String(value).split('\n').at(-1));
      return [...succeeded].filter((job) => !kept.includes(job)).length;
    },
  };
}
