// Generates the object names of a random archive, with several clusters and histories, lost and overlapping objects, pauses, and
// clocks that jumped.
import type { Random } from '@quorate/base';
import { headName } from '../format/heads.ts';
import { baseObjectName, baseStem, logName, type Mark, NO_HISTORY, spanFolder } from '../format/names.ts';
import { PagedStore } from './paged-store.ts';

export const HOUR_MS = 3_600_000;

/** `TEST_ROUNDS` seeds from `TEST_SEED`. */
export function seeds(rounds: number): number[] {
  const { TEST_SEED = 1, TEST_ROUNDS = rounds } = process.env;
  return Array.from({ length: Number(TEST_ROUNDS) }, (_, at) => Number(TEST_SEED) + at);
}

export function randomArchive(random: Random): { store: PagedStore; endMs: number } {
  const below = (bound: number): number => random.nextBelow(bound);
  const names = Array.from({ length: below(8) }, (_, at) => `notes/${at}`);
  // Large objects make a listing skip, also past the start of a log.
  const entries = below(2) === 0 ? 1 : 50_000;
  let [index, wallMs] = [1, 100_000 * HOUR_MS];
  for (let number = 1, count = 1 + below(4); number <= count; number++) {
    const folder = spanFolder(
      number,
      0,
      below(6) === 0 ? 8n : 7n,
      ['a', 'a', 'b', NO_HISTORY][below(4)] as string,
    );
    const lossRate = [0, 0.05, 0.4][below(3)] as number;
    const add = (name: string): unknown => random.nextFloat() < lossRate || names.push(name);
    const addBase = (mark: Mark): void => {
      const stem = baseStem(folder, mark, BigInt(1 + below(2)), below(9));
      for (const part of [1, 2]) add(baseObjectName(stem, 'part', part));
      if (below(6) > 0) add(baseObjectName(stem, 'manifest', 2));
    };
    names.push(headName(folder, below(2)));
    for (let generation = below(13); generation > 1; generation--) add(headName(folder, generation));
    index = Math.max(1, index + entries * (below(30) - 20));
    addBase({ index, revision: index, wallMs });
    const ends = [index];
    for (let left = below(30); left > 0; left--) {
      index += 1 + below(entries + 1);
      wallMs += HOUR_MS * (below(12) === 0 ? below(80) - 30 : below(3));
      const mark = { index, revision: below(8) === 0 ? 0 : index, wallMs };
      const addLog = (after = index - 1): unknown => add(logName(folder, after + 1, mark, index - after));
      addLog(ends.at(-1));
      if (below(6) === 0) addLog(ends.at(-2 - below(2)));
      if (below(5) === 0)
        addBase({ index: index - below(index - (ends.at(-1) as number)), revision: index, wallMs });
      ends.push(index);
    }
  }
  return { store: new PagedStore(names, 1 + below(12), below(2) === 0 ? random : undefined), endMs: wallMs };
}
