// Compares generated expressions around changes of the UTC offset with a model that reads the local clock every five minutes.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { Ticks } from './cron.ts';

const STEP_MS = 300_000;
const DAY_MS = 86_400_000;
/** They change by 30, 60 and 120 minutes, at midnight, at 45 minutes past, and never. */
const ZONES = [
  'Europe/Berlin',
  'America/New_York',
  'Australia/Lord_Howe',
  'Antarctica/Troll',
  'America/Santiago',
  'America/Havana',
  'America/Nuuk',
  'Pacific/Chatham',
  'Asia/Kathmandu',
];

interface Fields {
  readonly minutes: number[] | null;
  readonly hours: number[] | null;
  readonly weekdays: number[] | null;
}

/** Pairs of an instant and its local time, around the first change after `fromMs`. */
function readings(timeZone: string, fromMs: number): (readonly [number, number])[] {
  const format = new Intl.DateTimeFormat('sv', { timeZone, dateStyle: 'short', timeStyle: 'short' });
  const local = (timeMs: number): number => Date.parse(`${format.format(timeMs)}Z`);
  const offsetMs = local(fromMs) - fromMs;
  let dayMs = fromMs;
  while (local(dayMs) - dayMs === offsetMs && dayMs < fromMs + 300 * DAY_MS) dayMs += DAY_MS;
  return Array.from({ length: (3 * DAY_MS) / STEP_MS }, (_, step) => {
    const timeMs = dayMs - 2 * DAY_MS + step * STEP_MS;
    return [timeMs, local(timeMs)];
  });
}

function model({ minutes, hours, weekdays }: Fields, clock: ReturnType<typeof readings>): number[] {
  const matches = (localMs: number): boolean => {
    const time = new Date(localMs);
    return (
      (minutes?.includes(time.getUTCMinutes()) ?? true) &&
      (hours?.includes(time.getUTCHours()) ?? true) &&
      (weekdays?.includes(time.getUTCDay()) ?? true)
    );
  };
  const isDaily = minutes?.length === 1 && hours?.length === 1;
  let unseenMs = clock[0]?.[1] ?? 0;
  return clock.flatMap(([timeMs, localMs]) => {
    let hasPassed = false;
    for (; unseenMs <= localMs; unseenMs += STEP_MS) hasPassed ||= matches(unseenMs);
    return (isDaily ? hasPassed : matches(localMs)) ? [timeMs] : [];
  });
}

const field = (values: number[]) => fc.option(fc.subarray(values, { minLength: 1, maxLength: 2 }));
const fields = fc.record({
  minutes: field([0, 15, 30, 45, 55]),
  hours: field([0, 1, 2, 3, 14, 23]),
  weekdays: field([0, 1, 6]),
});

for (const [seed, zone] of ZONES.entries()) {
  test(`ticks in ${zone} follow the documented rules, from any starting time`, async () => {
    for (const day of (await fc.sample(fc.nat(3000), { seed, numRuns: 1 })).flatMap((first) => [
      first,
      first + 183,
    ])) {
      const clock = readings(zone, Date.UTC(2025, 0, day));
      const change =
        clock.find(([timeMs, localMs]) => localMs - timeMs !== clock[0]![1] - clock[0]![0]) ?? clock[400]!;
      const starts = fc.array(fc.integer({ min: -9000, max: 9000 }), { minLength: 2, maxLength: 3 });
      const property = fc.property(fields, starts, (drawn, seconds) => {
        const expression = `${drawn.minutes ?? '*/5'} ${drawn.hours ?? '*'} * * ${drawn.weekdays ?? '*'}`;
        const ticks = new Ticks(expression, zone);
        const expected = model(drawn, clock);
        const endMs = clock.at(-1)![0];
        for (const timeMs of [-DAY_MS / 2, -1, 0, ...seconds.map((second) => second * 1000)].map(
          (ms) => change[0] + ms,
        )) {
          const context = `${expression} at ${new Date(timeMs).toISOString()}`;
          assert.equal(
            Math.min(ticks.after(timeMs), endMs),
            expected.find((tickMs) => tickMs > timeMs) ?? endMs,
            context,
          );
        }
        const toMs = change[0] + seconds[0]! * 1000;
        assert.equal(
          ticks.latest(clock[0]![0] - 1, toMs),
          expected.findLast((tickMs) => tickMs <= toMs),
          expression,
        );
      });
      await fc.assert(property, {
        seed: day,
        numRuns: Number(process.env['TEST_ROUNDS'] ?? 15),
        endOnFailure: true,
      });
    }
  });
}
