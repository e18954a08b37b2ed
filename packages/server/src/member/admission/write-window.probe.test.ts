import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FakeClock } from '@quorate/base/testing';
import {
  initialWindowUnits as initial,
  latencyPeriodMs,
  maxWindowUnits,
  minWindowUnits,
  probeEntries,
  probeIntervalMs,
  probeUnits,
  revocationUnits,
  smallestWindowUnits,
  spareUnits,
} from './limits.ts';
import { Pool, type WindowUser, WriteWindow } from './write-window.ts';

const PROBE = [probeUnits, probeUnits, probeUnits, probeUnits];

/** A window that has measured 5 ms as the lowest latency, which makes 30 ms its target. */
function probed() {
  const clock = new FakeClock();
  let appliedIndex = 1000;
  const window = new WriteWindow(clock, () => appliedIndex);
  /** Fills the window once for each latency. @returns its sizes */
  const rounds = (
    latenciesMs: number[],
    { offered = Number.POSITIVE_INFINITY, entries = probeEntries } = {},
  ): number[] =>
    latenciesMs.map((latencyMs) => {
      const writes: WindowUser[] = [];
      while (writes.length < offered && window.hasRoom()) {
        writes.push({ units: 1, pool: undefined });
        window.admit(writes.at(-1)!, Pool.window);
      }
      window.applied();
      clock.skip(latencyMs);
      appliedIndex += entries;
      for (const write of writes) window.release(write, 'applied');
      window.applied();
      return writes.length;
    });
  rounds([30], { offered: 1 });
  assert.deepEqual(rounds([30, 5, 5, 5, 5, 30]), [initial, ...PROBE, initial]);
  return { clock, window, rounds };
}

test('a full window follows the latency in bounded steps, and any other keeps its size', () => {
  const { window, rounds } = probed();
  const refused = { units: 1, pool: undefined };
  rounds([100], { offered: 1 });
  window.admit(refused, Pool.window);
  window.release(refused);
  assert.deepEqual(rounds([40, 60, 200, 200, 200, 200]), [
    initial,
    768,
    minWindowUnits,
    256,
    128,
    smallestWindowUnits,
  ]);
  assert.deepEqual(rounds([25, 25, 25, 5, 5, 5, 5, 5, 5, 5]), [
    64,
    128,
    256,
    512,
    1024,
    2048,
    4096,
    8192,
    maxWindowUnits,
    maxWindowUnits,
  ]);
});

test('a full window probes once in each period, and stops when nobody waits', () => {
  const { clock, window, rounds } = probed();
  clock.skip(latencyPeriodMs);
  assert.deepEqual(rounds([30, 6, 6, 6, 6, 30, 30]), [initial, ...PROBE, initial, initial]);
  clock.skip(latencyPeriodMs);
  rounds([30]);
  window.stopProbing();
  assert.deepEqual(rounds([30]), [initial]);
});

test('a slow probe raises the target, unless the writes of other members explain it', () => {
  for (const [entries, size] of [
    [probeEntries, Math.round(512 * Math.sqrt(120 / 35))],
    [probeEntries + 1, 512],
  ] as const) {
    const { clock, rounds } = probed();
    clock.skip(probeIntervalMs);
    assert.deepEqual(rounds([100, 45, 35, 35], { entries }), [initial, probeUnits, 512, size]);
  }
});

test('each allowance beyond the window has its own limit', () => {
  const { window } = probed();
  for (const [pool, units] of [
    [Pool.spare, spareUnits],
    [Pool.revocations, revocationUnits],
  ] as const) {
    window.admit({ units: 1, pool: undefined }, pool);
    assert.deepEqual([window.fitsBeyond(pool, units - 1), window.fitsBeyond(pool, units)], [true, false]);
  }
});
