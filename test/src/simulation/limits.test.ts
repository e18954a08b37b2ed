// Code that runs only beyond a threshold needs a test that gets there, so each limit is either drawn small or listed with a reason.
import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { drawSettings, SIMULATED_LIMITS, UNSIMULATED_LIMITS } from '@quorate/simulator';
import { projectRoot } from '../harness/tools.ts';

const LIST = 'test/simulation/fixed-limits.txt';
const DECLARATION = /^(?:export )?(?:const|let) (\w+)(?:: number)? =\s+([^;]*);/gm;
/** A number, arithmetic, a share of the memory, or an object with such a field. */
const NUMERIC = /^(\(*-?\d|memoryShare\(|Math\.|\(*\w+ [-+*/<]|\{[^}]*\w: [\d(])/;
const TUNABLE = /^tunable\(\s*\{ (\w+) \},\s*\(value\) => \(\1 = value\),?\s*\);/gm;
/** The tags and magic numbers of formats. */
const isCode = (name: string, value: string) => /^TAG_|Tag$/.test(name) || value.startsWith('0x');

const sources = ['server', 'storage', 'v2store'].flatMap((name) => {
  const folder = join(projectRoot, 'packages', name, 'src');
  return readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .map((path) => path.replaceAll('\\', '/'))
    .filter((path) => path.endsWith('.ts') && !/\.test\.|(^|\/)testing\//.test(path))
    .map((path) => ({
      file: `${name}/${path.slice(0, -3)}`,
      text: readFileSync(join(folder, path), 'utf8'),
    }));
});

const tunablesIn = (text: string) => [...text.matchAll(TUNABLE)].map((match) => match[1]!);

function fixedLimitsIn({ file, text }: { file: string; text: string }): string[] {
  const tunables = tunablesIn(text);
  return [...text.matchAll(DECLARATION)]
    .filter(([whole, name = '', value = '']) => {
      if (tunables.includes(name) || whole.startsWith('let ') || value.includes('=>') || isCode(name, value))
        return false;
      return file.endsWith('/limits') || NUMERIC.test(value);
    })
    .map(([, name]) => `${file}: ${name}`);
}

test('each limit is tunable, or listed with a reason', () => {
  const listed = [...readFileSync(join(projectRoot, LIST), 'utf8').matchAll(/^([^#\s]+): (.*)/gm)].flatMap(
    ([, file, names = '']) => names.split(' ').map((name) => `${file}: ${name}`),
  );
  const fixed = sources.flatMap(fixedLimitsIn);
  const unlisted = fixed.filter((limit) => !listed.includes(limit));
  assert.deepEqual(unlisted, [], `make these tunable, or add them to ${LIST}: ${unlisted.join(', ')}`);
  assert.deepEqual(
    listed.filter((limit) => !fixed.includes(limit)),
    [],
  );
});

test('a constant counts as a limit wherever it is declared, unless it is tunable', () => {
  const text = `const perStep = 256;
export const cacheBytes: number = memoryShare(1 / 8);
const half = perStep / 2;
export let batch = 8;
tunable({ batch }, (value) => (batch = value));
export let miswired = 8;
tunable({ miswired }, (value) => (batch = value));
const name = 'text';`;
  assert.deepEqual(fixedLimitsIn({ file: 'a', text }), [
    'a: perStep',
    'a: cacheBytes',
    'a: half',
    'a: miswired',
  ]);
});

test('each tunable limit has a name of its own, and some run makes it small', () => {
  const tunables = sources.flatMap(({ text }) => tunablesIn(text));
  assert.deepEqual(
    tunables.filter((name, at) => tunables.indexOf(name) !== at),
    [],
  );
  // The profile `overload` has small queues, and every run has the last two.
  const { limits } = drawSettings(1, { profile: 'overload' });
  const small = [
    ...Object.keys({ ...SIMULATED_LIMITS, ...UNSIMULATED_LIMITS, ...limits }),
    'MAX_RESERVE_BYTES',
    'HASH_THREADS',
  ];
  assert.deepEqual(
    tunables.filter((name) => !small.includes(name)),
    [],
  );
  assert.deepEqual(
    Object.keys(UNSIMULATED_LIMITS).filter((name) => !tunables.includes(name)),
    [],
  );
});

test("CI's fixed seeds draw every small value of the simulated limits", () => {
  const runs = Array.from({ length: 120 }, (_, at) => drawSettings(at + 1).smallLimits);
  for (const [name, values] of Object.entries(SIMULATED_LIMITS))
    for (const value of values)
      assert.ok(
        runs.some((limits) => limits[name] === value),
        `${name} = ${value}`,
      );
});
