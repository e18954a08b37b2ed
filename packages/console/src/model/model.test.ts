import assert from 'node:assert/strict';
import { test } from 'node:test';
import { intersect, prefixRange } from '@quorate/admin';
import * as fc from 'fast-check';
import { indentJson } from './json.ts';
import { childOf, listChildren, type ReadKeys, SEPARATORS } from './listing.ts';

async function list(...args: Parameters<typeof listChildren>): Promise<string[]> {
  const paths: string[] = [];
  for await (const { path } of listChildren(...args)) paths.push(path);
  return paths;
}

const reader =
  (sorted: readonly string[]): ReadKeys =>
  async ({ start, end }) => {
    const keys = sorted.filter((key) => key >= start && key < end);
    return { keys: keys.slice(0, 3), more: keys.length > 3 };
  };

test('indenting JSON changes only its white space', async () => {
  const indent = (json: string): string =>
    indentJson(json)
      .map(({ text }) => text)
      .join('');
  await fc.assert(
    fc.property(
      fc.jsonValue({ maxDepth: 5 }),
      (value) => indent(JSON.stringify(value)) === JSON.stringify(value, null, 2),
    ),
  );
  assert.equal(indent('[18446744073709551615]'), '[\n  18446744073709551615\n]');
});

test('a listing equals the grouping of every readable key', async () => {
  const text = (maxLength: number): fc.Arbitrary<string> =>
    fc.string({ unit: fc.constantFrom(...SEPARATORS, 'a', '0', '\0', '\xff'), maxLength });
  await fc.assert(
    fc.property(
      fc.uniqueArray(text(5), { size: 'medium' }),
      text(1),
      fc.array(text(2)),
      fc.constantFrom(...SEPARATORS),
      async (all, prefix, allowed, separator) => {
        const keys = all.filter(Boolean).sort();
        const readable = keys.filter(
          (key) => key.startsWith(prefix) && allowed.some((one) => key.startsWith(one)),
        );
        const ranges = intersect(prefixRange(prefix), allowed.map(prefixRange));
        assert.deepEqual(await list(prefix, ranges, reader(keys), separator), [
          ...new Set(readable.map((key) => childOf(prefix, key, separator).path)),
        ]);
      },
    ),
  );
});

test('a listing makes one request per folder, whatever its size', async (context) => {
  const read = context.mock.fn(
    reader(Array.from({ length: 9000 }, (_, index) => `/${index % 3}/${index}`).sort()),
  );
  assert.deepEqual(await list('', [prefixRange('')], read, '/'), ['/0/', '/1/', '/2/']);
  assert.equal(read.mock.callCount(), 4);
});
