import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { test } from 'node:test';
import { type KeyHistory, readPrefix } from './key-space.ts';
import { readKeyFile } from './read-key-file.ts';

const HEAP_MIB = 32;

// Files are built as buffers, which are outside the heap.
const SCRIPT = String.raw`
  const { readKeyFile } = await import(process.argv[1]);
  const yaml = 'prefix: ""\nkeys:\n  a: ';
  const json = '{"prefix": "", "keys": {"a';
  const files = [
    ['k.json', json + '": "', 'x', 5, '"}}'],
    ['k.json', json + '": "', 'x', 40, '"}}'],
    ['k.json', json + '": {"base64": "', 'A ', 4, '"}}}'],
    ['k.json', json, '\x7f', 0.8, '": ""}}'],
    ['k.json', '', '\r', 4, '{}'],
    ['k.yaml', yaml + '|\n', '   x\n', 4, ''],
    ['k.yaml', yaml + 'x\n', '   x\n', 4, ''],
    ['k.yaml', yaml + "'", "''", 4, "'"],
  ];
  for (const [name, start, unit, mib, end] of files) {
    const middle = Buffer.alloc(Math.floor((mib * 2 ** 20) / unit.length) * unit.length, unit);
    try {
      readKeyFile(Buffer.concat([Buffer.from(start), middle, Buffer.from(end)]), { name, heapBytes: ${HEAP_MIB} << 20 });
    } catch (error) {
      console.log(error.message);
    }
  }`;

test('a file with long keys, values or runs of line breaks is refused before it exhausts the heap', () => {
  const module = new URL('./read-key-file.js', import.meta.url).href;
  const flags = [`--max-old-space-size=${HEAP_MIB}`, '--input-type=module', '-e', SCRIPT, module];
  const { status, stdout, stderr } = spawnSync(process.execPath, flags, { encoding: 'utf8' });
  assert.equal(status, 0, stderr.slice(0, 1000));
  assert.equal(stdout.match(/too large for a heap of 32 MiB/g)?.length, 8, stdout);
});

test('a value as large as a request fits a small heap', () => {
  const value = 'é'.repeat(750_000);
  const file = Buffer.from(JSON.stringify({ prefix: '', keys: { a: value } }));
  const read = readKeyFile(file, { name: 'k.json', heapBytes: 96 << 20 });
  assert.ok(read?.values.get('a') === Buffer.from(value).toString('latin1'));
});

test('an error repeats only the start of a long key', () => {
  const file = Buffer.from(JSON.stringify({ prefix: '/a', keys: { ['k'.repeat(100_000)]: '' } }));
  assert.throws(() => readKeyFile(file, { name: 'k.json' }), {
    message: /^line 1: the key "k{200}…" is outside the prefix "\/a"$/,
  });
});

test('a prefix is refused before it exhausts the heap, also if its values leave a third of each heap page unused', () => {
  const script = `
    const { readPrefix } = await import(process.argv[1]);
    let count = 0;
    const stored = () => ({ key: String(count++), value: Buffer.alloc(90_000, 'x').toString('latin1') });
    const page = async (range, revision, length) => ({ keys: Array.from({ length }, stored), more: true });
    await readPrefix({ page }, '', 1, { heapBytes: 128 << 20 });`;
  const module = new URL('./key-space.js', import.meta.url).href;
  const flags = ['--max-old-space-size=128', '--input-type=module', '-e', script, module];
  assert.match(spawnSync(process.execPath, flags, { encoding: 'utf8' }).stderr, /choose a narrower prefix/);
});

test("a prefix shares the heap with the file's keys", async () => {
  const keys = Array.from({ length: 10 }, (_, at) => ({ key: `/${at}`, value: 'x'.repeat(500_000) }));
  const source = { page: async () => ({ keys, more: false }) } as unknown as KeyHistory;
  const heapBytes = 32 << 20;
  assert.equal((await readPrefix(source, '/', 1, { heapBytes })).keys.size, keys.length);
  const held = new Map(keys.map(({ key, value }) => [key, value]));
  await assert.rejects(readPrefix(source, '/', 1, { heapBytes, held }), /do not fit in a heap of 32 MiB/);
});
