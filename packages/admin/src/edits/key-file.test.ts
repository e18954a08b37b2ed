import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { fromText } from '../bytes.ts';
import { readKeyFile } from './read-key-file.ts';
import { writeKeyFile } from './write-key-file.ts';

const read = (text: string) => readKeyFile(Buffer.from(text));
const values = (body: string) => Object.fromEntries(read(`prefix: ""\nkeys:\n${body}`)!.values);

const pieces = [...'\n\n\n \t\r"\'\\#:-|>&*!%@`{}[],?~aé😀\0\x7f\x85\ufeff\u2028\u00a0\u{e0001}'];
const text = fc.array(fc.constantFrom(...pieces, 'no', '---', '...', 'word', 'x\n', '010'), { maxLength: 8 });
const bytes = fc.oneof(
  { weight: 6, arbitrary: text.map((parts) => fromText(parts.join(''))) },
  { weight: 1, arbitrary: fc.uint8Array().map((array) => Buffer.from(array).toString('latin1')) },
);

/** What editors and operating systems do to a file. */
const savers: Record<string, (text: string) => Buffer> = {
  unchanged: (text) => Buffer.from(text),
  'trimmed lines': (text) => Buffer.from(text.replace(/[ \t]+\n/g, '\n')),
  'BOM and CRLF': (text) => Buffer.from(`\ufeff${text.replaceAll('\n', '\r\n')}`),
  'UTF-16LE': (text) => Buffer.from(`\ufeff${text}`, 'utf16le'),
  'UTF-16BE without a BOM': (text) => Buffer.from(text, 'utf16le').swap16(),
};

test('any keys and values survive both formats, however the file is saved', async () => {
  const files = fc.tuple(
    bytes,
    fc.array(fc.tuple(bytes, bytes), { maxLength: 5 }),
    fc.constantFrom('yaml', 'json'),
    fc.constantFrom(...Object.keys(savers)),
  );
  await fc.assert(
    fc.property(files, ([prefix, pairs, format, saver]) => {
      const wanted = new Map(pairs.map(([key, value]) => [prefix + key || 'k'.repeat(1500), value]));
      const keys = [...wanted].map(([key, value]) => ({ key, value }));
      const file = [...writeKeyFile(prefix, keys, format)].join('');
      assert.deepEqual(readKeyFile(savers[saver]!(file)), { prefix, values: wanted }, file);
      if (format === 'json')
        assert.deepEqual(
          readKeyFile(savers[saver]!(file), { name: 'k.json' }),
          { prefix, values: wanted },
          file,
        );
    }),
    { seed: 1, numRuns: 1000 },
  );
});

test('text stays readable, and other YAML parsers read it as text', () => {
  const keys = Object.entries({
    '/a/flag': 'no',
    '/a/json': '{"n": 1}',
    '/a/lines': 'one\n\n  two\n',
    '/a/url': 'http://db:5432/x',
    '/a/zip': '010',
    '/a/zz': '\xff',
  }).map(([key, value]) => ({ key, value }));
  const lines = ['/a/flag: "no"', `/a/json: '{"n": 1}'`, '/a/lines: |\n    one\n\n      two'];
  lines.push('/a/url: http://db:5432/x', '/a/zip: "010"', '/a/zz: { base64: "/w==" }');
  assert.equal(
    [...writeKeyFile('/a/', keys, 'yaml')].join(''),
    `prefix: /a/\nkeys:\n  ${lines.join('\n  ')}\n`,
  );
});

test('values stay as typed', () => {
  const typed = ['no', '010', '1.10', '1e3', 'null', '~', '2026-01-02', '0x1F', '12:30'];
  assert.deepEqual(Object.values(values(typed.map((text, at) => `  k${at}: ${text}\n`).join(''))), typed);
  assert.deepEqual([...read('{"prefix": "",\n\t"keys": {"a": 1.10}}')!.values], [['a', '1.10']]);
});

