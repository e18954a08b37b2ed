import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RaftSnapshot, SnapshotMetadata } from '@quorate/proto';
import { SNAP_CHUNK_BYTES } from './limits.ts';
import { chunksOf, snapshotParts } from './snap-file.ts';

test('a snapshot written in parts has the bytes of one encoded whole', () => {
  const data = [3, 0, 2.5 * SNAP_CHUNK_BYTES, 70_000].map((length, at) => Buffer.alloc(length, `part ${at}`));
  const metadata = SnapshotMetadata.create({ index: 7, term: 2 });
  const whole = RaftSnapshot.encode({ data: Buffer.concat(data), metadata });
  const chunks = Array.from(chunksOf(snapshotParts(data, metadata), whole.length), (chunk) =>
    Buffer.from(chunk),
  );
  assert.equal(chunks.length, 3);
  assert.ok(Buffer.concat(chunks).equals(whole));
});
