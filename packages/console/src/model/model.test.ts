import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { escapeBytes, fromHex, fromText, toEditableText, toHex, unescapeBytes } from './bytes.ts';
import { indentJson } from './json.ts';
import { intersect, prefixRange } from './key-range.ts';
import { childOf, listChildren, type ReadKeys } from './listing.ts';
import { increase, Metrics, quantile } from './metrics.ts';
import { assessQuorum } from './quorum.ts';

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

test('any bytes survive escaping, a URL and hex', () => {
  const unit = fc.oneof(
    fc.nat(255).map((byte) => String.fromCharCode(byte)),
    fc.constantFrom('\\', 'x41', '\xed\xa0\x80'),
    fc.string({ unit: 'binary' }).map(fromText),
  );
  fc.assert(
    fc.property(fc.array(unit), (units) => {
      const bytes = units.join('');
      assert.equal(unescapeBytes(decodeURIComponent(encodeURIComponent(escapeBytes(bytes)))), bytes);
      assert.equal(fromHex(toHex(bytes)), bytes);
    }),
  );
  assert.equal(escapeBytes(`${fromText('é \u202e')}\xff`), 'é \\xe2\\x80\\xae\\xff');
  assert.throws(() => fromHex('a b'), /pairs/);
});

test('a value that a text area would alter is not edited as text', () => {
  assert.deepEqual(['a\r', '\0', '\xff', '\xef\xbb\xbfa\n\t'].map(toEditableText), [
    undefined,
    undefined,
    undefined,
    '\ufeffa\n\t',
  ]);
});

test('indenting JSON changes only its white space', () => {
  const indent = (json: string): string =>
    indentJson(json)
      .map(({ text }) => text)
      .join('');
  fc.assert(
    fc.property(
      fc.jsonValue({ maxDepth: 5 }),
      (value) => indent(JSON.stringify(value)) === JSON.stringify(value, null, 2),
    ),
  );
  assert.equal(indent('[18446744073709551615]'), '[\n  18446744073709551615\n]');
});

test('a listing equals the grouping of every readable key', async () => {
  const text = (maxLength: number): fc.Arbitrary<string> =>
    fc.string({ unit: fc.constantFrom('/', 'a', '0', '\0', '\xff'), maxLength });
  await fc.assert(
    fc.asyncProperty(
      fc.uniqueArray(text(5), { size: 'medium' }),
      text(1),
      fc.array(text(2)),
      async (all, prefix, allowed) => {
        const keys = all.filter(Boolean).sort();
        const readable = keys.filter(
          (key) => key.startsWith(prefix) && allowed.some((one) => key.startsWith(one)),
        );
        const ranges = intersect(prefixRange(prefix), allowed.map(prefixRange));
        assert.deepEqual(await list(prefix, ranges, reader(keys)), [
          ...new Set(readable.map((key) => childOf(prefix, key).path)),
        ]);
      },
    ),
  );
});

test('a listing makes one request per folder, whatever its size', async (context) => {
  const read = context.mock.fn(
    reader(Array.from({ length: 9000 }, (_, index) => `/${index % 3}/${index}`).sort()),
  );
  assert.deepEqual(await list('', [prefixRange('')], read), ['/0/', '/1/', '/2/']);
  assert.equal(read.mock.callCount(), 4);
});

test('rates and quantiles cover only the interval, and ignore a restart', () => {
  const scrape = (fast: number, all: number): Metrics =>
    new Metrics(
      `# HELP h\nh_bucket{le="1"} ${fast}\nh_bucket{le="3"} ${all}\nh_bucket{le="+Inf"} ${all}\nh_count ${all}\n`,
    );
  const intervals = [
    [scrape(100, 100), scrape(100, 110)],
    [scrape(50, 50), scrape(1, 1)],
  ] as const;
  assert.equal(
    increase(intervals, (metrics) => metrics.sum('h_count')),
    10,
  );
  assert.equal(quantile(intervals, 'h', 0.5), 2);
  assert.equal(quantile(intervals.slice(1), 'h', 0.5), undefined);
});

test('failure tolerance counts the voters that are up', () => {
  const cases = {
    U: 'cannot survive a member failure',
    UUL: 'cannot survive a member failure',
    UUUU: 'can survive 1 member failure',
    UUUUU: 'can survive 2 member failures',
    UUD: 'cannot survive another failure',
    UUDDL: 'has lost quorum',
  };
  for (const [states, expected] of Object.entries(cases)) {
    const members = [...states].map((state) => ({ isLearner: state === 'L', isUp: state !== 'D' }));
    assert.equal(assessQuorum(members, { hasLeader: true }).title, `The cluster ${expected}`);
  }
});
