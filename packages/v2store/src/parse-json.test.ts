// JSON read in parts against JSON.parse.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parseJson } from './parse-json.ts';

/** What a parser makes of a text: a value, or nothing where the text is refused. */
function outcomeOf(parse: () => unknown): { value: unknown } | undefined {
  try {
    return { value: parse() };
  } catch (error) {
    assert.ok(error instanceof SyntaxError, String(error));
    return undefined;
  }
}

function compare(text: string): void {
  const whole = outcomeOf(() => JSON.parse(text));
  for (const partBytes of [0, 3, 20, 100]) {
    const parts = outcomeOf(() => parseJson(Buffer.from(text), partBytes));
    assert.deepEqual(parts, whole, `${partBytes}: ${text}`);
  }
}

test('a text read in parts gives what it gives when read whole', async () => {
  const store = readFileSync(new URL('../testdata/go-etcd-3.4.23.store', import.meta.url));
  for (const partBytes of [0, 50, 1000, 10_000])
    assert.deepEqual(parseJson(store, partBytes), JSON.parse(store.toString()));
  await fc.assert(
    fc.property(fc.jsonValue({ maxDepth: 5 }), fc.constantFrom('', ' ', '\n\t'), (value, indent) =>
      compare(JSON.stringify(value, undefined, indent)),
    ),
    { numRuns: 200 },
  );
});

test('a text that is not JSON is refused, however it is read', async () => {
  const pieces = [
    '{',
    '}',
    '[',
    ']',
    ',',
    ':',
    '"a"',
    '"__proto__"',
    '"5"',
    '"\\"',
    ' ',
    '1',
    '-',
    '.5',
    'null',
  ];
  await fc.assert(
    fc.property(fc.array(fc.constantFrom(...pieces), { maxLength: 12 }), (text) => compare(text.join(''))),
    { numRuns: 1000 },
  );
  await fc.assert(
    fc.property(fc.json({ maxDepth: 4 }), fc.nat(), fc.constantFrom('', ...pieces), (text, place, piece) => {
      const at = place % (text.length + 1);
      compare(text.slice(0, at) + piece + text.slice(at + 1));
    }),
    { numRuns: 500 },
  );
  for (const text of [
    '',
    ' ',
    '[{}{}]',
    '[{},,{}]',
    '[{},]',
    '{"a":{}.5}',
    '{"a":{},"a":1,"b":[]}',
    '{}{}',
    '{},{}',
  ])
    compare(text);
});
