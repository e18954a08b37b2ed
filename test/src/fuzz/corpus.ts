// Saved fuzz inputs. corpus/TARGET.base64 holds one input per line; regressions/TARGET/ holds those that once failed.
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const CORPUS = fileURLToPath(new URL('../../fuzz/corpus', import.meta.url));
const REGRESSIONS = fileURLToPath(new URL('../../fuzz/regressions', import.meta.url));

/** Per target; the generators rediscover the rest. */
const MOST_KEPT = 64;

function fileName(input: Uint8Array): string {
  return createHash('sha256').update(input).digest('hex').slice(0, 16);
}

/** A target's corpus and regressions, in a stable order. */
export function readCorpus(target: string): Buffer[] {
  const packed = join(CORPUS, `${target}.base64`);
  const lines = existsSync(packed) ? readFileSync(packed, 'utf8').split('\n').slice(0, -1) : [];
  const directory = join(REGRESSIONS, target);
  const names = existsSync(directory) ? readdirSync(directory).sort() : [];
  return [
    ...lines.map((line) => Buffer.from(line, 'base64')),
    ...names.map((name) => readFileSync(join(directory, name))),
  ];
}

/** An input, and the blocks of code that run with it. */
export interface Reach {
  readonly input: Buffer;
  readonly blocks: ReadonlySet<number>;
}

/**
 * Selects the inputs worth keeping by greedy set cover: each adds the most coverage to the earlier ones, and the shortest wins a
 * tie.
 */
export function covering(reaches: readonly Reach[], most = MOST_KEPT): Buffer[] {
  const kept: Buffer[] = [];
  let left = reaches.map(({ input, blocks }) => ({ input, adds: [...blocks] }));
  while (kept.length < most) {
    const [best] = left.sort((a, b) => b.adds.length - a.adds.length || a.input.length - b.input.length);
    if (best === undefined || best.adds.length === 0) break;
    kept.push(best.input);
    const added = new Set(best.adds);
    left = left.map(({ input, adds }) => ({ input, adds: adds.filter((block) => !added.has(block)) }));
  }
  return kept;
}

/** Replaces a target's corpus. Its regressions stay. */
export function writeCorpus(target: string, inputs: readonly Uint8Array[]): void {
  const lines = new Set(inputs.map((input) => `${Buffer.from(input).toString('base64')}\n`));
  writeFileSync(join(CORPUS, `${target}.base64`), [...lines].sort().join(''));
}

/** Writes a failing input and its report outside the corpus. Returns the path. */
export function writeFailure(directory: string, target: string, input: Uint8Array, report: string): string {
  mkdirSync(directory, { recursive: true });
  const path = join(directory, `${target}-bug-${fileName(input)}`);
  writeFileSync(path, input);
  writeFileSync(`${path}.txt`, report);
  return path;
}