test('whatever could be misread is an error with its line', () => {
  const cases = {
    '  a: 1\n  b: 2\n  "a": 3': /^line 5: the key "a" is already on line 3$/,
    '  a: 1\nbase64Keys:\n  YQ==: 2': /^line 5: the key "a" is already/,
    '  a: #fff': /^line 3: the value of the key "a" is missing/,
    '  a: &b c': /^line 3: .* anchor or tag/,
    '  a: !b c': /^line 3: .* anchor or tag/,
    '  a: *b': /^line 3: .* alias/,
    '  a: {"n": 1}': /^line 3: .* list or mapping/,
    '  a: { base64: "abc" }': /^line 3: .* not valid base64/,
    '  a: "\\ud800"': /^line 3: .* surrogate/,
    '  a: 1\nb: 2': /^line 4: unknown field "b"/,
    '  a: 1\n---\nkeys:': /^line 4: the file holds more than one document/,
    '  a: "cut off': /^line 3: /,
    '  a: 1\n  b:\u00a02\n  c: 3': /^line 4: .*: " {2}b:\\xc2\\xa02"$/,
  };
  for (const [body, message] of Object.entries(cases)) assert.throws(() => values(body), { message }, body);
  assert.throws(() => read('prefix: /a/\nkeys:\n  /b: 1'), /line 3: the key "\/b" is outside the prefix/);
  assert.throws(() => read('keys:\n  /b: 1'), /"prefix" is missing/);
  assert.throws(() => readKeyFile(Buffer.from('prefix: ""\nkeys:\n  a: é', 'latin1')), /line 3: .* UTF-8/);
  for (const blank of ['', '\ufeff', '# note\n', '---\n']) assert.equal(read(blank), undefined);
});

const json = (body: string, name: string) =>
  readKeyFile(Buffer.from(`{\n"prefix": "", "keys": {\n${body}\n}}`), { name });

test('in JSON, a comment or null is an error with its line, whatever the file is called', () => {
  const cases = {
    '// "a": "1",\n"b": "2"': /^line 3: JSON has no comments/,
    '"a": "1",\n"b": 5 // seconds': /^line 4: JSON has no comments/,
    '"a": 5/* seconds */': /^line 3: JSON has no comments/,
    '"a": "1",\n"b": null': /^line 4: the value of the key "b" is null/,
    '"a": {"base64": null}': /^line 3: .* is null/,
    '"a": "1",\n"a": "2"': /^line 4: the key "a" is already on line 3$/,
  };
  for (const name of ['keys.json', '-']) {
    for (const [body, message] of Object.entries(cases))
      assert.throws(() => json(body, name), { message }, body);
    const { values } = json('"a": 1.10, "b": true, "c": "null", "//": "/*"', name)!;
    assert.deepEqual([...values.values()], ['1.10', 'true', 'null', '/*']);
  }
});

test('a .json file may have one comma after the last item', () => {
  const file = Buffer.from('{"prefix": "", "keys": {"a": 1, "b": {"base64": "Mg==",},\n},}');
  assert.deepEqual([...readKeyFile(file, { name: 'k.json' })!.values.values()], ['1', '2']);
  for (const body of [',', '"a": "1",,']) assert.throws(() => json(body, 'k.json'), /line 3: invalid JSON/);
});

test('a .json file must be JSON, and any other may be YAML', () => {
  for (const body of [
    "'a': '1'",
    '"a": None',
    '"a": 010',
    '"a": http://b',
    '"a": "1" # note',
    '"a": "\\x41"',
  ]) {
    assert.throws(() => json(body, 'KEYS.JSON'), { message: /^line 3: .*JSON/ }, body);
    assert.equal(json(body, 'keys.yaml')?.values.size, 1);
  }
  assert.equal(readKeyFile(Buffer.from(' \n'), { name: 'keys.json' }), undefined);
});

test('deep nesting, a flood of errors and a file too large for the heap are refused early', () => {
  const refuse = (text: string, name: string, message: RegExp): void =>
    assert.throws(() => readKeyFile(Buffer.from(text), { name, heapBytes: 16 << 20 }), { message });
  const deep = /^line 1: .* more than 32 levels/;
  for (const unit of ['[', '{"a":']) refuse(unit.repeat(500_000), 'k.json', deep);
  for (const unit of ['[', '{', '- ', '? ']) refuse(unit.repeat(500_000), 'k.yaml', deep);
  refuse(']'.repeat(1_000_000), 'k.yaml', /^line 1: Unexpected flow-seq-end/);
  for (const name of ['k.json', 'k.yaml'])
    refuse(`[${'1,'.repeat(500_000)}1]`, name, /too large for a heap of 16 MiB/);
});
