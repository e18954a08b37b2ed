import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { GrpcCode, keepAliveTimers, sleep } from '@quorate/base';
import { GrpcError } from '@quorate/wire';
import { abortable } from '../common/abort.ts';
import { SKIP_REPORT_INTERVAL_MS } from '../common/limits.ts';
import { Reporter } from '../connection/reporter.ts';
import { OutcomeUnknownError } from '../connection/request-error.ts';
import { START_MS, setUp } from '../testing/memory-cluster.ts';
import { Ticks } from './cron.ts';
import { type ScheduledTask, type ScheduleOptions, schedule } from './schedule.ts';
import { SkippedTicks } from './skipped-ticks.ts';

/** Replicas of a schedule with a tick every ten seconds. */
function replicas(t: TestContext) {
  const world = setUp(t);
  const ticks: string[] = [];
  return {
    ...world,
    start: (name: string, options: ScheduleOptions = {}, work: ScheduledTask = () => {}) =>
      schedule(
        world.cluster.connect(name),
        's',
        '*/10 * * * * *',
        (tick) => {
          ticks.push(`${name}${(Number(tick.scheduledAt) - START_MS) / 1000}`);
          return work(tick);
        },
        { onError: world.onError, ...options },
      ),
    async ticksIn(seconds: number): Promise<string> {
      await world.cluster.pass(seconds * 1000);
      return ticks.splice(0).join(' ');
    },
  };
}

test('each tick runs once, also if its record is resent, its task fails or its leader changes', async (t) => {
  const { cluster, start, ticksIn, reports } = replicas(t);
  cluster.resends = true;
  const [a, b] = [start('a', {}, () => assert.fail('broken')), start('b')];
  assert.equal(await ticksIn(20), 'a10 a20');
  assert.match(reports(), /^.*broken\n.*broken$/);
  assert.equal(cluster.requests.filter((request) => request.endsWith('get')).length, 1);
  await a.stop();
  assert.equal(await ticksIn(10), 'b30');
  assert.match(String(cluster.values('s/last')), /^2030-01-01T00:00:30.000Z \w+$/);
  await b.stop();
  assert.deepEqual([reports(), cluster.warnings], ['', []]);
  await cluster.expectIdle();
});

test('after a pause only the latest tick runs, unless it is too late, and the others are reported', async (t) => {
  const { cluster, start, ticksIn } = replicas(t);
  cluster.write('s/last', new Date(START_MS).toISOString());
  const cases: [seconds: number, maxLatenessMs: number, ticks: string, warning: RegExp][] = [
    [35, 6000, 'a30', /skipped 2 ticks from \S+:10.000Z to \S+:20.000Z: no replica/],
    [45, 1000, '', /skipped the tick of \S+:40.000Z/],
    [2000, 1000, 'a2000', /skipped at least 100 ticks/],
  ];
  for (const [seconds, maxLatenessMs, ticks, warning] of cases) {
    cluster.wallOffsetMs = START_MS + seconds * 1000;
    await using _task = start('a', { maxLatenessMs });
    assert.equal(await ticksIn(0), ticks);
    assert.match(String(cluster.warnings.splice(0)), warning);
  }
});

test('a slow tick is aborted at its timeout or by a stop, but not by a drain', async (t) => {
  const { start, ticksIn, reports } = replicas(t);
  const signals: AbortSignal[] = [];
  const task = start('a', { tickTimeoutMs: 25_000 }, ({ signal }) => {
    signals.push(signal);
    return abortable(signal, new Promise(() => {}));
  });
  assert.equal(await ticksIn(34), 'a10');
  assert.match(reports(), /^TicksSkippedError.* tick of \S+:20.000Z: an earlier tick was still running.*$/);
  assert.equal(await ticksIn(1), 'a30');
  assert.match(reports(), /^TimeoutError.*$/);
  const draining = task.stop({ drain: true });
  await ticksIn(1);
  assert.deepEqual(
    signals.map((signal) => signal.aborted),
    [true, false],
  );
  await Promise.all([task.stop(), draining]);
  assert.equal(reports(), '');
  const drained = start('b', {}, () => sleep(keepAliveTimers, 15_000));
  assert.equal(await ticksIn(4), 'b40');
  void drained.stop({ drain: true });
  assert.deepEqual([await ticksIn(20), drained.claim], ['', undefined]);
});

