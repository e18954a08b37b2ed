import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Disk } from '@quorate/base';
import { Entry } from '@quorate/proto';
import type { WalError } from './errors.ts';
import { READ_CHUNK_BYTES, SECTOR_BYTES, WRITE_BUFFER_BYTES } from './limits.ts';
import { segmentFileName } from './names.ts';
import { RecordWriter } from './record-writer.ts';
import { Wal } from './wal.ts';

const START = { index: 0, term: 0 };

/** A first segment, encoded into memory that was not cleared. `end` is where its header ends. */
function segment(add: (writer: RecordWriter) => void = () => {}) {
  const writer = new RecordWriter(0);
  writer.buffer.fill(0xff);
  writer.crcRecord();
  writer.metadata(Buffer.from('m'));
  writer.snapshot(START);
  const end = writer.length;
  add(writer);
  return { bytes: writer.buffer.subarray(0, writer.length), end, writer };
}

const withEntry = (bytes: number) =>
  segment((writer) => writer.entry(Entry.create({ term: 1, index: 1, data: Buffer.alloc(bytes, 7) })));

function outcomeOf(
  files: Buffer[],
  read: (disk: Disk) => unknown = (disk) => Wal.read(disk, '', START),
): string {
  const names = files.map((_, at) => segmentFileName(at, at));
  let openFiles = 0;
  const open = (path: string) => {
    const file = files[names.indexOf(path)]!;
    openFiles++;
    return {
      size: () => file.length,
      close: () => openFiles--,
      read: (into: Buffer, start: number, length: number, at: number) =>
        file.copy(into, start, at, at + length),
    };
  };
  try {
    read({ list: () => names, stat: () => ({ isDirectory: true }), open } as unknown as Disk);
    return 'read';
  } catch (error) {
    return `${(error as WalError).code} ${error}`;
  } finally {
    assert.equal(openFiles, 0);
  }
}

test('a record is torn only if the end of the last file or a whole sector of it is missing', () => {
  const { bytes, end } = withEntry(3 * SECTOR_BYTES);
  const zeroed = (from: number, to: number): Buffer => Buffer.from(bytes).fill(0, from, to);
  const lenient = (disk: Disk) => Wal.read(disk, '', START, { ignoresTornTail: true });
  for (const torn of [
    bytes.subarray(0, end + 7),
    bytes.subarray(0, -1),
    zeroed(end + 8, 512),
    zeroed(512, 1024),
    zeroed(1536, bytes.length),
  ]) {
    assert.match(outcomeOf([torn]), /^TORN_TAIL/);
    assert.match(outcomeOf([torn, bytes]), /^CORRUPT/);
    assert.equal(outcomeOf([torn], lenient), 'read');
  }
  for (const damaged of [zeroed(513, 1535), bytes.subarray(0, 7), zeroed(8, 512), bytes.subarray(16)])
    assert.match(outcomeOf([damaged], lenient), /^CORRUPT/);
  assert.match(outcomeOf([bytes, Buffer.alloc(512)]), /^CORRUPT.*no header/);
  assert.equal(outcomeOf([Buffer.concat([bytes, Buffer.alloc(8)])]), 'read');
});

test('a malformed length field is corruption', () => {
  for (const field of [
    '0800000001000000',
    '0800000000000080',
    '0800000000000081',
    '0700000000000001',
    '0700000000000091',
    '0800002000000000',
  ])
    assert.match(
      outcomeOf([Buffer.concat([segment().bytes, Buffer.from(field, 'hex')])]),
      /^CORRUPT.*impossible record length/,
    );
});

test('records that contradict earlier ones are refused', () => {
  const voted = (term: number, vote: bigint, commit = 0) =>
    outcomeOf([
      segment((writer) => {
        writer.hardState({ term: 2, vote: 1n, commit: 0 });
        writer.hardState({ term, vote, commit });
      }).bytes,
    ]);
  assert.equal(voted(3, 2n), 'read');
  for (const outcome of [voted(2, 2n), voted(1, 1n), voted(2, 1n, 1)]) assert.match(outcome, /^CORRUPT/);
  const foreign = segment((writer) => writer.metadata(Buffer.from('other'))).bytes;
  for (const read of [Wal.read, Wal.verify])
    assert.match(
      outcomeOf([foreign], (disk) => read(disk, '', START)),
      /^METADATA_CONFLICT/,
    );
  assert.match(outcomeOf([Buffer.concat([segment().bytes, segment().bytes])]), /^CORRUPT.*crc mismatch/);
});

test('records of any size are padded with zeros and read again, and a large buffer is not kept', () => {
  for (const size of [1, 2, 3, 4, 5, 6, 7, 8, READ_CHUNK_BYTES, 2 ** 24]) {
    const { bytes, writer } = withEntry(size);
    assert.deepEqual([outcomeOf([bytes]), bytes.findLast((byte) => byte !== 0)], ['read', 7]);
    const { buffer } = writer;
    writer.clear();
    assert.equal(writer.buffer === buffer, size < WRITE_BUFFER_BYTES);
  }
});
