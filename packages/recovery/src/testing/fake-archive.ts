// A fake `OpenArchive`, built from lists of entries. The timestamp of each entry is its index in seconds.

import { readFileSync } from 'node:fs';
import type { TestContext } from 'node:test';
import type { Entry } from '@quorate/proto';
import type { Mark } from '@quorate/server/internal';
import type { OpenArchive } from '../archive/workspace.ts';
import { HISTORY, stateAfter, writeBackup } from './member-files.ts';

export interface SpanPlan {
  readonly log: readonly Entry[];
  /** The log indexes at which the archive span has a base snapshot. */
  readonly bases: readonly number[];
  /** A diverging log. If set, every base snapshot except the first is built from it instead of from `log`. */
  readonly forked?: readonly Entry[];
  readonly history?: string;
  readonly startMs?: number;
  /** The indexes of entries archived with revision 0 (unknown), as happens to entries replayed after a restart. */
  readonly undated?: readonly number[];
  readonly failure?: { readonly index: number; readonly error: Error };
}

export async function archiveOf(t: TestContext, ...plans: SpanPlan[]): Promise<OpenArchive> {
  const spans = await Promise.all(plans.map((plan, at) => spanOf(t, plan, at + 1)));
  type FakeSpan = (typeof spans)[number];
  const reader = {
    spans,
    unknown: [],
    manifest: async (base: FakeSpan['bases'][number]) => ({ point: base, v2Bytes: base.parts[0]!.length }),
    async *parts(base: FakeSpan['bases'][number]) {
      yield* base.parts;
    },
    async *records({ logs, failure }: FakeSpan, from: Mark) {
      for (const record of logs.filter(({ index }) => index > from.index)) {
        if (record.index === failure?.index) throw failure.error;
        yield [record];
      }
    },
  };
  return { reader, spans } as unknown as OpenArchive;
}

async function spanOf(t: TestContext, plan: SpanPlan, number: number) {
  const { log, forked = log, history = HISTORY.id, startMs = 0, failure } = plan;
  const records = await Promise.all(
    log.map(async (entry) => ({
      ...entry,
      firstIndex: entry.index,
      revision: plan.undated?.includes(entry.index)
        ? 0
        : (await stateAfter(log.slice(0, entry.index))).revision,
      wallMs: startMs + 1000 * entry.index,
    })),
  );
  const bases = await Promise.all(
    plan.bases.map(async (index, at) => {
      const entries = (at === 0 ? log : forked).slice(0, index);
      const parts = [
        (await stateAfter(entries)).v2,
        readFileSync(await writeBackup(t, entries, [])).subarray(0, -32),
      ];
      return { ...records[index - 1]!, stem: `at ${index}`, manifest: { part: 2 }, parts };
    }),
  );
  const end = records.at(-1);
  const head = { point: end, ancestors: history === HISTORY.id ? [] : [HISTORY.id] };
  return {
    id: `${number}`,
    clusterId: 9n,
    history,
    bases,
    logs: records.slice(plan.bases[0]),
    end,
    head,
    failure,
  };
}
