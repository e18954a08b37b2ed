import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawSettings } from './settings.ts';
import { simulate } from './simulate.ts';
import type { World } from './world.ts';

test('one seed in five is aged, unless its settings are scripted', () => {
  const seeds = Array.from({ length: 10 }, (_, at) => at + 1);
  assert.deepEqual(seeds.map((seed) => drawSettings(seed).startsBelow).filter(Boolean), [2 ** 31, 2 ** 32]);
  for (const given of [{ profile: 'store' }, { faults: {} }, { selfHeal: true }] as const)
    assert.equal(drawSettings(5, given).startsBelow, 0);
});

for (const startsBelow of [2 ** 31, 2 ** 32]) {
  test(`the counters and clocks of an aged run cross ${startsBelow}`, async () => {
    let world!: World;
    const { violation } = await simulate(1, {
      settings: {
        startsBelow,
        members: 1,
        durationMs: 6000,
        restMs: 0,
        clients: 3,
        thinkMeanMs: 80,
        quotaBytes: 0,
        faults: {},
        operations: { put: 2, v2Put: 1 },
      },
      script: (given) => {
        world = given;
      },
    });
    assert.equal(violation, undefined);
    const { member, clock } = world.nodes[0]!;
    for (const value of [
      member!.revision(),
      member!.appliedIndex(),
      member!.v2.index,
      clock.nowMs(),
      clock.wallMs() / 1000,
    ])
      assert.ok(value > startsBelow && value < startsBelow + 100_000, `${value}`);
  });
}
