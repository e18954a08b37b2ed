import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PROFILE_NAMES } from './profiles.ts';
import { drawSettings } from './settings.ts';
import { changedSettings } from './shrink.ts';
import { simulate } from './simulate.ts';

const seeds = (first: number, count: number): number[] =>
  Array.from({ length: count }, (_, at) => first + at);

test('any 24 consecutive seeds cover all profiles', () => {
  for (const first of [0, 1, 1000]) {
    const drawn = new Set(seeds(first, 24).map((seed) => drawSettings(seed).profile));
    assert.deepEqual(drawn, new Set(PROFILE_NAMES));
  }
});

test('the default seeds include five and seven voters, and appends of one entry', () => {
  const all = seeds(1, 300).map((seed) => drawSettings(seed));
  for (const voters of [1, 2, 3, 4, 5, 7])
    assert.ok(
      all.some(({ members }) => members === voters),
      `${voters} voters`,
    );
  assert.ok(all.some(({ appendBytes }) => appendBytes === 1));
});

test('a run with given faults has no others, and no profile', () => {
  const { profile, faults, moments } = drawSettings(1, { faults: { kill: 1 } });
  assert.deepEqual([profile, moments], ['mixed', []]);
  assert.deepEqual(
    Object.entries(faults).filter(([, weight]) => weight > 0),
    [['kill', 1]],
  );
});

test('a shrunk run of any profile replays from its changed settings', () => {
  for (const seed of seeds(1, 48)) {
    const drawn = drawSettings(seed);
    const shrunk = { ...drawn, faults: { ...drawn.faults, kill: 0 } };
    assert.deepEqual(drawSettings(seed, changedSettings(seed, shrunk)), shrunk);
  }
});

test('a fault that waits for a state change hits the member that makes it', async () => {
  const { timeline, violation } = await simulate(1, {
    settings: {
      members: 3,
      durationMs: 8000,
      restMs: 0,
      clients: 0,
      faultMeanMs: 300,
      restartMeanMs: 30,
      faults: { kill: 1 },
      moments: ['elected'],
    },
  });
  assert.equal(violation, undefined);
  let leader: string | undefined;
  let hits = 0;
  for (const line of timeline) {
    leader = /(m\d) +info Raft state changed {"role":"leader"/.exec(line)?.[1] ?? leader;
    const target = /kill (m\d) .*\(elected\)/.exec(line)?.[1];
    if (target === undefined) continue;
    assert.equal(target, leader);
    hits++;
  }
  assert.ok(hits > 0);
});
