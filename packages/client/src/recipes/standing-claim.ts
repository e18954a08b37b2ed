/** A claim that is acquired again after a loss. */

import { aborted, linkedController } from '../common/abort.ts';
import { runHandler } from '../common/awaiters.ts';
import { warnOfIgnoredOptions } from '../common/ignored-options.ts';
import { ABORTED_HANDLER_MS } from '../common/limits.ts';
import type { Bytes } from '../common/range.ts';
import { labelOf, Reporter } from '../connection/reporter.ts';
import type { Scope } from '../keyspace/scope.ts';
import {
  type BackgroundTask,
  isCausedByAbort,
  isSurvivable,
  type Loop,
  startTask,
  TASK_OPTIONS,
  type TaskOptions,
} from './background-task.ts';
import { type Claim, ClaimLostError } from './claim.ts';
import { campaign, holding, queueOf } from './coordination.ts';

export interface StandingClaim<Input> extends BackgroundTask {
  /** The claim while it is held. */
  readonly claim: Claim<Input> | undefined;
}

/** `signal` aborts when leadership is lost or the task is stopped. */
export type LeaderTask<Input> = (signal: AbortSignal, leadership: Claim<Input>) => unknown;

export function lead<Input>(
  scope: Scope<unknown, Input>,
  name: Bytes,
  value: Input,
  task: LeaderTask<Input>,
  options: TaskOptions,
): StandingClaim<Input> {
  queueOf(name);
  if (typeof task !== 'function') throw new TypeError('the task of lead() must be a function');
  const { ttlSeconds } = options;
  const reporter = new Reporter(scope.client, labelOf('lead', name), options.onError);
  warnOfIgnoredOptions(reporter.label, options, TASK_OPTIONS);
  const onObstacle = (error: unknown): void => reporter.obstacle(error);
  return keepHolding(
    scope,
    options,
    reporter,
    (signal) => campaign(scope, name, value, { ttlSeconds, signal }, { onObstacle }),
    task,
  );
}

/** Runs `task` with each claim that `acquire` yields, and keeps the claim until it is lost or the task is stopped. */
export function keepHolding<Input>(
  { client }: Scope<unknown, Input>,
  options: TaskOptions,
  reporter: Reporter,
  acquire: (stopping: AbortSignal) => Promise<Claim<Input>>,
  task: LeaderTask<Input>,
  cleanUp?: Loop['cleanUp'],
): StandingClaim<Input> {
  let claim: Claim<Input> | undefined;
  const round = async (stopping: AbortSignal): Promise<void> => {
    claim = await acquire(stopping);
    await holding(claim, async (held) => {
      const { controller, unlink } = linkedController([stopping, held.signal]);
      const returned = reporter.expect(
        'the task, whose signal has aborted,',
        ABORTED_HANDLER_MS,
        () => controller.signal.aborted,
      );
      try {
        if (!controller.signal.aborted) await runHandler(reporter, () => task(controller.signal, held));
        // A task that has returned may have left timers running, which rely on the claim until the signal aborts.
        await aborted(controller.signal);
      } catch (error) {
        if (stopping.aborted || held.held || isSurvivable(error)) throw error;
        if (isCausedByAbort(error, controller.signal)) return;
        if (!(held.signal.reason instanceof ClaimLostError)) throw error;
        // After the claim is lost, report any error but do not end the task, because each library throws its own error for a
        // cancellation.
        reporter.failure(`${reporter.label} failed after it lost its claim`, error);
      } finally {
        returned();
        unlink();
        controller.abort();
      }
    });
  };
  const background = startTask(client, options, { reporter, round, cleanUp });
  return {
    ...background,
    // A claim has no work to drain.
    stop: () => background.stop(),
    get claim() {
      return claim?.held === true ? claim : undefined;
    },
  };
}
