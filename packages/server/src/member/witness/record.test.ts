import assert from 'node:assert/strict';
import { test } from 'node:test';
import { utf8Bytes, utf8Text } from '@quorate/base';
import { crc32c } from '@quorate/host';
import { encodeRecord, parseRecord } from './record.ts';

const record = {
  history: '86bbdb59d0ee2779',
  registration: { id: 'de2da69be11c8346', index: 7, pair: [0x628170c800dbceen, 0x8ddab73534be950cn] },
  holder: { id: 0x628170c800dbceen, sinceMs: 1_799_102_838_809 },
  floor: { index: 15, term: 4, revision: 6 },
};

const FORMAT_1 = `quorate-witness 1 affbf3c6
{"history":"86bbdb59d0ee2779","registration":{"id":"de2da69be11c8346","index":7,"pair":["628170c800dbcee","8ddab73534be950c"]},"holder":{"id":"628170c800dbcee","sinceMs":1799102838809},"floor":{"index":15,"term":4,"revision":6},"nonce":"e2bde5b4a37cb83c"}
`;

const withChecksum = (json: string, format = 1) =>
  utf8Bytes(`quorate-witness ${format} ${crc32c(utf8Bytes(json)).toString(16)}\n${json}\n`);

test('format 1 is read and written', () => {
  assert.deepEqual(parseRecord(utf8Bytes(FORMAT_1)), record);
  assert.equal(utf8Text(encodeRecord(record, 'e2bde5b4a37cb83c')), FORMAT_1);
  const free = { ...record, holder: undefined };
  assert.deepEqual(parseRecord(encodeRecord(free, 'a')), free);
});

test('no flipped bit and no truncation turns a record into another', () => {
  const bytes = utf8Bytes(FORMAT_1);
  for (let at = 0; at < bytes.length - 1; at++) {
    assert.equal(parseRecord(bytes.subarray(0, at)), undefined);
    for (let bit = 0; bit < 8; bit++) {
      const flipped = Uint8Array.from(bytes);
      flipped[at]! ^= 1 << bit;
      assert.equal(parseRecord(flipped), undefined);
    }
  }
});

test('a newer format or a malformed field is damage, so an unreadable holder is not a free record', () => {
  const json = FORMAT_1.split('\n')[1]!;
  assert.equal(parseRecord(withChecksum(json, 2)), undefined);
  for (const field of ['history', 'registration', 'holder', 'floor'])
    for (const value of [null, 1, [], {}, { id: 'x', index: -1 }])
      assert.equal(
        parseRecord(withChecksum(JSON.stringify({ ...JSON.parse(json), [field]: value }))),
        undefined,
      );
  for (const text of ['null', '[]', '"a"', '{']) assert.equal(parseRecord(withChecksum(text)), undefined);
});

test('one malformed or missing part makes its whole field damage', () => {
  const fields = JSON.parse(FORMAT_1.split('\n')[1]!);
  for (const field of ['registration', 'holder', 'floor'])
    for (const part of Object.keys(fields[field]))
      for (const value of [undefined, null, true, [], {}, 1e300]) {
        const json = JSON.stringify({ ...fields, [field]: { ...fields[field], [part]: value } });
        assert.equal(parseRecord(withChecksum(json)), undefined, json);
      }
});
