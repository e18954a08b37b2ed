import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toEditableText } from '@quorate/admin';
import * as fc from 'fast-check';
import { syntaxError, syntaxOf, syntaxProblems } from './syntax.ts';
import { fromEditedText, mergeValues } from './text-edit.ts';

const SEEDED = { seed: 1 };

test('an edit keeps the line endings of the lines that it does not change', async () => {
  const edit = (value: string, from: string, to: string): string =>
    fromEditedText(toEditableText(value)!.replace(from, to), value);
  assert.equal(edit('a\r\nb\r\n', 'b', 'b\nc'), 'a\r\nb\r\nc\r\n');
  assert.equal(edit('a\r\nb', 'b', 'b\nc'), 'a\r\nb\r\nc');
  assert.equal(edit('a\r\nb\nc\r\nd\n', 'b\nc', 'B\nC'), 'a\r\nB\nC\r\nd\n');
  assert.equal(edit('\xef\xbb\xbfa\nb\r\n', 'a', 'é'), '\xef\xbb\xbf\xc3\xa9\nb\r\n');
  const text = fc.string({ unit: fc.constantFrom('a', 'b', '\n', '\r\n') });
  await fc.assert(
    fc.property(text, text, (value, other) => {
      assert.equal(fromEditedText(toEditableText(value)!, value), value);
      assert.equal(toEditableText(fromEditedText(toEditableText(other)!, value)), toEditableText(other));
    }),
    SEEDED,
  );
});

test('a merge keeps both changes, or gives up', () => {
  const cases = [
    ['a\nb\nc\n', 'A\nb\nc\n', 'a\nB\nc\nd\n', 'A\nB\nc\nd\n'],
    ['a\r\nb\r\n', 'A\r\nb\r\n', 'a\r\nB\r\n', 'A\r\nB\r\n'],
    ['{"a":1,"b":2}', '{"a":3,"b":2}', '{"a":1,"b":2,"c":0}', '{"a":3,"b":2,"c":0}'],
    ['a\nb\nc', 'A\nb\nC', 'A\nb\nc', 'A\nb\nC'],
    ['\xff', '\xfe', '\xff', '\xfe'],
    ['a\nb\n', 'A\nb\n', 'x\nb\n', undefined],
    ['a\n', 'a\nb\n', 'a\nc\n', undefined],
    ['1,2', '3,2', '1,4', undefined],
    ['{"a":"1,2"}', '{"a":"3,2"}', '{"a":"1,4"}', undefined],
    ['\0\na\n', '\x01\na\n', '\0\nb\n', undefined],
  ] as const;
  for (const [base, mine, theirs, merged] of cases) {
    assert.equal(mergeValues(base, mine, theirs), merged, mine);
    assert.equal(mergeValues(base, theirs, mine), merged, theirs);
  }
});

test('a field that both sides add is a conflict in any format, unless both made the same change', () => {
  for (const [base, field, first, last] of [
    ['{"a":1,"b":2,"c":3}', /(?<=\{)|(?=\})/g, '"a b":1,', ',"a b":2'],
    ['{"a":1,"b":2,"c":3}', /(?<=\{)|(?=\})/g, '"x\xc3\xa9":1,', ',"x\\u00e9":2'],
    ['a: 1\nb: 2\n', /^|$/g, 'x: 1\n', "'x': 2\n"],
    ['a=1\nb=2\n', /^|$/g, 'x=1\n', 'export x = 2\n'],
  ] as const) {
    const [start, end] = Array.from(base.matchAll(field), ({ index }) => index);
    const add = (at: number | undefined, text: string): string => base.slice(0, at) + text + base.slice(at);
    assert.equal(mergeValues(base, add(start, first), add(end, last)), undefined, base);
    assert.notEqual(
      mergeValues(base, add(start, first), add(end, last.replace(/x(?!p)|a b/, 'y'))),
      undefined,
      base,
    );
    assert.equal(mergeValues(base, add(start, first), add(start, first)), add(start, first));
  }
});

test('merging the same change twice loses no byte', async () => {
  const value = fc.oneof(fc.json(), fc.string({ unit: fc.constantFrom('a', ',', '"', '\\', '\n') }));
  await fc.assert(
    fc.property(value, value, (base, mine) => {
      fc.pre([base, mine].every((one) => /^[\n -~]*$/.test(one)));
      assert.equal(mergeValues(base, mine, mine), mine);
    }),
    SEEDED,
  );
});

test('documents are JSON or YAML, and words, numbers and other formats are plain text', () => {
  for (const text of ['{}', ' [1]', '"a"', '\ufeff{"a":1}']) assert.equal(syntaxOf(text), 'JSON', text);
  for (const text of ['a: 1', '- a', '{a: 1}', '# b\na: &x [1]\nc: *x\n---\nd: !Ref e\n'])
    assert.equal(syntaxOf(text), 'YAML', text);
  for (const text of ['', '5', 'true', 'http://a:1', '[main]\na=1', '{"a":', '['.repeat(100_000)])
    assert.equal(syntaxOf(text), undefined, text);
});

test('a syntax error names its line', () => {
  for (const line of ['b: [', '\tb: 1', 'a: 2', 'b: *missing', 'b: "c'])
    assert.match(syntaxError(`a: 1\n${line}`, 'YAML')!, /^Line 2: /, line);
  assert.match(syntaxError('a 1', 'YAML')!, /not a mapping/);
  assert.match(syntaxError('{"a":1,}', 'JSON')!, /JSON/);
});

test('the syntax check of a large import lets timers run, and can be cancelled', async () => {
  const before = { key: 'k', value: 'a: 1\nb: 2\n', modRevision: 1, isLeased: false };
  const edits = Array(100_000).fill({ key: 'k', before, after: 'a: 2\nb: 2\n' });
  await assert.rejects(syntaxProblems(edits, AbortSignal.timeout(1)), { name: 'TimeoutError' });
});
