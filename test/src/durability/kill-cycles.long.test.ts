import assert from 'node:assert/strict';
import { test } from 'node:test';
import { roundsOr } from '../harness/settings.ts';
import { runKillCycles } from './kill-cycles.ts';

const cycles = roundsOr(8);

test(`no acknowledged write is lost over ${cycles} SIGKILLs under mixed v2 and v3 load`, async (t) => {
  const report = await runKillCycles({
    cycles,
    maxLoadMs: 300,
    args: ['--snapshot-count', '2000'],
    onCycle: (cycle, text) => t.diagnostic(`cycle ${cycle}: ${text}`),
  });
  assert.equal(report.cycles, cycles);
  assert.ok(report.acknowledged > 0, 'the load was acknowledged at all');
  t.diagnostic(
    `${report.cycles} kills, ${report.duringStart} of them during a start, ${report.duringDefragmentation} during a defragmentation; ${report.acknowledged} of ${report.writes} v3 writes acknowledged`,
  );
});
