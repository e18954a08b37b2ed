import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Entry, WalRecord } from '@quorate/proto';
import {
  decodeAny,
  decodeEntry,
  decodeHardState,
  decodeQuickRecord,
  decodeSnapshotRecord,
  quickRecord,
} from './record-decode.ts';

/** The message, its beginnings, and each change of one byte, in the middle of a buffer. */
function* variantsOf(message: Uint8Array): Iterable<[Buffer, number, number]> {
  const whole = Buffer.concat([Buffer.alloc(3, 0xff), message, Buffer.alloc(3)]);
  for (let at = 3; at <= 3 + message.length; at++) {
    yield [whole, 3, at];
    for (const byte of [0, 1, 0x08, 0x10, 0x18, 0x1a, 0x22, 0x28, 0x7f, 0x80])
      yield [Buffer.from(whole).fill(byte, at, at + 1), 3, 3 + message.length];
  }
}

const plain = <T extends { data: Uint8Array }>(message: T | undefined) =>
  message && { ...message, data: [...message.data] };

test('the usual entry is decoded without the codec, and any other gives what the codec gives', (t) => {
  for (const init of [{}, { type: 1, term: 128, index: 2 ** 42, data: 'abc' }]) {
    const message = Entry.encode(Entry.from(init));
    const { mock } = t.mock.method(Entry, 'decode');
    decodeEntry(Buffer.concat([Buffer.alloc(3, 0xff), message]), 3, 3 + message.length);
    assert.equal(mock.callCount(), 0);
    mock.restore();
    for (const input of variantsOf(message)) {
      const expected = decodeAny(Entry, ...input);
      assert.deepEqual(
        plain(decodeEntry(...input)),
        Number.isSafeInteger(expected?.index) ? plain(expected) : undefined,
      );
    }
  }
});

test('the usual record takes the short way, which never disagrees with the codec', () => {
  const message = WalRecord.encode(WalRecord.from({ type: 2, crc: 128, data: 'abc' }));
  for (const [bytes, start, end] of variantsOf(message)) {
    decodeQuickRecord(bytes, start, end);
    const { ok, type, crc, dataStart, dataEnd } = quickRecord;
    if (ok)
      assert.deepEqual(
        plain({ type, crc, data: bytes.subarray(dataStart, dataEnd) }),
        plain(decodeAny(WalRecord, bytes, start, end)),
      );
    else assert.ok(!bytes.subarray(start, end).equals(message));
  }
});

test('a term or an index that a number cannot hold is malformed', () => {
  for (const [decode, tags] of [
    [decodeEntry, ['10', '18']],
    [decodeHardState, ['08', '18']],
    [decodeSnapshotRecord, ['08', '10']],
  ] as const)
    for (const tag of tags)
      assert.equal(decode(Buffer.from(`${tag}ffffffffffffffff7f`, 'hex'), 0, 10), undefined);
});
