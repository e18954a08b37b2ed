import assert from 'node:assert/strict';
import { it } from 'node:test';
import { setTimeout as delay } from 'node:timers/promises';
import type { Tick } from '@quorate/client';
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
      await using schedule = etcd.schedule(
        name,
        cron,
        ({ scheduledAt }) => ticks.push(scheduledAt.getTime()),
        { maxLatenessMs, onError: (error) => errors.push(error) },
      );
      await until('the ticks', () => schedule.claim !== undefined && ticks.length >= expected.length);
      await delay(300);
      assert.deepEqual(ticks, expected, name);
    };
    await Promise.all([
      ticksAfter('missed', 0, 48 * HOUR_MS, [hourMs - 2 * HOUR_MS]),
      ticksAfter('late', 0, HOUR_MS, []),
      ticksAfter('new', undefined, 48 * HOUR_MS, []),
      ticksAfter('skewed', hourMs + 3 * HOUR_MS, 48 * HOUR_MS, []),
    ]);
    await until('the warning', () => errors.length > 0);
    assert.match(errors.join('\n'), /^Error: no tick runs before .*"skewed\/last".*$/);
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
});
