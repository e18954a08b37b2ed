import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toEditableText } from '@quorate/admin';
import fc from 'fast-check';
import { kubernetesFields, kubernetesKind } from './kubernetes.ts';
import { fromEditedText, mergeValues } from './text-edit.ts';

const SEEDED = { seed: 1 };

test('an edit keeps the line endings of the lines that it does not change', () => {
  const edit = (value: string, from: string, to: string): string =>
    fromEditedText(toEditableText(value)!.replace(from, to), value);
  assert.equal(edit('a\r\nb\r\n', 'b', 'b\nc'), 'a\r\nb\r\nc\r\n');
  assert.equal(edit('a\r\nb', 'b', 'b\nc'), 'a\r\nb\r\nc');
  assert.equal(edit('a\r\nb\nc\r\nd\n', 'b\nc', 'B\nC'), 'a\r\nB\nC\r\nd\n');
  assert.equal(edit('\xef\xbb\xbfa\nb\r\n', 'a', 'é'), '\xef\xbb\xbf\xc3\xa9\nb\r\n');
  const text = fc.string({ unit: fc.constantFrom('a', 'b', '\n', '\r\n') });
  fc.assert(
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

test('merging the same change twice loses no byte', () => {
  const value = fc.oneof(fc.json(), fc.string({ unit: fc.constantFrom('a', ',', '"', '\\', '\n') }));
  fc.assert(
    fc.property(value, value, (base, mine) => {
      fc.pre([base, mine].every((one) => /^[\n -~]*$/.test(one)));
      assert.equal(mergeValues(base, mine, mine), mine);
    }),
    SEEDED,
  );
});

function varint(value: bigint): string {
  const rest = BigInt.asUintN(64, value) >> 7n;
  return String.fromCharCode(Number(value & 0x7fn) | (rest ? 0x80 : 0)) + (rest ? varint(rest) : '');
}

const field = (number: number, value: string | bigint): string =>
  typeof value === 'bigint'
    ? varint(BigInt(number << 3)) + varint(value)
    : varint(BigInt((number << 3) | 2)) + varint(BigInt(value.length)) + value;

const envelope = (object: string): string =>
  `k8s\0${field(1, field(1, 'apps/v1') + field(2, 'Deployment'))}${field(2, object)}${field(3, '')}`;

test('a Kubernetes object shows its kind and fields', () => {
  const metadata = [
    field(1, 'hi'),
    field(2, ''),
    field(8, field(1, 1_700_000_000n) + field(2, 0n)),
    field(11, field(1, 'app') + field(2, 'nginx')),
  ];
  const spec = [
    field(1, -1n),
    field(2, field(1, 'x'.repeat(40))),
    field(3, 'a\nb\x20c\n'),
    field(4, '\xff\n'),
  ];
  const value = envelope(field(1, metadata.join('')) + field(2, spec.join('')));
  assert.equal(kubernetesKind(value), 'Deployment (apps/v1)');
  assert.deepEqual(
    kubernetesFields(value)!
      .map(({ text }) => text)
      .join('')
      .split('\n'),
    [
      'metadata:',
      '  name: hi',
      '  creationTimestamp: 2023-11-14T22:13:20Z',
      '  labels: app=nginx',
      '2:',
      '  1: -1',
      '  2:',
      `    1: ${'x'.repeat(40)}`,
      '  3:',
      '    a',
      '    b c',
      '  4: \\xff\\x0a',
    ],
  );
  assert.equal(kubernetesKind('{"apiVersion":"x.io/v1","kind":"Widget"}'), 'Widget (x.io/v1)');
  assert.equal(kubernetesKind('k8s:enc:aescbc:v1:key1:\xff'), 'Encrypted (aescbc)');
  assert.equal(kubernetesKind('{"kind":1}'), undefined);
});

test('a damaged or deeply nested Kubernetes value does not throw', () => {
  assert.equal(kubernetesFields(envelope(field(1, 'name')).slice(0, -4)), undefined);
  let nested = 'x';
  for (let depth = 0; depth < 5000; depth++) nested = field(2, nested);
  assert.ok(kubernetesFields(envelope(nested))!.length < 100);
  const bytes = fc.string({ unit: fc.constantFrom(...'\0\x01\x02\x08\n\x12\x80\xff') });
  fc.assert(
    fc.property(bytes, (object) => {
      for (const value of [envelope(object), `k8s\0${object}`]) {
        assert.doesNotMatch(
          `${kubernetesKind(value)}${kubernetesFields(value)?.at(-1)?.text}`,
          /[^\P{C}\n]/u,
        );
      }
    }),
    SEEDED,
  );
});
