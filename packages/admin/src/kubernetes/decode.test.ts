// Values that no API server writes. test/src/console/kubernetes.test.ts has real ones.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deflateRawSync } from 'node:zlib';
import * as fc from 'fast-check';
import { parse } from 'yaml';
import { fromText } from '../bytes.ts';
import { decodeKubernetes } from './decode.ts';
import { crc32c } from './decompress.ts';
import { MAX_DECOMPRESSED_BYTES, MAX_FIELDS, MAX_VALUE_BYTES } from './limits.ts';
import { kubernetesKind } from './recognize.ts';

function varint(value: bigint): string {
  const rest = BigInt.asUintN(64, value) >> 7n;
  return String.fromCharCode(Number(value & 0x7fn) | (rest ? 0x80 : 0)) + (rest ? varint(rest) : '');
}

const field = (number: number, value: string | bigint): string =>
  typeof value === 'bigint'
    ? varint(BigInt(number << 3)) + varint(value)
    : varint(BigInt((number << 3) | 2)) + varint(BigInt(value.length)) + value;

const envelope = (kind: string, object: string): string =>
  `k8s\0${field(1, field(1, 'v1') + field(2, kind))}${field(2, object)}`;
const custom = (spec: string): string => `{"apiVersion":"x.test/v1","kind":"Widget","spec":${spec}}`;
const body = (value: string): string[] => decodeKubernetes(value)!.text.split('\n').slice(2);

test('unknown fields, and fields of the wrong type, keep their numbers', () => {
  const spec =
    field(10, 'node') +
    field(3, -1n) +
    field(900, field(1, 'x') + field(2, '\xff')) +
    field(901, 1n).repeat(2);
  assert.deepEqual(body(envelope('Pod', field(2, spec))), [
    ...['spec:', '  containers: null', '  nodeName: node', '  3: -1'],
    ...['  900:', '    1: x', '    2: /w==', '  901:', '  - 1', '  - 1'],
  ]);
  const unknownKind = envelope('Future', `${field(1, field(1, 'hi'))}\x15\x01\x01\0\0`);
  assert.deepEqual(body(unknownKind), ['metadata:', '  name: hi', '2: 257']);
});

test('a value names its kind or its encryption provider, and other values are left alone', () => {
  assert.equal(kubernetesKind(envelope('Pod', '')), 'Pod (v1)');
  assert.equal(kubernetesKind(custom('1')), 'Widget (x.test/v1)');
  assert.equal(kubernetesKind('k8s:enc:aescbc:v1:key1:\xff'), 'Encrypted (aescbc)');
  assert.match(
    decodeKubernetes('k8s:enc:kms:v2:vault\n:\xff')!.text,
    /^# .*provider kms v2 and the plugin "vault ".$/,
  );
  for (const value of ['', 'k8s', '\0k8s-admin\0password', '{"apiVersion":"v1","kind":1}', '{"apiVersion"'])
    assert.equal(decodeKubernetes(value), undefined);
});

function frame(algorithm: string, contents: string): string {
  const checksum = Buffer.alloc(4);
  checksum.writeUInt32LE(crc32c(`\0k8s${algorithm}${contents}`));
  return `\0k8s${algorithm}${checksum.toString('latin1')}${contents}`;
}

const deflated = (value: string, length = value.length): string =>
  varint(BigInt(length)) + deflateRawSync(Buffer.from(value, 'latin1')).toString('latin1');

test('a compressed object is decoded like the plain one, and its secrets are hidden', () => {
  assert.equal(crc32c('123456789'), 0xe306_9283);
  const secret = envelope('Secret', field(2, field(1, 'a') + field(2, 'text')));
  const large = custom(`"${Array.from({ length: 200_000 }, (_, at) => at * 7919).join('')}"`);
  for (const value of [secret, large, custom('1'.padEnd(MAX_DECOMPRESSED_BYTES - custom('').length))]) {
    const expected = decodeKubernetes(value, { hidesSecrets: true });
    assert.equal(expected?.problem, undefined);
    for (const stored of [frame('\0', value), frame('\x01', deflated(value))])
      assert.deepEqual(decodeKubernetes(stored, { hidesSecrets: true, previous: stored }), expected);
  }
  assert.equal(kubernetesKind(frame('\0', secret)), 'Compressed');
});

test('a compressed object that is damaged or beyond the limit gets a reason', () => {
  const [value, bomb] = [custom('1'), custom('1'.padEnd(MAX_DECOMPRESSED_BYTES))];
  for (const [stored, reason] of [
    ['\0k8s\x01', /damaged/],
    [frame('\0', value).replace('Widget', 'Gadget'), /damaged/],
    [frame('\x01', deflated(value).slice(0, -3)), /damaged/],
    [frame('\x01', deflated(value, value.length + 1)), /damaged/],
    [frame('\x01', deflated(bomb, 100)), /damaged/],
    [frame('\x01', deflated(bomb)), /larger than 2097152 bytes when decompressed/],
    [frame('\x02', value), /algorithm 2 is unknown/],
    [frame('\0', frame('\0', value)), /contains no object/],
  ] as const)
    assert.match(decodeKubernetes(stored)?.problem ?? '', reason);
});

test('hidden data says which entries have changed', () => {
  const secret = (b: string): string =>
    envelope('Secret', field(2, field(1, 'a') + field(2, 'same')) + field(2, field(1, 'b') + field(2, b)));
  const after = (previous: string): string =>
    decodeKubernetes(secret('new'), { hidesSecrets: true, previous })!.text;
  assert.match(after(secret('old')), /a: \(hidden\)\n {2}b: \(hidden, changed\)/);
  assert.match(after('k8s\0damaged'), /b: \(hidden\)/);
});

test('a damaged, deep or huge value is refused with the reason', () => {
  const nest = (depth: number, json: string): string => custom('['.repeat(depth) + json + ']'.repeat(depth));
  for (const [value, reason] of [
    [envelope('Pod', field(1, 'name')).slice(0, -2), /truncated/],
    [nest(50_000, ''), /levels deep/],
    [nest(120, JSON.stringify('a\n'.repeat(200_000))), /text is longer/],
    [envelope('Pod', field(9, 0n).repeat(MAX_FIELDS + 1)), /more than \d+ fields/],
    [envelope('Pod', 'x'.repeat(MAX_VALUE_BYTES + 1)), /larger than/],
  ] as const)
    assert.match(decodeKubernetes(value)!.problem!, reason);
  let nested = 'x';
  for (let depth = 0; depth < 5000; depth++) nested = field(9, nested);
  assert.ok(body(envelope('Pod', nested)).length < 20);
});

test('the YAML parses back to the object, and has no control characters', async () => {
  const text = fc.string({
    unit: fc.constantFrom(...' \n\r:#-\'"\\[1.é😀\x1b\x9b\u2028', 'null', 'a few words '.repeat(5)),
  });
  await fc.assert(
    fc.property(fc.array(fc.oneof(fc.jsonValue(), fc.dictionary(text, text))), (spec) => {
      const json = custom(JSON.stringify(spec));
      const yaml = decodeKubernetes(fromText(json))!.text;
      assert.deepEqual(parse(`${yaml}\n`), JSON.parse(json));
      assert.doesNotMatch(yaml, /[^\P{Cc}\n]/u);
    }),
    { seed: 1 },
  );
});
