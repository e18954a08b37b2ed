// The core of packages/consensus in the seeded cluster. It takes the same variables as mixed-cluster.long.test.ts.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { consensus } from './consensus-node.ts';
import { skip, withGo } from './go-node.ts';
import { quorate } from './quorate-node.ts';
import { runSeed } from './scenario.ts';

const { RAFT_SEED, RAFT_SEEDS, RAFT_TRACE } = process.env;
const FIRST_SEED = Number(RAFT_SEED ?? 1);
const SEEDS = Number(RAFT_SEEDS ?? (RAFT_SEED === undefined ? 3 : 1));

test("the new core is safe and makes progress beside Go nodes and the server's core", { skip }, () =>
  withGo(async (go) => {
    assert.ok(
      Number.isInteger(FIRST_SEED) && SEEDS >= 1,
      'RAFT_SEED and RAFT_SEEDS must be positive integers',
    );
    const mixes = [
      [go, consensus],
      [go, consensus, consensus],
      [go, consensus, quorate],
    ];
    const trace = RAFT_TRACE === undefined ? undefined : console.log;
    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++)
      await runSeed(seed, { implementations: mixes[seed % mixes.length]!, trace });
  }),
);
