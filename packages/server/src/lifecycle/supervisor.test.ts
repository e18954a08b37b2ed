import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { FatalError } from '@quorate/base';
import { silentLogger } from '../logging/logger.ts';
import {
  MAX_ATTEMPTS,
  REMINDER_INTERVAL_MS,
  SLOW_SURVEY_AFTER_MS,
  SLOW_SURVEY_INTERVAL_MS,
  SURVEY_INTERVAL_MS,
} from './limits.ts';
import { RetryPacer } from './retry-pacer.ts';
import type { Attempt, AttemptContext, Instance, InstanceEvents } from './route.ts';
import { LifecycleState } from './state.ts';
import { Supervisor } from './supervisor.ts';
import { outcomeOf, testProcess } from './testing/fixtures.ts';

const [CURABLE, FATAL] = [new FatalError('curable'), new FatalError('fatal')];

/** A supervisor that has begun to run. Its instances serve when the test says so. */
function setUp(attempt: Partial<Attempt> = {}) {
  const state = new LifecycleState(silentLogger);
  const cancel = new AbortController();
  const steps: string[] = [];
  const contexts: AttemptContext<Instance>[] = [];
  let opened = 0;
  let running: InstanceEvents;
  let endWait: (isReady: boolean) => void;
  const supervisor = new Supervisor<Instance>({
    state,
    onFatal: ({ message }) => steps.push(`report ${message}`),
    route: {
      heals: (error) => error === CURABLE,
      async next(context) {
        contexts.push(context);
        if (context.failure === FATAL) throw FATAL;
        return { settings: {}, complete: async () => {}, end: () => steps.push('end'), ...attempt };
      },
    },
    host: {
      async open(_settings, events, replaced) {
        const id = ++opened;
        assert.ok(supervisor.isBetweenMembers);
        running = events;
        steps.push(`${replaced ? 'reopen' : 'open'} ${id}`);
        return {
          serve: (signal) =>
            new Promise((resolve) => {
              endWait = resolve;
              signal.addEventListener('abort', () => resolve(false));
            }),
          retire: async (): Promise<void> => void steps.push(`retire ${id}`),
          stop: async (): Promise<void> => void steps.push(`stop ${id}`),
        } as Instance;
      },
    },
  });
  const actions = {
    ready: () => endWait(true),
    snapshot: () => [running.onReplaced(), endWait(false)],
    curable: () => running.onFatal(CURABLE),
    fatal: () => running.onFatal(FATAL),
    timeout: () => contexts.at(-1)?.fail(FATAL),
    cancel: () => cancel.abort(FATAL),
    stop: () => void supervisor.stop().then(() => steps.push('done')),
  };
  /** @returns the steps since the last call, and the state */
  async function on(...events: (keyof typeof actions)[]): Promise<string> {
    for (const event of events) {
      await new Promise(setImmediate);
      actions[event]();
    }
    await new Promise(setImmediate);
    return `${steps.splice(0).join(', ')}: ${state.name}`;
  }
  return { supervisor, on, contexts, run: outcomeOf(supervisor.run(cancel.signal)) };
}

test('a member restarts on each snapshot, before and after it serves, and never beside its predecessor', async () => {
  const { on, run, supervisor } = setUp();
  assert.equal(await on('snapshot'), 'open 1, retire 1, reopen 2: waiting');
  assert.equal(run.isSettled, false);
  assert.equal(await on('ready', 'cancel'), 'end: serving');
  assert.deepEqual([run.isSettled, supervisor.isBetweenMembers], [true, false]);
  assert.equal(await on('snapshot', 'ready'), 'retire 2, reopen 3: serving');
  assert.equal(await on('snapshot', 'stop'), 'retire 3, reopen 4, stop 4, done: stopped');
  assert.equal(await setUp().on('ready', 'stop', 'snapshot', 'fatal'), 'open 1, end, stop 1, done: stopped');
});

