// The decoder of `etcdctl get --decode` and of the console.
import assert from 'node:assert/strict';
import { deflateRawSync } from 'node:zlib';
import { recognizeKubernetes } from '@quorate/admin';
import { decodeKubernetes } from '@quorate/admin/kubernetes';
import { crc32c } from '@quorate/host';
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

/** Adds the header of a compressed object to its body. A mutation would break the checksum. */
function decodeCompressed(body: Buffer): void {
  const [start, checksum] = [text('\0k8s\x01'), Buffer.alloc(4)];
  checksum.writeUInt32LE(crc32c(Buffer.concat([start, body])));
  assert.ok(decodeKubernetes(Buffer.concat([start, checksum, body]).toString('latin1')));
}

const recordedValues = (): Buffer[] =>
  readRecording()
    .filter(({ value }) => value.length <= MAX_BYTES)
    .map(({ value }) => Buffer.from(value, 'latin1'));

export const targets: readonly FuzzTarget[] = [
  {
    name: 'kubernetes',
    run: decode,
    maxBytes: MAX_BYTES,
    memoryBytes: 32 << 20,
    seeds: () => [text('k8s:enc:aescbc:v1:key1:'), text('\x12\x05\x12\x03\n\x01a'), ...recordedValues()],
    words: ['\n\0', '\x12\x02', '\\ud800', '\\u001b', '1e999', '[[[[', '"__proto__"', Buffer.alloc(9, 0xff)],
  },
  {
    name: 'kubernetes-compressed',
    run: decodeCompressed,
    maxBytes: MAX_BYTES,
    memoryBytes: 32 << 20,
    seeds: () =>
      recordedValues().map((value, at) =>
        Buffer.concat([
          Buffer.of(0x80 | (value.length & 0x7f), value.length >> 7),
          deflateRawSync(value, { level: at % 3 }),
        ]),
      ),
    words: [Buffer.of(0xff, 0xff, 0x7f), Buffer.of(0, 0, 0, 0xff, 0xff)],
  },
];