test('a clock that is set back runs the ticks that it had jumped over, and repeats none', async (t) => {
  const { cluster, start, ticksIn, reports } = replicas(t);
  await using _task = start('a');
  assert.equal(await ticksIn(10), 'a10');
  cluster.wallOffsetMs += 40_000;
  assert.equal(await ticksIn(10), 'a50 a60');
  cluster.wallOffsetMs -= 49_000;
  assert.equal(await ticksIn(30), 'a20 a30 a40');
  assert.match(reports(), /^.*continuing with the ticks that have not run$/);
  assert.equal(await ticksIn(29), 'a70');
  assert.match(reports(), /^.*no tick runs before \S+01:00.000Z.*$/);
  cluster.wallOffsetMs -= 60_000;
  assert.equal(await ticksIn(20), '');
  cluster.write('s/last');
  assert.equal(await ticksIn(10), 'a40');
});

test('no tick runs from before the creation of a schedule, or on a record that cannot be read', async (t) => {
  const { cluster, start, ticksIn } = replicas(t);
  cluster.write('s/last', `2030-01-01T00:01:00.000Z 1 0-${START_MS + 50_000} 5-${START_MS + 50_001}`);
  const task = start('a');
  assert.equal(await ticksIn(20), '');
  cluster.write('s/last', 'nonsense');
  await Promise.all([assert.rejects(task.done, /not the time of a tick/), ticksIn(5)]);
  for (const options of [{ maxLatenessMs: 999 }, { tickTimeoutMs: 2 ** 31 }, { ttlSeconds: 0 }])
    assert.throws(() => start('a', options), RangeError);
  assert.throws(() => schedule(cluster.connect(), 's', '* * * * *', 'task' as never, {}), TypeError);
  assert.throws(() => new Ticks(5 as never, 'UTC'), TypeError);
});

test('a leader starts no tick after losing its lease, and reports one that it may have recorded', async (t) => {
  const { cluster, start, ticksIn } = replicas(t);
  const task = start('a');
  await ticksIn(0);
  cluster.keepers.get(task.claim!.lease)!.isOverdue = true;
  assert.equal(await ticksIn(11), '');
  assert.match(String(cluster.warnings.splice(0)), /tick of \S+:10.000Z: this replica lost/);
  for (const writes of [1, 2]) {
    for (let count = 0; count < writes; count++)
      cluster.write('s/last', new Date(Date.now() + 9000).toISOString());
    assert.deepEqual([await ticksIn(10), cluster.warnings.splice(0).length], ['', writes - 1]);
  }
  cluster.fail(/s\/last/, new OutcomeUnknownError(new GrpcError(GrpcCode.Unavailable, '')));
  assert.equal(await ticksIn(10), '');
  await task.stop();
  assert.match(String(cluster.warnings), /tick of \S+:40.000Z: its record had an unknown outcome/);
});

test('skipped ticks that follow each other closely share a report', async (t) => {
  const { cluster, scope, onError, reports } = setUp(t);
  const reporter = new Reporter(scope.client, '', undefined);
  const skipped = new SkippedTicks(new Ticks('* * * * * *', 'UTC'), reporter, onError);
  reporter.start();
  for (const seconds of [1, 3, 4]) skipped.add(START_MS, START_MS + seconds * 1000, `reason ${seconds}`);
  await cluster.pass(SKIP_REPORT_INTERVAL_MS - 1);
  assert.match(reports(), /reason 1$/);
  await cluster.pass(1);
  assert.match(reports(), /3 ticks from \S+:02.000Z to \S+:04.000Z: reason 3; reason 4$/);
});
