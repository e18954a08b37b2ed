// The decoder of `etcdctl get --decode` and of the console.
import assert from 'node:assert/strict';
import { recognizeKubernetes } from '@quorate/admin';
import { decodeKubernetes } from '@quorate/admin/kubernetes';
import { readRecording } from '../../console/kubernetes-objects.ts';
import { type FuzzTarget, text } from '../target.ts';

const MAX_BYTES = 4096;

function decode(input: Buffer): void {
  const bytes = input.toString('latin1');
  // Most mutations break the envelope's lengths, so the input is also tried as the contents of an intact one.
  const length = String.fromCharCode(0x80 | (bytes.length & 0x7f), bytes.length >> 7);
  for (const value of [bytes, `k8s\0\n\t\n\x02v1\x12\x03Pod\x12${length}${bytes}`]) {
    const decoded = decodeKubernetes(value, {
      revision: 1,
      managedFields: 'show',
      hidesSecrets: true,
      previous: bytes,
    });
    assert.equal(decoded === undefined, recognizeKubernetes(value) === undefined);
    assert.doesNotMatch(decoded?.text ?? '', /[^\P{Cc}\n]/u, 'the text is safe to print');
  }
}

export const targets: readonly FuzzTarget[] = [
  {
    name: 'kubernetes',
    run: decode,
    maxBytes: MAX_BYTES,
    memoryBytes: 32 << 20,
    seeds: () => [
      text('k8s:enc:aescbc:v1:key1:'),
      text('\x12\x05\x12\x03\n\x01a'),
      ...readRecording()
        .filter(({ value }) => value.length <= MAX_BYTES)
        .map(({ value }) => Buffer.from(value, 'latin1')),
    ],
    words: ['\n\0', '\x12\x02', '\\ud800', '\\u001b', '1e999', '[[[[', '"__proto__"', Buffer.alloc(9, 0xff)],
  },
];
