import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MAX_ANCESTORS } from '@quorate/storage';
import * as fc from 'fast-check';
import { NO_HISTORY } from '../format/names.ts';
import type { ReadSpan } from './archive-reader.ts';
import { planRestore } from './plan.ts';

/** A cluster that wrote one span. */
interface Cluster {
  readonly history: string;
  readonly ancestors: readonly string[];
  readonly clusterId: bigint;
  readonly index: number;
  readonly revision: number;
  readonly startMs: number;
  readonly endMs: number;
}

const WRITES = 5;
const BUMP = 1000;
const NOW_MS = 1e9;
const FOUNDED: Cluster = {
  history: 'h0',
  ancestors: [],
  clusterId: 1n,
  index: 5,
  revision: 1,
  startMs: 0,
  endMs: 50,
};

const KINDS = [
  'recovery',
  'force-new-cluster',
  'restore',
  'archive restore by 0.10',
  'restore of a file without a lineage',
] as const;

interface Step {
  readonly kind: (typeof KINDS)[number];
  /** A restore with other founders changes the cluster ID. */
  readonly hasOtherFounders: boolean;
}

const steps = fc.array(fc.record({ kind: fc.constantFrom(...KINDS), hasOtherFounders: fc.boolean() }), {
  minLength: 1,
  maxLength: 2 * MAX_ANCESTORS,
  size: 'max',
});
const stepsWithLineage = steps.map((all) =>
  all.filter(({ kind }) => kind !== 'restore of a file without a lineage'),
);

function successorOf(source: Cluster, { kind, hasOtherFounders }: Step): Cluster {
  const keepsLog = kind === 'recovery' || kind === 'force-new-cluster';
  const lineage = [source.history, ...source.ancestors].filter((id) => id !== NO_HISTORY);
  const named = { 'archive restore by 0.10': 1, 'restore of a file without a lineage': 0 }[kind as string];
  return {
    history: `h${source.startMs + 100}`,
    ancestors: lineage.slice(0, named ?? MAX_ANCESTORS),
    clusterId: !keepsLog && hasOtherFounders ? source.clusterId + 1n : source.clusterId,
    index: keepsLog ? source.index + WRITES + 1 : 3,
    revision: source.revision + WRITES + (kind === 'force-new-cluster' ? 0 : BUMP),
    startMs: source.startMs + 100,
    endMs: source.startMs + 150,
  };
}

function chainFrom(first: Cluster, later: readonly Step[]): Cluster[] {
  const chain = [first];
  for (const step of later) chain.push(successorOf(chain.at(-1) as Cluster, step));
  return chain;
}

function spanOf({ history, ancestors, clusterId, index, revision, startMs, endMs }: Cluster): ReadSpan {
  const end = { index: index + WRITES, revision: revision + WRITES, wallMs: endMs };
  return {
    id: `at-${startMs}`,
    clusterId,
    history,
    bases: [{ index, revision, wallMs: startMs, manifest: { part: 0 }, parts: [] }],
    logs: [{ ...end, firstIndex: index + 1 }],
    end,
    head: { point: end, ancestors },
  } as unknown as ReadSpan;
}

const restoreNewest = (clusters: readonly Cluster[]): string =>
  planRestore(clusters.map(spanOf), { kind: 'newest' }, NOW_MS).span.id;

test('a chain of recoveries and restores is one cluster, at its end and at every earlier time', async () => {
  await fc.assert(
    fc.property(fc.constantFrom('h0', NO_HISTORY), steps, (history, later) => {
      const spans = chainFrom({ ...FOUNDED, history }, later).map(spanOf);
      assert.equal(planRestore(spans, { kind: 'newest' }, NOW_MS).span, spans.at(-1));
      for (const span of spans)
        assert.equal(planRestore(spans, { kind: 'time', wallMs: span.end.wallMs }, NOW_MS).span, span);
    }),
  );
});

test('a chain replaces an earlier branch that had stopped', async () => {
  const rollback: Step = { kind: 'archive restore by 0.10', hasOtherFounders: true };
  await fc.assert(
    fc.property(stepsWithLineage, stepsWithLineage, (abandoned, later) => {
      const branch = chainFrom(FOUNDED, abandoned);
      const source = { ...FOUNDED, startMs: (branch.at(-1) as Cluster).startMs, clusterId: 100n };
      const chain = chainFrom(successorOf(source, rollback), later);
      assert.equal(restoreNewest([...branch, ...chain]), `at-${chain.at(-1)?.startMs}`);
    }),
  );
});

test('no later recovery or restore hides a fork, an empty start or an unrelated cluster', async () => {
  const restored = successorOf(FOUNDED, { kind: 'restore', hasOtherFounders: true });
  const empty = { ...restored, ancestors: [], revision: 1 };
  const cases: [Cluster, Cluster, RegExp][] = [
    [{ ...FOUNDED, endMs: restored.startMs + 1 }, restored, /at the same time/],
    [FOUNDED, { ...empty, clusterId: FOUNDED.clusterId }, /started empty/],
    [FOUNDED, empty, /several clusters/],
    [FOUNDED, { ...restored, ancestors: ['elsewhere'] }, /several clusters/],
  ];
  await fc.assert(
    fc.property(fc.constantFrom(...cases), stepsWithLineage, ([rival, first, reason], later) => {
      const chain = chainFrom(first, later);
      const choices = new RegExp(`--span at-0 .*--span at-${chain.at(-1)?.startMs} `, 's');
      for (const message of [reason, choices])
        assert.throws(() => restoreNewest([rival, ...chain]), { code: 'NOT_ARCHIVED', message });
    }),
  );
});
