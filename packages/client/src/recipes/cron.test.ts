import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ticks } from './cron.ts';

test('the latest tick is the one that stepping through all of them finds', () => {
  const fromMs = Date.parse('2026-10-24T22:00:00.250Z');
  for (const expression of ['*/20 * * * *', '30 2 * * *', '1,2,59 0 3 * * *']) {
    const ticks = new Ticks(expression, 'Europe/Berlin');
    for (const hours of [0, 2.5, 3.2, 4, 30]) {
      const toMs = fromMs + hours * 3_600_000;
      let expected: number | undefined;
      for (let tickMs = ticks.after(fromMs); tickMs <= toMs; tickMs = ticks.after(tickMs)) expected = tickMs;
      assert.equal(ticks.latest(fromMs, toMs), expected, `${expression} within ${hours} hours`);
    }
  }
});

test('a daily tick happens once on the days on which the clocks change', () => {
  const ticks = new Ticks('30 2 * * *', 'Europe/Berlin');
  const after = (time: string): string => new Date(ticks.after(Date.parse(time))).toISOString();
  assert.equal(after('2026-03-28T12:00Z'), '2026-03-29T01:00:00.000Z');
  assert.equal(after('2026-10-24T12:00Z'), '2026-10-25T00:30:00.000Z');
  for (const time of ['00:30', '01:10'])
    assert.equal(after(`2026-10-25T${time}Z`), '2026-10-26T01:30:00.000Z');
});

test('an invalid expression or time zone is rejected at once', () => {
  assert.throws(() => new Ticks('daily', 'UTC'), /RangeError: invalid cron expression "daily"/);
  assert.throws(() => new Ticks('0 0 30 2 *', 'UTC'), /matches no future time/);
  assert.throws(() => new Ticks('* * * * *', 'Berlin'), /unknown timeZone "Berlin"/);
});

test('a weekly tick runs at the change of the clocks also if that moves it into the next day', () => {
  const ticks = new Ticks('55 23 * * SAT', 'America/Nuuk');
  const changeMs = Date.parse('2026-03-29T01:00Z');
  assert.equal(ticks.after(Date.parse('2026-03-25T00:00Z')), changeMs);
  assert.equal(ticks.after(changeMs), Date.parse('2026-04-05T00:55Z'));
});