test('a serving member is healed if its route can, and otherwise halts with one report', async () => {
  const { on, contexts, supervisor } = setUp();
  assert.equal(await on('ready', 'cancel', 'curable'), 'open 1, end, stop 1, open 2: serving');
  assert.deepEqual(
    contexts.map(({ failure, hasServed }) => [failure, hasServed]),
    [
      [undefined, false],
      [CURABLE, true],
    ],
  );
  assert.equal(supervisor.isBetweenMembers, true);
  assert.equal(await on('ready', 'fatal', 'fatal'), 'end, report fatal: halted');
  assert.match(await setUp().on('ready', 'curable', 'fatal'), /stop 2, end, report fatal: halted$/);
  assert.match(await setUp().on('ready', 'curable', 'stop'), /stop 2, end, done: stopped$/);
});

test('a start that fails or is cancelled stops its member, and is not repeated for ever', async () => {
  for (const event of ['fatal', 'timeout', 'cancel'] as const) {
    const { on, run, contexts } = setUp();
    assert.equal(await on(event), `open 1, stop 1, end: ${event === 'cancel' ? 'stopped' : 'halted'}`);
    assert.deepEqual([run.error, contexts.length], [FATAL, event === 'cancel' ? 1 : 2]);
    assert.ok(contexts.every(({ signal }) => signal.aborted));
  }
  assert.match(await setUp({ reportsEarlyFailure: true }).on('fatal'), /report fatal/);
  const { on, run, contexts } = setUp();
  await on(...Array<'curable'>(MAX_ATTEMPTS).fill('curable'));
  assert.deepEqual([run.error, contexts.length], [CURABLE, MAX_ATTEMPTS]);
});

test('a rollback may keep a serving member, unless the member itself has failed', async () => {
  for (const event of ['timeout', 'fatal'] as const) {
    const rollbacks: boolean[] = [];
    const { on, contexts } = setUp({
      complete: async (): Promise<void> => void (await once(contexts[0]!.signal, 'abort')),
      rollBack: async (_error, { isServing }) => void rollbacks.push(isServing),
    });
    assert.equal(await on('ready', 'snapshot', 'ready'), 'open 1, retire 1, reopen 2: joining');
    assert.equal(await on(event), event === 'fatal' ? 'stop 2, end: halted' : 'end: serving');
    assert.deepEqual(rollbacks, [true]);
  }
});

test('a state is logged once, its advice ends with it, and nothing follows a halt but a stop', () => {
  const logged: unknown[] = [];
  const state = new LifecycleState({
    info: (_message, fields) => logged.push(Object.values(fields!).join()),
  });
  state.explain('two\nlines');
  state.advise('Advice');
  assert.equal(state.reason, 'two lines. Advice');
  for (const name of ['waiting', 'waiting', 'halted', 'serving', 'stopped', 'halted'] as const)
    state.enter(name, 'why');
  assert.deepEqual(
    [state.reason, ...logged],
    ['why', 'checking,waiting,why', 'waiting,halted', 'halted,stopped'],
  );
});

test('a long wait slows down, and repeats its reason only as a reminder', async (t) => {
  const own = testProcess(t);
  const pacer = new RetryPacer({ ...own, mayReplace: true });
  const pauses = t.mock.method(own.clock, 'setTimer');
  const counts = [0, SLOW_SURVEY_AFTER_MS, REMINDER_INTERVAL_MS - SLOW_SURVEY_AFTER_MS, 1].map((ms) => {
    own.clock.skip(ms);
    void pacer.wait('why');
    return own.logged(/why/);
  });
  assert.deepEqual(counts, [1, 1, 2, 2]);
  assert.deepEqual(
    pauses.mock.calls.slice(0, 2).map((call) => call.arguments[0]),
    [SURVEY_INTERVAL_MS, SLOW_SURVEY_INTERVAL_MS],
  );
});
