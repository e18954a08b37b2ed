// Quorate's Raft nodes in one cluster with nodes of etcd's library. test/DESIGN.md explains how to run more seeds or replay one.
import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { test } from 'node:test';
import { roundsOr, seedOr } from '../harness/settings.ts';
import { FAULTS } from './faults.ts';
import { skip, withGo } from './go-node.ts';
import { quorate } from './quorate-node.ts';
import { runSeed } from './scenario.ts';

const DEFAULT_SEEDS = 20;
const FIRST_SEED = seedOr(1);
const SEEDS = roundsOr(DEFAULT_SEEDS);
const MESSAGES =
  'Prop App AppResp Vote VoteResp PreVote PreVoteResp Snap Heartbeat HeartbeatResp TransferLeader TimeoutNow ReadIndex ReadIndexResp';

test('a mixed cluster is safe under faults, and makes progress after them', { skip }, (t) =>
  withGo(async (go) => {
    const seen = new Set<string>();
    const trace = SEEDS === 1 ? console.log : undefined;
    const total = { entries: 0, terms: 0, removals: 0 };
    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
      const implementations = seed % 2 === 0 ? [go, quorate] : [go, quorate, quorate];
      const { history, safety } = await runSeed(seed, { implementations, seen, trace });
      total.entries += history.lastIndex;
      total.terms += safety.term;
      total.removals += history.members().removed.length;
    }
    t.diagnostic(`${SEEDS} seeds: ${JSON.stringify(total)}`);
    if (SEEDS < DEFAULT_SEEDS) return;
    const expected = MESSAGES.split(' ').flatMap((type) => [
      `Go to Quorate: Msg${type}`,
      `Quorate to Go: Msg${type}`,
    ]);
    assert.deepEqual(
      expected.filter((kind) => !seen.has(kind)),
      [],
    );
    assert.ok(total.removals > 0);
  }),
);

if (SEEDS > 1) {
  test('a seed replays exactly', { skip }, async () => {
    const digest = (): Promise<string> =>
      withGo(async (go) => {
        const hash = createHash('sha256');
        await runSeed(2, { implementations: [go, quorate], trace: (line) => hash.update(line) });
        return hash.digest('hex');
      });
    assert.equal(await digest(), await digest());
  });

  for (const { name, caughtAs, start } of FAULTS) {
    test(`the checks catch a node that ${name}`, { skip }, (t) =>
      withGo(async (go) => {
        const faulty = { ...quorate, start };
        const results: string[] = [];
        // A fault can break several rules. The search goes on until it breaks the expected one.
        for (let seed = 1; seed <= 60; seed++) {
          const result = await runSeed(seed, { implementations: [go, faulty, faulty] }).then(
            () => 'passed',
            String,
          );
          if (caughtAs.test(result)) return t.diagnostic(result);
          results.push(result);
        }
        assert.fail(results.join('\n'));
      }),
    );
  }
}
