import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import { type Tick, TicksSkippedError } from '@quorate/client';
import { losingResponses, onEveryServer, QUICK_MEMBER, until } from './servers.ts';

const EVERY_SECOND = '* * * * * *';
const HOUR_MS = 3_600_000;
const onError = (): void => {};

onEveryServer(QUICK_MEMBER, ({ connect }) => {
  it('starts each tick once, across lost responses, failovers and failing tasks', async (t) => {
    const etcd = connect(t);
    const ticks: number[] = [];
    const task = async ({ scheduledAt, claim }: Tick): Promise<void> => {
      assert.ok(scheduledAt.getTime() <= Date.now());
      if (ticks.push(scheduledAt.getTime()) === 1) throw new Error('fails');
      await etcd.lease.revoke(claim.lease);
    };
    const errors: unknown[] = [];
    const replicas = [1, 2, 3].map(() =>
      connect(t, { dial: losingResponses }).schedule('once', EVERY_SECOND, task, {
        onError: (error) => errors.push(error),
      }),
    );
    await until('four ticks', () => ticks.length >= 4);
    await Promise.all(replicas.map((replica) => replica.stop()));
    assert.deepEqual(ticks, [...new Set(ticks)].sort());
    assert.ok(ticks.every((timeMs) => timeMs % 1000 === 0));
    assert.deepEqual(
      errors.map(String).filter((text) => !/^ClaimLostError/.test(text)),
      ['Error: fails'],
    );
  });

  it('reports no outage while every lost response is overcome by a retry', async (t) => {
    let ticks = 0;
    const errors: unknown[] = [];
    await using _ = connect(t, { dial: losingResponses }).schedule('retried', EVERY_SECOND, () => ticks++, {
      onError: (error) => errors.push(error),
    });
    for (const count of [2, 4, 6]) await until('two more ticks', () => ticks >= count);
    assert.deepEqual(errors, []);
  });

  it('runs only the latest missed tick, unless it is too late or a faster clock has passed it', async (t) => {
    const etcd = connect(t);
    const hourMs = Math.floor(Date.now() / HOUR_MS) * HOUR_MS;
    // Two and three hours ago, so that no tick is due during the test.
    const cron = `0 ${[2, 3].map((hours) => new Date(hourMs - hours * HOUR_MS).getUTCHours())} * * *`;
    const errors: unknown[] = [];
    const ticksAfter = async (
      name: string,
      lastMs: number | undefined,
      maxLatenessMs: number,
      expected: number[],
    ): Promise<void> => {
      if (lastMs !== undefined) await etcd.put(`${name}/last`, new Date(lastMs).toISOString());
      const ticks: number[] = [];
      let reports = 0;
      await using schedule = etcd.schedule(
        name,
        cron,
        ({ scheduledAt }) => ticks.push(scheduledAt.getTime()),
        {
          maxLatenessMs,
          tickTimeoutMs: HOUR_MS,
          onError: (error) => {
            reports++;
            errors.push(error);
          },
        },
      );
      await until('the ticks', () => schedule.claim !== undefined && ticks.length >= expected.length);
      if (lastMs !== undefined) await until('the report', () => reports > 0);
      await delay(300);
      assert.deepEqual(ticks, expected, name);
    };
    await Promise.all([
      ticksAfter('missed', 0, 48 * HOUR_MS, [hourMs - 2 * HOUR_MS]),
      ticksAfter('late', 0, HOUR_MS, []),
      ticksAfter('new', undefined, 48 * HOUR_MS, []),
      ticksAfter('skewed', hourMs + 3 * HOUR_MS, 48 * HOUR_MS, []),
    ]);
    const skips = errors.filter((error) => error instanceof TicksSkippedError);
    assert.deepEqual(skips.map(({ last }) => (hourMs - last.getTime()) / HOUR_MS).sort(), [2, 3]);
    assert.match(
      errors.filter((error) => !(error instanceof TicksSkippedError)).join('\n'),
      /^Error: no tick runs before .*"skewed\/last".*$/,
    );
  });

  it('only warns of the ticks that it missed, unless it has a timeout', async (t) => {
    const warn = t.mock.method(process, 'emitWarning', () => {});
    const etcd = connect(t);
    await etcd.put('down/last', new Date(0).toISOString());
    const errors: unknown[] = [];
    await using _ = etcd.schedule('down', '0 6 * * *', () => {}, { onError: (error) => errors.push(error) });
    await until('a report', () => errors.length + warn.mock.callCount() > 0);
    assert.deepEqual(errors, []);
    assert.match(String(warn.mock.calls[0]?.arguments[0]), /"down".* skipped at least 100 ticks/);
  });

  it('starts no tick while one is running, and lets that one finish when it drains', async (t) => {
    const runs: { readonly tick: Tick; readonly finish: () => void }[] = [];
    const task = (tick: Tick): Promise<void> => new Promise((finish) => runs.push({ tick, finish }));
    const first = connect(t).schedule('slow', EVERY_SECOND, task, { onError });
    await until('a tick', () => runs.length === 1);
    const second = connect(t).schedule('slow', EVERY_SECOND, task, { onError });
    const drained = first.stop({ drain: true });
    await delay(2100);
    assert.deepEqual(
      runs.map(({ tick }) => tick.signal.aborted),
      [false],
    );
    runs[0]?.finish();
    await drained;
    await until('the next tick', () => runs.length === 2);
    assert.ok(Number(runs[1]?.tick.scheduledAt) - Number(runs[0]?.tick.scheduledAt) >= 2000);
    const stopped = second.stop();
    assert.equal(runs[1]?.tick.signal.aborted, true);
    runs[1]?.finish();
    await stopped;
  });

  it('aborts a tick at its timeout, and accounts for every tick', async (t) => {
    const runs: Tick[] = [];
    const errors: unknown[] = [];
    const schedule = connect(t).schedule(
      'timed',
      EVERY_SECOND,
      (tick) => runs.push(tick) === 1 && new Promise(() => {}),
      { tickTimeoutMs: 3100, onError: (error) => errors.push(error) },
    );
    await until('the next tick', () => runs.length > 1);
    await schedule.stop({ drain: true });
    assert.equal(runs[0]?.signal.reason.name, 'TimeoutError');
    assert.ok(errors.includes(runs[0]?.signal.reason));
    const skips = errors.filter((error) => error instanceof TicksSkippedError);
    const times = [
      ...runs.map(({ scheduledAt }) => scheduledAt),
      ...skips.flatMap(({ first, last }) => [first, last]),
    ].map(Number);
    assert.equal(
      skips.reduce((sum, { count }) => sum + count, runs.length),
      (Math.max(...times) - Math.min(...times)) / 1000 + 1,
    );
  });

  it('runs no tick from before it existed, and says why it waits', async (t) => {
    const etcd = connect(t);
    const createdMs = Math.floor(Date.now() / 1000) * 1000 + 123;
    const created = new Date(createdMs).toISOString();
    // 0.5 recorded the time before the creation as a gap, and a slow clock moved its start.
    await etcd.put('by 0.5/last', `${created} 1 0-${createdMs}`);
    await etcd.put('by 0.5 on the second/last', `${created} 1 0-${createdMs - 123}`);
    await etcd.put('entered by 0.5/last', `${created} 1 ${createdMs - 123 - 9 * HOUR_MS}-${createdMs}`);
    const first = etcd.schedule('created', EVERY_SECOND, () => {}, { onError });
    await until('the record', async () => (await etcd.get('created/last')) !== undefined);
    await first.stop();

    const { now } = Date;
    for (const name of ['created', 'by 0.5', 'by 0.5 on the second', 'entered by 0.5']) {
      const { mock } = t.mock.method(Date, 'now', () => now() - 8 * HOUR_MS);
      const ticks: Date[] = [];
      const errors: unknown[] = [];
      await using _ = etcd.schedule(name, EVERY_SECOND, ({ scheduledAt }) => ticks.push(scheduledAt), {
        onError: (error) => errors.push(error),
      });
      await until('a report', () => errors.length > 0);
      assert.match(String(errors), /no tick runs before .* check the clocks/, name);
      mock.restore();
      await until('a tick', () => ticks.length > 0);
      assert.ok(Number(ticks[0]) > createdMs, name);
    }
  });

  it('goes on after a leader whose clock was ahead, and repeats no tick whatever the clock says', async (t) => {
    const { now } = Date;
    let offsetMs = 0;
    t.mock.method(Date, 'now', () => now() + offsetMs);
    const ticks: number[] = [];
    const leadAt = async (timeMs: number, isDone: (errors: string) => boolean): Promise<void> => {
      offsetMs = timeMs - now();
      const errors: unknown[] = [];
      await using _ = connect(t).schedule(
        'jumps',
        EVERY_SECOND,
        ({ scheduledAt }) => ticks.push(Number(scheduledAt)),
        { onError: (error) => errors.push(error) },
      );
      await until('the leader', () => isDone(errors.join()));
    };
    for (const hours of [0, 8, 1]) {
      const count = ticks.length;
      await leadAt(now() + hours * HOUR_MS, () => ticks.length > count);
    }
    assert.ok(Number(ticks.at(-1)) < now() + 2 * HOUR_MS);
    await leadAt(Number(ticks[0]), (errors) => /no tick runs before/.test(errors));
    assert.deepEqual(ticks, [...new Set(ticks)]);
  });
});
