// The file that `etcdctl apply` reads and `etcdctl export` writes.
import assert from 'node:assert/strict';
import { type KeyFile, KeyFileError, readKeyFile, writeKeyFile } from '@quorate/admin';
import { type FuzzTarget, text } from '../target.ts';

function assertRoundTrip(file: KeyFile): void {
  const keys = [...file.values].map(([key, value]) => ({ key, value }));
  for (const format of ['yaml', 'json'] as const) {
    const written = [...writeKeyFile(file.prefix, keys, format)].join('');
    assert.deepEqual(readKeyFile(Buffer.from(written)), file);
  }
}

function readFile(input: Buffer, name: string): void {
  let file: KeyFile | undefined;
  try {
    file = readKeyFile(input, { name });
  } catch (error) {
    if (!(error instanceof KeyFileError)) throw error;
    assert.match(error.message, /^line [1-9]\d*: /);
    assert.doesNotMatch(error.message, /\p{Cc}/u, 'the message is safe to print');
  }
  if (file !== undefined) assertRoundTrip(file);
}

/** The input is a prefix, a key and a value at once. */
function writeFile(input: Buffer): void {
  const bytes = input.toString('latin1');
  assertRoundTrip({ prefix: bytes, values: new Map([[bytes || 'key', bytes]]) });
}

const WORDS = [
  ...['prefix: ', 'keys:\n', 'base64Keys:\n', '{ base64: "/wA=" }', '\n  ', ': ', '? ', '- ', ' #', '---\n'],
  ...['|\n', '|-\n', '>+2\n', '&a ', '*a', '!!binary ', '%YAML 1.1\n', '<<: ', '[[[[', '{{{{', '""', "''"],
  ...['\\u0000', '\\ud800', '\\U00110000', '\\x', '\r\n', '\t', '\ufeff', '\u0085', '\u2028', '\u00a0', 'no'],
];
const YAML = 'prefix: /a/\nkeys:\n  /a/b: no\n  /a/c: |\n    one\n    two\nbase64Keys:\n  L2Ev/w==: "010"\n';

export const targets: readonly FuzzTarget[] = [
  {
    name: 'ctl-apply',
    run(input) {
      for (const name of ['keys.yaml', 'keys.json']) readFile(input, name);
    },
    maxBytes: 1024,
    memoryBytes: 32 << 20,
    seeds: () => [
      text(YAML),
      Buffer.from(`\ufeff${YAML}`, 'utf16le'),
      text('{"prefix": "", "keys": {"a": "1", "b": {"base64": "/wA="}}}'),
    ],
    words: WORDS,
  },
  {
    name: 'ctl-export',
    run: writeFile,
    maxBytes: 1200,
    memoryBytes: 16 << 20,
    seeds: () => [text('a b:c'), text('one\n  two\n'), text('{"a":"\\"}'), text('k'.repeat(1000))],
    words: WORDS,
  },
];
